// Pure: no I/O, no clock, no randomness.
/**
 * The name under which a source's progress is stored. Records that are pushed for one pipeline have their own
 * progress, as other pipelines settle the same records independently.
 */

/** If `pipelineId` is empty, the name is for all pipelines of the source. */
export function progressName(sourceId: string, pipelineId: string): string {
  return pipelineId === "" ? sourceId : `${sourceId} (pipeline ${pipelineId})`;
}

/** True if `name` is the progress of the source, for this pipeline or for all. */
export function isProgressOf(
  name: string,
  sourceId: string,
  pipelineId: string,
): boolean {
  return name === sourceId || name === progressName(sourceId, pipelineId);
}
