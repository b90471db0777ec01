/** Defines `file`. */
import type { AppendingSink } from "../shared/contract/facts.ts";
import { basename, dirname, resolve, sep } from "node:path";
import {
  type BinaryName,
  binaryNames,
  isBinary,
  textFormat,
} from "../shared/formats/binary_format.ts";
import {
  extensionOf,
  type Format,
  formatOfName,
  formats,
  type InputFormat,
  readFormats,
} from "../shared/formats/format.ts";
import type { Breach } from "../../core/topology/faults.ts";
import { textPattern } from "../../core/topology/text_pattern.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { Facts } from "../shared/contract/facts.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import { targetColumnsField } from "./error_answers.ts";
import { draftConflict, draftFacts, draftFields } from "./drafts/options.ts";
import {
  binaryConflict,
  blockFacts,
  cellFacts,
  columnFacts,
  columnsConflict,
  compressionFields,
  fileCompression,
  lakeFields,
  needsJson,
  readFields,
  setFacts,
  tablesField,
  writeFields,
} from "../shared/files/format_options.ts";
import {
  infersColumns,
  parquetConflict,
  parquetFields,
  parquetTakesBlocks,
} from "../shared/files/parquet_options.ts";
import { partitionField } from "../shared/files/partitions.ts";
import { pathOption } from "../shared/files/path_option.ts";
import { headersField } from "../shared/http/http_options.ts";
import { nameOption } from "../shared/placeholders/name_option.ts";
import { filledIn, hasPlaceholder } from "../shared/placeholders/template.ts";
import {
  asAddress,
  choice,
  duration,
  flag,
  group,
  hostOf,
  list,
  optional,
  required,
  text,
  type ValueOf,
  type ValuesOf,
} from "../shared/contract/option.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import { fileSchemaField, withSchemaUses } from "../shared/schemas/options.ts";
import { bulkBatch } from "../shared/sink/bulk_batch.ts";
import { keysNeed, words } from "./cursor_words.ts";
import { baseFolder, filesBelow, isPathPattern } from "./path_pattern.ts";
import { isStandardInput, isUrl } from "./stream_path.ts";
import { pathInput } from "./input.ts";

const multiline = group(
  {
    first_line: optional(
      text(),
      "An RE2 expression for the lines that begin an event, such as `^\\d{4}-`.",
    ),
    next_line: optional(
      text(),
      "In place of `first_line`: an expression for the lines that continue an event, such as `^\\s`.",
    ),
    timeout: optional(
      duration(100, 600_000),
      "An event ends after this time without a further line.",
      { default: "2s" },
    ),
  },
  ({ first_line, next_line }) =>
    (first_line === undefined) === (next_line === undefined)
      ? 'needs either "first_line" or "next_line"'
      : undefined,
);

const whenDone = group(
  {
    delete: optional(flag, "`true` deletes the file.", { default: false }),
    move_to: optional(
      pathOption(text()),
      "In place of `delete`: a folder on the same file system that gets the file.",
    ),
    after: optional(
      duration(0, 86_400_000),
      "The file must not have changed for this time.",
      { default: "5s" },
    ),
  },
  (options) =>
    options.delete === (options.move_to !== undefined)
      ? 'needs either "delete: true" or "move_to"'
      : undefined,
);

const sourcePath = pathOption(text(
  "must be the path of a file or a folder, without .. after a *",
  (path) => isUrl(path) || isPathPattern(path),
));

