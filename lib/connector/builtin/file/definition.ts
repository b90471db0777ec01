/** Defines `file`. */
import { dirname } from "node:path";
import { type Connector, driverAt, type Spec } from "../../definition.ts";
import {
  choice,
  duration,
  flag,
  group,
  list,
  optional,
  required,
  text,
  type ValueOf,
} from "../../option.ts";
import { partitionField } from "../../parts/partitions.ts";
import { bulkBatch } from "../../parts/bulk_batch.ts";
import { type Format, formatOfName, formats } from "../../../formats/format.ts";
import {
  type BinaryName,
  binaryNames,
  isBinary,
} from "../../../formats/binary_format.ts";
import { fileSchemaField, withSchemaUses } from "../../schemas/options.ts";
import {
  binaryConflict,
  columnsConflict,
  compressionFields,
  readFields,
  writeFields,
} from "../../parts/format_options.ts";
import { baseFolder, isPathPattern } from "./path_pattern.ts";

const sourceOptions = group({
  path: required(
    text("must be the path of a file, without .. after a *", isPathPattern),
    "A file. `*` stands for any text in a name, and `**/` for any folders. Neither matches a hidden name.",
  ),
  exclude: optional(
    list(text()),
    "Patterns of files and folders to leave out, such as `*.tmp` or `pods/kube-system_*`. A relative pattern matches the end of a path.",
  ),
  follow: optional(
    flag,
    "`true` waits for new lines and files. `false` reads what is new when the stage starts, and nothing later.",
    { default: false },
  ),
  last_line_after: optional(
    duration(0, 86_400_000),
    "A last line without a line end is taken after this time without a change, such as `5s`.",
    { unset: "when the file looks finished" },
  ),
  ...readFields,
});

export type FileSourceOptions = ValueOf<typeof sourceOptions>;

export const fileSource: Spec<FileSourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  // A rotated file has another name in the same folder. The file can be a link to another folder.
  uses: ({ path }) => ({ paths: [baseFolder(path), path] }),
};

const sinkOptions = group({
  folder: optional(
    text(),
    "Each batch becomes a new file in this folder. Set either `folder` or `path`.",
  ),
  path: optional(
    text(),
    "Each batch is appended to this file, which may be rotated.",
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
}, (options) => {
  if ((options.folder === undefined) === (options.path === undefined)) {
    return 'needs either "folder" or "path"';
  }
  if ((options.gzip || options.compression) && options.path) {
    const name = options.gzip ? "gzip" : "compression";
    return `has "${name}", which needs "folder"; a "path" is compressed if it ends with ".gz" or ".zst"`;
  }
  if (options.partition_by && options.path) {
    return 'has "partition_by", which needs "folder"';
  }
  if (isBinary(options.format) && options.path) {
    return `has the format ${options.format}, which needs "folder"`;
  }
  return binaryConflict(options) ??
    columnsConflict({ ...options, format: sinkFormat(options) });
});

export type FileSinkOptions = ValueOf<typeof sinkOptions>;

export const fileSink: Spec<FileSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  uses: (options) =>
    withSchemaUses(options, {
      paths: [sinkFolder(options), ...options.path ? [options.path] : []],
    }),
  batch: ({ folder, format }) =>
    folder === undefined ? {} : bulkBatch(1_000, format),
};

export const file: Connector = {
  name: "file",
  summary: "Follows files or reads them once, and writes files.",
  source: fileSource,
  sink: fileSink,
};

export function sinkFolder({ folder, path }: FileSinkOptions): string {
  return folder ?? dirname(path!);
}

export function sinkFormat<Binary extends BinaryName = never>(
  { format, path }: {
    readonly format: Format | Binary | undefined;
    readonly path: string | undefined;
  },
): Format | Binary {
  const found = format ?? (path === undefined ? "jsonl" : formatOfName(path));
  return found === "json" ? "jsonl" : found;
}
