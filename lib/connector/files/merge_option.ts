/** The option `merge` of the sinks that write Parquet. */
import { duration, group, integer, optional, type ValueOf } from "../option.ts";
import { mergedBytes, mergedBytesMax } from "./limits.ts";

const merge = group({
  bytes: optional(
    integer(1, mergedBytesMax),
    "Files are merged when they have this size together.",
    { default: mergedBytes },
  ),
  after: optional(
    duration(1, 86_400_000),
    "They are also merged when the first has this age.",
    { default: "15m" },
  ),
});

export type MergeOptions = ValueOf<typeof merge>;

export const mergeField = optional(
  merge,
  "For `parquet`: [replaces small files by large ones](parquet.md#large-files).",
  { since: 3 },
);

export function mergeConflict(
  { merge, format }: {
    readonly merge: MergeOptions | undefined;
    readonly format: string | undefined;
  },
): string | undefined {
  return merge && format !== "parquet"
    ? 'has "merge", which needs the format parquet'
    : undefined;
}
