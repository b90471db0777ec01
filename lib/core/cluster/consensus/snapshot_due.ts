/**
 * Decides when a node writes a snapshot and shortens its log. The log is in memory too, and an entry takes
 * more there than its bytes. So a slow log does not wait until it has reached its full size.
 */

/**
 * After this time a smaller log gets a snapshot too. The log must have grown by these bytes, and by this
 * share of the last snapshot.
 */
export const slowLogMs = 300_000;
export const slowLogBytes = 128 * 1024;
const slowLogSnapshotShare = 1 / 8;

/** What has happened since the last snapshot, or since the start. */
export interface LogGrowth {
  readonly addedBytes: number;
  readonly elapsedMs: number;
  /** The size of the last snapshot. */
  readonly snapshotBytes: () => number;
}

export function isSnapshotDue(
  { addedBytes, elapsedMs, snapshotBytes }: LogGrowth,
  snapshotLogBytes: number,
): boolean {
  if (addedBytes >= snapshotLogBytes) return true;
  return elapsedMs >= slowLogMs && addedBytes >= slowLogBytes &&
    addedBytes >= snapshotBytes() * slowLogSnapshotShare;
}
