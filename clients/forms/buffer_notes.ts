/** Says until when buffers can still have the records of discarded dead letters. */
import { quote } from "../../lib/base/errors.ts";
import { msOf } from "../../lib/base/wire_time.ts";
import type { KeepingBuffer } from "../../proto/messages/dead_letters.ts";

/** One sentence for each pipeline, with its last time. */
export function bufferNotes(buffers: readonly KeepingBuffer[]): string[] {
  const times = new Map(buffers.map((each) => [each.pipelineId, each.until]));
  return Array.from(times, ([pipelineId, until]) => {
    const time = new Date(msOf(until)!).toISOString();
    return `The buffer of pipeline ${
      quote(pipelineId)
    } has "keep", so it can still have these records until about ${time}`;
  });
}
