/**
 * The start of a new cluster: a snapshot at index 1 and term 1, as if a leader had committed it. So
 * nodes that join later receive it like any other.
 */
import type { HardState } from "../raft/types.ts";
import { type SnapshotStore, storeChunks } from "./snapshot_store.ts";
import type { FirstSnapshot, SnapshotManifest } from "./store.ts";

/** The matching hard state. */
export const firstHardState: HardState = { term: 1, vote: 0, commit: 1 };

/** Writes its chunks to the snapshot store as snapshot `id`. */
export async function storeFirst(
  snapshots: SnapshotStore,
  id: number,
  { confState, chunks }: FirstSnapshot,
): Promise<SnapshotManifest> {
  const tally = await storeChunks(snapshots, id, chunks);
  return tally.manifest({ index: 1, term: 1, confState });
}
