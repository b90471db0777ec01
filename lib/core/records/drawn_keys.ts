/**
 * `SourceClient` ends the id of a batch with this text if it has drawn all idempotency keys of the batch.
 * No retry can have such a key, so the router does not index them.
 */
export const drawnKeysSuffix = "~drawn";
