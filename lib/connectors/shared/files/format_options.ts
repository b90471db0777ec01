/** The options of connectors that read or write JSON, CSV, TSV and text. */
import {
  type GivenTypes,
  isAuto,
  otherColumns,
} from "../formats/cells/given_types.ts";
import { binaryNames, isBinary } from "../formats/binary_format.ts";
import { quoteEscapes } from "../formats/csv_fields.ts";
import {
  type Compression,
  compressions,
  findsColumns,
  isEncoding,
  isMemberPath,
  isTable,
  readFormats,
  type ReadOptions,
  type WriteOptions,
} from "../formats/format.ts";
import type { Breach } from "../../../core/topology/faults.ts";
import type { Facts } from "../contract/facts.ts";
import {
  choice,
  flag,
  integer,
  list,
  optional,
  text,
  type ValuesOf,
} from "../contract/option.ts";
import { bulkBatch } from "../sink/bulk_batch.ts";
import { autoFields, typesOption } from "./types_option.ts";

/** The wait for more records at a sink that finds its CSV columns in its first batch. */
const firstColumnsLingerMs = 200;

const delimiter = text(
  "must be one character other than a quote or a line end",
  (text) => /^[^"\r\n]$/.test(text),
);

export const readFields = {
  format: optional(
    choice(...readFormats, ...binaryNames, "xlsx", "auto"),
    "The format of the files. With `auto`, [their content decides](formats.md#reading).",
    {
      unset:
        "by the name, or by the first bytes for `avro`, `parquet` and `xlsx`",
    },
  ),
  encoding: optional(
    text(
      'must be an encoding such as "utf-8", "utf-16le", "windows-1252" or "shift_jis"',
      isEncoding,
    ),
    "Such as `windows-1252`, `shift_jis` or `gb18030`. A byte order mark overrides it.",
    { unset: "`utf-8`" },
  ),
  skip_lines: optional(
    integer(0, 1_000),
    "Lines to skip at the start. With 0, a title is detected.",
    { default: 0 },
  ),
  delimiter: optional(
    delimiter,
    "Comma, semicolon, tab, bar and Excel's `sep=` are detected. With `columns` the default is a comma. `tsv` has tabs.",
    { unset: "by the header" },
  ),
  quote_escape: optional(
    choice(...quoteEscapes),
    'How a quoted CSV field spells a quote: `""`, or also `\\"` as in Spark.',
    { unset: "by the rows" },
  ),
  columns: optional(
    list(text()),
    "The names, for CSV, TSV or a sheet without a header.",
    {
      unset: "the header",
    },
  ),
  trust_header: optional(
    flag,
    "The header may look like data, as `city,0` does.",
    { unset: "`false`" },
  ),
  short_rows: optional(
    flag,
    "A row of CSV or TSV may have fewer fields than the header. Its last columns are then NULL.",
    { unset: "`false`" },
  ),
  records_at: optional(
    text(
      'must be names with dots between them, such as "data.items"',
      isMemberPath,
    ),
    "The array of records inside a JSON document, such as `data.items`. The format is then `json`.",
  ),
  types: optional(
    typesOption,
    "Gives cells [real types](types.md#types-on-a-source): `auto`, `infer`, or a type for each column, such as `{ id: integer }`.",
    { unset: "[by the next stages](types.md#cells-without-types)" },
  ),
  sheet: optional(
    text(),
    'The sheet of a [workbook](excel.md). `*` stands for any text, so `"*"` reads all sheets.',
    { unset: "the only sheet with data" },
  ),
  members: optional(
    list(text()),
    'Patterns of the files in a [zip](excel.md#zip) to read, such as `["*.csv"]`.',
    { unset: "all data files" },
  ),
  avro_base64: optional(
    flag,
    "Gives Avro's `uuid` on `fixed`, `duration` and `big-decimal` [as Base64](schemas.md#values), for a target that has them as bytes.",
    { unset: "`false`" },
  ),
  record_type: optional(text(), "The type of all records.", {
    unset: "empty",
    readAs: "",
  }),
};

/** For the sources that list folders. */
export const lakeFields = {
  folder_columns: optional(
    flag,
    "Adds each [folder such as `year=2026`](lakes.md#columns-in-folders) to the records as a field.",
    { unset: "on, but an older target gets no new column" },
  ),
  all_files: optional(
    flag,
    "Also reads the [markers and leftovers](lakes.md#markers-and-leftovers) of Spark and similar tools, and ignores the logs of tables.",
    { default: false },
  ),
  require_files: optional(
    flag,
    "Under `once`, the run fails if nothing matches.",
    { unset: "only for a name without `*`" },
  ),
  ...autoFields,
};

export const tablesField = optional(
  list(text()),
  'Under `once`: reads these [tables of a folder, a workbook or a JSON document](../copy.md#sets-of-tables), such as `["*"]`.',
  { unset: "all rows are one table" },
);

/** A set has an end, so its sinks can treat it as the snapshot of a database. */
export function setFacts({ tables }: { readonly tables: unknown }): Facts {
  return tables ? { describes: "tables" } : {};
}

/** `name` is the end of the names of the files. */
export function cellFacts(
  { format, records_at, types }: ReadOptions,
  name = "",
): Facts {
  if (records_at !== undefined || types?.has(otherColumns)) return {};
  const isNamed = format === undefined || format === "auto";
  const ending = /\.(\w+)$/.exec(name.replace(/\.(gz|zstd?)$/i, ""))?.[1];
  const shown = isNamed ? ending?.toLowerCase() ?? "" : format;
  const areCertain = /^([ct]sv|xls[xm])$/.test(shown);
  // With `auto`, the content decides even for a file named `.json`.
  const hasNone = /^(jsonl|ndjson|parquet|avro|log)$/.test(shown) ||
    (isNamed ? shown === "json" && !format : !areCertain);
  if (hasNone) return {};
  const rules = [...types?.values() ?? []];
  return {
    untypedCells: {
      areCertain,
      haveRules: rules.length > 0,
      haveAuto: rules.some(isAuto),
    },
  };
}

/** A row of CSV can be in a block if each of its columns has a rule in `types`. Parquet and JSON need no rule. */
export function blockFacts(
  { format = "auto", path = "", types }: {
    readonly format: string | undefined;
    readonly path: string | undefined;
    readonly types: GivenTypes | undefined;
  },
): Facts {
  const mayBeCsv = format === "auto"
    ? !/\.((nd)?jsonl?|xlsx|avro)(\.\w+)?$/i.test(path)
    : /^[ct]sv$/.test(format);
  const isParquet = format === "auto"
    ? /\.parquet$/i.test(path)
    : format === "parquet";
  if (isParquet || mayBeCsv && types?.has(otherColumns)) {
    return { sendsBlocks: true };
  }
  const isJson = format === "auto"
    ? /\.(nd)?jsonl?(\.\w+)?$/i.test(path)
    : /^jsonl?$/.test(format);
  return isJson ? { sendsBlocks: true, keepsBatches: true } : {};
}

export type LakeOptions = Partial<ValuesOf<typeof lakeFields>>;

export const writeFields = {
  encoding: optional(
    choice("utf-8", "utf-8-bom"),
    "`utf-8-bom` adds the byte order mark that Excel needs.",
    { default: "utf-8" },
  ),
  delimiter: optional(delimiter, "The character between CSV fields.", {
    unset: "`,`, or a tab for `tsv`",
  }),
  columns: optional(
    list(text()),
    "For `csv` and `tsv`: the fields to write, such as `[id, customer.name]`.",
    { unset: "all; `http` needs them" },
  ),
  escape_formulas: optional(
    flag,
    "Puts `'` before a CSV field that a spreadsheet would run as a formula.",
    { default: true },
  ),
};

/** For the sinks that make whole files. */
export const compressionFields = {
  compression: optional(
    choice(...compressions, "snappy"),
    "Compresses each new file in a folder or prefix, or the pages of `parquet`. `snappy` is only for `parquet`.",
    { unset: "none; `zstd` for `parquet`" },
  ),
  gzip: optional(flag, "The same as `compression: gzip`.", { default: false }),
};

type FileOptions = ValuesOf<typeof compressionFields> & {
  readonly format: string | undefined;
};

/** The compression of a file as a whole. */
export function fileCompression(
  { format, compression, gzip }: FileOptions,
): Compression | undefined {
  if (isBinary(format) || compression === "snappy") return undefined;
  return gzip ? "gzip" : compression;
}

/** For the sinks that can write binary files. */
export function binaryConflict(
  { format, gzip, compression, value_schema }: FileOptions & {
    readonly value_schema: { readonly registry?: unknown } | undefined;
  },
): string | undefined {
  if (gzip && compression) return 'must have either "compression" or "gzip"';
  if (compression === "snappy" && format !== "parquet") {
    return "has the compression snappy, which needs the format parquet";
  }
  if (!isBinary(format)) {
    return value_schema &&
      'has "value_schema", which needs the format avro or parquet';
  }
  if (format === "parquet" && !gzip) return undefined;
  if (value_schema?.registry && !gzip) {
    return 'has a "registry", which needs the format parquet';
  }
  if (gzip || compression) {
    const name = gzip ? "gzip" : "compression";
    return `has "${name}", but the format ${format} is compressed already`;
  }
  return value_schema
    ? undefined
    : `needs "value_schema" for the format ${format}`;
}

export function columnsConflict(
  { format, columns }: WriteOptions & { readonly format: string },
): Breach | undefined {
  if (isTable(format) || columns === undefined) return undefined;
  const rule = 'has "columns", which need the format csv or tsv';
  return { rule, found: `"${format}"` };
}

/** Without `columns`, a large first batch shows more fields. */
export function columnFacts(
  format: string,
  options: WriteOptions & { readonly partition_by?: unknown },
): Facts {
  const takesBlocks = /^[ct]sv$/.test(format) && !options.partition_by;
  return {
    ...takesBlocks && { takesBlocks, writesText: true },
    ...findsColumns(format, options) &&
      { batch: bulkBatch(firstColumnsLingerMs) },
  };
}

/** True if a sink can write only JSON payloads in this format. */
export function needsJson(format: string): boolean {
  return format !== "raw" && format !== "text";
}
