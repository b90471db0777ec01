/** Errors that all stores have in common. They change nothing, and the store can still be used. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { integerOption } from "../../../base/options.ts";
import { sameSnapshot } from "./manifest.ts";
import type { SnapshotManifest } from "./store.ts";

/** Refuses calls to a closed store. */
export function checkOpen(closed: boolean): void {
  if (!closed) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    "Cannot use the store: it is closed",
  );
}

/** Refuses to read a snapshot that is not live, or a chunk that it does not have. */
export function checkReadable(
  manifest: SnapshotManifest,
  chunk: number,
  live: SnapshotManifest | undefined,
): void {
  if (live === undefined || !sameSnapshot(manifest, live)) {
    const found = live
      ? `the live one has index ${live.index}`
      : "there is none";
    throw new ConveyorError(
      Code.NotFound,
      `Cannot read snapshot ${manifest.index}: it is not live, ${found}`,
    );
  }
  integerOption("chunk", chunk, 0, 0, manifest.chunks);
}

/** The snapshot is useless, as a newer one from another node was installed. */
export function overtaken(index: number, live: number): ConveyorError {
  return new ConveyorError(
    Code.Aborted,
    `Cannot save snapshot ${index}: snapshot ${live} was installed meanwhile`,
  );
}
