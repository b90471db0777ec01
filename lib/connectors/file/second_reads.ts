/** Reports that a source must read a file from its start again, which gives its lines new idempotency keys. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { Log, LogFields } from "../../base/log.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import {
  requireNewNames,
  secondReadRefusal,
} from "../shared/files/read_names.ts";
import type { FileSettings } from "./definition.ts";
import { bookmarksOf } from "./file_cursor.ts";
import type { FoundFile } from "./listing.ts";
import { stemOf } from "./path_pattern.ts";

/** Throws FailedPrecondition if totals could count these lines twice, or if a run could add them twice. */
export function reportSecondRead(
  { mustKeepKeys, appending }: FileSettings,
  log: Log,
  text: string,
  fields: LogFields & { readonly file: string },
): void {
  if (appending?.isEmpty === false) {
    throw secondReadRefusal(fields.file, appending);
  }
  if (!mustKeepKeys) return log.warn(text, fields);
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The file ${
      quote(fields.file)
    } has changed, and totals without "id" could count its events twice. ` +
      'If all its events are new, set "id: idempotency_key" in "aggregate". Otherwise set the events\' own "id", and rebuild the totals',
  );
}

interface Scan {
  readonly matching: ReadonlyMap<string, FoundFile>;
  /** The files with a bookmark, which continue an earlier file. */
  readonly open: ReadonlyMap<string, { readonly found: FoundFile }>;
  readonly parked: ReadonlyMap<string, unknown>;
}

/**
 * Throws FailedPrecondition if another file has taken the path of one that a run has read up to `cursor`.
 * A log is an exception: its earlier file is still there, with the name of a rotation.
 */
export async function requireNoneReplaced(
  { appending }: FileSettings,
  stage: StageContext,
  cursor: string,
  { matching, open, parked }: Scan,
): Promise<void> {
  if (!appending) return;
  const bookmarks = bookmarksOf(cursor, false);
  const files = [...matching.values()]
    .sort((a, b) => a.modifiedMs - b.modifiedMs)
    .map(({ path, id }) => ({ name: path, version: id }));
  const isRotated = (earlier: string, id: string): boolean => {
    const file = open.get(earlier)?.found;
    return !!file && stemOf(file.real) === matching.get(id)!.real;
  };
  const wasRead = (earlier: string, id: string): boolean =>
    !!bookmarks.get(earlier)?.byte && !matching.has(earlier) &&
    !open.has(id) && !parked.has(id) && !isRotated(earlier, id);
  await requireNewNames(stage, appending, files, wasRead);
}
