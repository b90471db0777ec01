/** The subject of a message names the source stage and the partition. */
import { bufferedSource } from "../shared/buffer/messages.ts";

export function subjectPrefix(stream: string): string {
  return `conveyor.buffer.${stream}`;
}

/** The subject of a partition. The writing and the reading stage of a source get the same one. */
export function subjectOf(
  stream: string,
  stageId: string,
  partition: number,
): string {
  const source = encodeURIComponent(bufferedSource(stageId))
    .replaceAll(".", "%2E").replaceAll("*", "%2A");
  return `${subjectPrefix(stream)}.${source}.${partition}`;
}
