/** A file of JSON lines whose one line is an array gives one record, which no table can take. */
import { optionText } from "../../../base/option_words.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";

/** Follows the refusal of a record that is no object. Empty unless the record is an array. */
export function arrayHint({ bytes, payloads }: BatchView, i: number): string {
  const start = payloads.starts[i]!;
  if (start === payloads.ends[i] || bytes[start] !== 0x5b) return "";
  const format = optionText("source", "format", "json");
  return `. The record is an array. If its items are the rows of a file, set ${format}`;
}
