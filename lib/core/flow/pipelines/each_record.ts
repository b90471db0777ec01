/** Goes through some records of a buffer, or all. */
import type { RecordBuffer, Records } from "../record_buffer.ts";

export function forEach(
  buffer: RecordBuffer,
  records: Records,
  each: (index: number) => void,
): void {
  if (records === "all") {
    for (let i = 0; i < buffer.view.count; i++) each(i);
  } else {
    for (let n = 0; n < records.length; n++) each(records[n]!);
  }
}
