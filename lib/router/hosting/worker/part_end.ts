import type { ReadRequest } from "../../../core/pull/local_source.ts";

/** The end of the records from `from` on that fit into one batch. A larger record goes alone. */
export function partEnd(
  end: number,
  from: number,
  { batchRecords, batchBytes }: Pick<
    ReadRequest,
    "batchRecords" | "batchBytes"
  >,
  bytesOf: (from: number, to: number) => number,
): number {
  const left = end - from;
  let count = Math.ceil(left / Math.ceil(left / batchRecords));
  while (
    count > 1 && bytesOf(from, from + count) > batchBytes
  ) count = Math.ceil(count / 2);
  return from + count;
}