const sourceOptions = group({
  path: required(
    asAddress(sourcePath, { mayBePath: true }),
    "A file, or a folder with all files below it. `*` stands for any text in a name, and `**/` for any folders. Neither matches a hidden name. Under `once`, it can be a [pipe or URL](#pipes-and-downloads).",
  ),
  exclude: optional(
    list(pathOption(text())),
    "Patterns of files and folders to leave out, such as `*.tmp` or `pods/kube-system_*`. A relative pattern matches the end of a path.",
  ),
  follow: optional(
    flag,
    "`true` waits for new lines and files. `false` reads what is new when the stage starts, and nothing later.",
    { default: false },
  ),
  start: optional(
    choice("beginning", "end"),
    "`end` skips the lines that exist at the first start. Later files are read from their beginning.",
    { default: "beginning" },
  ),
  last_line_after: optional(
    duration(0, 86_400_000),
    "A last line without a line end is taken after this time without a change, such as `5s`.",
    { unset: "when the file looks finished" },
  ),
  multiline: optional(
    multiline,
    "Joins the lines of an event, such as a stack trace, into one record.",
  ),
  when_done: optional(
    whenDone,
    "Removes a file when all its records are settled.",
    { unset: "files stay" },
  ),
  headers: headersField(
    "For a URL: headers such as `Authorization`. No other origin gets them.",
  ),
  pages: optional(
    choice("all", "first"),
    "For a URL: `all` also reads [its next pages](#pipes-and-downloads).",
    { unset: "`all`, but the run fails if rows may be missing" },
  ),
  target_columns: targetColumnsField,
  tables: tablesField,
  ...lakeFields,
  ...readFields,
  format: optional(
    choice(...readFormats, ...binaryNames, "xlsx", "auto", "container"),
    `${readFields.format.help} \`container\` reads the [logs of containers](#logs).`,
    { unset: readFields.format.unset! },
  ),
}, (options) => {
  const { multiline, format = "text", records_at, encoding } = options;
  const { path, start, when_done, headers, pages } = options;
  if ((headers.size > 0 || pages) && !isUrl(path) && !hasReference(path)) {
    return `has "${pages ? "pages" : "headers"}", which needs a URL`;
  }
  if (options.tables && (options.follow || when_done || start === "end")) {
    return 'has "tables", which does not go with "follow", "start" or "when_done"';
  }
  if (when_done && start === "end") {
    return 'has "when_done" and "start: end", which would remove unread files';
  }
  const found = records_at === undefined ? format : "json";
  if (multiline && found !== "text" && found !== "container") {
    const rule = 'has "multiline", which needs the format text or container';
    return { rule, found: `"${found}"` };
  }
  if (format === "container" && (records_at ?? encoding) !== undefined) {
    const name = encoding === undefined ? "records_at" : "encoding";
    return `has "${name}", which does not apply to the format container`;
  }
});

export type FileSourceOptions = ValueOf<typeof sourceOptions>;

/** The options, with the compiled pattern of `multiline`. */
export interface FileSettings extends FileSourceOptions {
  readonly beginsEvent?: ((line: string) => boolean) | undefined;
  readonly wantsBlocks?: boolean;
  /** True if a sink would count a line again that gets a new idempotency key. */
  readonly mustKeepKeys?: boolean | undefined;
  /** Never set with `follow`, because a log that begins again has new lines. */
  readonly appending?: AppendingSink | undefined;
}

export const fileSource: Spec<FileSourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: sourceFacts,
  words,
  keysNeed,
};

const sinkPath = nameOption(pathOption(text(
  "must be a path without .. after a placeholder",
  (path) =>
    path !== "" && !/\0.*\/\.\.(\/|$)/s.test(filledIn(path, () => "\0")),
)));

const parquetName = /\.parquet$/i;

const sinkFields = {
  folder: optional(
    sinkPath,
    "Each batch becomes a new file in this folder. Set either `folder` or `path`. Both can have [placeholders](../connectors.md#placeholders).",
  ),
  path: optional(
    sinkPath,
    "Each batch is appended to this file, which may be rotated. It can be [one Parquet file](parquet.md#one-file).",
  ),
  format: optional(
    choice(...formats, ...binaryNames),
    "The format of the files.",
    {
      unset: "`jsonl`, or by the name in `path`",
    },
  ),
  ...compressionFields,
  ...writeFields,
  value_schema: fileSchemaField,
  partition_by: partitionField,
  ...parquetFields,
  ...draftFields,
};

const sinkOptions = group(sinkFields, (options) => {
  if ((options.folder === undefined) === (options.path === undefined)) {
    return 'needs either "folder" or "path"';
  }
  const format = sinkFormat(options), conflict = draftConflict(options);
  if (conflict) return conflict;
  if (format === "parquet" && options.path) return oneFileConflict(options);
  if ((options.gzip || options.compression) && options.path) {
    const name = options.gzip ? "gzip" : "compression";
    return `has "${name}", which needs "folder"; a "path" is compressed if it ends with ".gz" or ".zst"`;
  }
  // After a crash, no router would know in which folders a merge was running.
  if (options.merge && hasPlaceholder(options.folder ?? "")) {
    return 'has "merge", which needs a "folder" without placeholders: use "partition_by"';
  }
  if (options.partition_by && options.path) {
    return 'has "partition_by", which needs "folder"';
  }
  if (isBinary(options.format) && options.path) {
    return `has the format ${options.format}, which needs "folder"`;
  }
  return binaryConflict(options) ?? parquetConflict(options, format) ??
    columnsConflict({ ...options, format });
});

function oneFileConflict(
  options: ValuesOf<typeof sinkFields>,
): Breach | undefined {
  if (!parquetName.test(options.path!)) {
    return 'has the format parquet, which needs "folder", or a "path" that ends with ".parquet"';
  }
  const name = (["partition_by", "merge", "rewrite"] as const)
    .find((name) => options[name] !== undefined);
  if (name) return `has "${name}", which needs "folder"`;
  const parquet = { ...options, format: "parquet" };
  return binaryConflict(parquet) ?? columnsConflict(parquet);
}

export type FileSinkOptions = ValueOf<typeof sinkOptions>;

export const fileSink: Spec<FileSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink_driver.ts", import.meta.url)),
  facts: sinkFacts,
};

