// Pure: no I/O, no clock, no randomness.
/** A dedupe stage has two memories, which routers store and share alike. That of its keys has the id of the stage. */

/** The id of the memory for the keys whose records have arrived since a reset of a buffered producer. */
export function sinceResetId(stageId: string): string {
  return `${stageId}/since-reset`;
}

export function memoryIdsOf(stageId: string): string[] {
  return [stageId, sinceResetId(stageId)];
}
