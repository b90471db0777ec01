/**
 * `SourceClient` marks the id of a batch if it has drawn all idempotency keys of the batch. No retry
 * can have such a key, so the router does not index them.
 */
const suffix = "~drawn";

/** The id of a client's batch with this number. */
export function batchIdOf(number: number, isDrawn: boolean): string {
  return `${number}${isDrawn ? suffix : ""}`;
}

export function hasDrawnKeys(batchId: string): boolean {
  return batchId.endsWith(suffix);
}
