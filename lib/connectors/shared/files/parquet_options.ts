/** The options of the sinks that write Parquet. */
import { inferenceFields } from "../contract/inference_option.ts";
import {
  duration,
  type Field,
  flag,
  group,
  integer,
  optional,
  type ValueOf,
  type ValuesOf,
} from "../contract/option.ts";

/** Bytes of small Parquet files at which they are merged: the default, and the upper bound of the option. */
const mergedBytes = 64 * 1024 * 1024;
const mergedBytesMax = 1024 * 1024 * 1024;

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

function forParquet<Value>(field: Field<Value>): Field<Value> {
  return { ...field, help: `Only for \`parquet\`. ${field.help}` };
}

export const parquetFields = {
  merge: optional(
    merge,
    "For `parquet`: [replaces small files by large ones](parquet.md#large-files).",
  ),
  infer_types: forParquet(inferenceFields.infer_types),
  keep_types: forParquet(inferenceFields.keep_types),
  rewrite: optional(
    flag,
    "For `parquet`: gives the sink's earlier files [the new columns](parquet.md#one-schema-for-a-folder).",
    {
      unset: "on, if the sink began the folder and it has at most 1 GiB",
    },
  ),
  keep_partition_fields: optional(
    flag,
    "For `parquet`: the files of a new folder also have the fields of [`partition_by`](parquet.md#partitions), for readers that ignore the names of folders. pyarrow refuses that.",
    { default: false },
  ),
};

/** Partitions and a given schema need records. */
export function parquetTakesBlocks(
  options: { readonly partition_by: unknown; readonly value_schema: unknown },
  format: string,
): boolean {
  return format === "parquet" && !options.partition_by && !options.value_schema;
}

export function parquetConflict(
  options: ValuesOf<typeof parquetFields>,
  format: string,
): string | undefined {
  const name = (["merge", "rewrite", "keep_partition_fields"] as const)
    .find((name) => options[name]);
  return name && format !== "parquet"
    ? `has "${name}", which needs the format parquet`
    : undefined;
}

/** True if the values choose the types of the columns. */
export function infersColumns(
  { value_schema, infer_types }: {
    readonly value_schema: unknown;
    readonly infer_types: boolean | undefined;
  },
): boolean {
  return value_schema === undefined && infer_types !== false;
}
