/**
 * Stores the chunks of snapshots by number. A snapshot here does not count until the store
 * activates it. Others may be deleted.
 */
import type { Pace } from "./pace.ts";
import { SnapshotTally } from "./snapshot_tally.ts";

/** Snapshots by number, with their chunks in order. */
export interface SnapshotStore {
  /** An unused snapshot number. */
  next(): number;
  /** Stores chunk number `chunk` of snapshot `id`. It is durable when the promise resolves. */
  write(id: number, chunk: number, data: Uint8Array): Promise<void>;
  /** Deletes snapshot `id`, perhaps only after its readers are done. */
  drop(id: number): Promise<void>;
}

/**
 * Stores `chunks` as snapshot `id`, slowed down by `pace`. If a chunk cannot be read, deletes the
 * snapshot.
 */
export async function storeChunks(
  snapshots: SnapshotStore,
  id: number,
  chunks: Iterable<Uint8Array>,
  pace?: Pace,
): Promise<SnapshotTally> {
  const tally = new SnapshotTally();
  const source = chunks[Symbol.iterator]();
  for (;;) {
    const data = await drawn(source, () => snapshots.drop(id));
    if (data === undefined) return tally;
    await snapshots.write(id, tally.chunks, data);
    tally.add(data);
    await pace?.step();
  }
}

async function drawn(
  source: Iterator<Uint8Array>,
  giveUp: () => Promise<void>,
): Promise<Uint8Array | undefined> {
  try {
    const { done, value } = source.next();
    if (done) return undefined;
    SnapshotTally.check(value);
    return value;
  } catch (error) {
    await giveUp();
    throw error;
  }
}