export const file: Connector = {
  name: "file",
  summary: "Follows files or reads them once, and writes files.",
  explanations: [{
    text: "Name the PEM file of that issuer in the variable DENO_CERT",
    phrases: [/invalid peer certificate: UnknownIssuer/],
  }],
  source: fileSource,
  sink: fileSink,
  peek: { without: ["when_done", "start"] },
};

/** Files have no server. */
const servers = ["local"];
const eventRows = new URL("./event_rows.ts", import.meta.url);

function sourceFacts(options: FileSourceOptions): Facts {
  const { follow, format, when_done } = options;
  const ofRows: Facts = {
    ...setFacts(options),
    ...blockFacts(options),
    ...!hasEvents(options) && cellFacts(options, options.path),
    gives: format === "text" ? "text" : "data",
    readsFiles: true,
    lacksKeys: true,
    readsStandardInput: isStandardInput(options.path),
    loadRowReader: hasEvents(options)
      ? async () => (await import(eventRows.href)).eventRows.bind(null, options)
      : undefined,
  };
  if (options.path === "-") return ofRows;
  if (isUrl(options.path)) {
    const hosts = URL.canParse(options.path) ? [hostOf(options.path)] : [];
    return { ...ofRows, uses: { hosts } };
  }
  const path = options.path.endsWith("/")
    ? filesBelow(options.path)
    : options.path;
  const wayOut = `write to a place that "${path}" does not match`;
  return {
    ...ofRows,
    // A rotated file has another name in the same folder. The file can be a link to another folder.
    uses: { paths: [baseFolder(path), path, when_done?.move_to ?? []].flat() },
    files: { folder: baseFolder(path), path },
    input: pathInput(options),
    reads: {
      servers,
      loopWith: ({ name }) =>
        (resolve(dirname(path)) === resolve(dirname(name)) &&
            textPattern(basename(path))(basename(name)) ||
          !options.exclude &&
            resolve(name).startsWith(resolve(options.path) + sep)) &&
        // Without `follow`, the records come back only at the next start.
        { wayOut, isCertain: follow },
    },
    readsPart: options.start === "end"
      ? 'skips the lines that exist. Remove "start"'
      : when_done && 'removes the files that it has read. Remove "when_done"',
    removesFilesBy: when_done && "when_done",
    forgetsSettled: when_done !== undefined,
  };
}

function sinkFacts(options: FileSinkOptions): Facts {
  const { folder, path } = options, format = sinkFormat(options);
  const isParquet = format === "parquet";
  const name = path ??
    `${folder}/0${extensionOf(format, fileCompression(options))}`;
  return {
    uses: withSchemaUses(options, {
      paths: [sinkFolder(options), path ?? []].flat(),
    }),
    files: { folder: fixedFolder(options), path: path ?? folder! },
    writes: { servers, name },
    needsJson: needsJson(format),
    batch: {},
    ...columnFacts(format, options),
    ...(folder !== undefined || isParquet) &&
      { batch: bulkBatch(1_000, { ...options, format }) },
    worksBetweenWrites: isParquet,
    hasTypedColumns: isParquet && infersColumns(options),
    // The parts of a draft are joined. Two smaller batches fit into a source's window, so both ends work at once.
    ...parquetTakesBlocks(options, format) && {
      takesBlocks: !path || !draftOption(options) ||
        bulkBatch(1_000, { format, merge: true }),
    },
    replacesBy: [],
    ...draftFacts(options, path ? "file" : "folder", path ?? folder!),
  };
}

/** True if a record can have several lines of a log. */
export function hasEvents({ format, multiline }: FileSourceOptions): boolean {
  return format === "container" || multiline !== undefined;
}

/** The format of a file that is not binary. A file that is now `a.csv.old` keeps the format of `path`. */
export function sourceFormat(
  { path, format, records_at, multiline }: FileSourceOptions,
  name: string,
): InputFormat {
  if (multiline || format === "container") return "text";
  if (records_at || isBinary(format)) return "json";
  const formats = [name, path].map((it) => textFormat({ format }, it));
  return formats.find((it) => it !== "text" && it !== "unknown") ?? formats[0]!;
}

export function sinkFolder({ folder, path }: FileSinkOptions): string {
  return folder ?? dirname(path!);
}

/** The folder before the first placeholder. */
export function fixedFolder(options: FileSinkOptions): string {
  return sinkFolder(options).replace(/[^/]*\{\{.*/s, "") || ".";
}

export function sinkFormat(
  { format, path }: {
    readonly format: Format | BinaryName | undefined;
    readonly path: string | undefined;
  },
): Format | BinaryName {
  if (format === undefined && parquetName.test(path ?? "")) return "parquet";
  const found = format ?? (path === undefined ? "jsonl" : formatOfName(path));
  return found === "json" ? "jsonl" : found;
}
