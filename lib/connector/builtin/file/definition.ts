/** The options of `file`. */
import { dirname } from "node:path";
import type { Spec } from "../../contract.ts";
import {
  choice,
  duration,
  flag,
  group,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import { bulkBatch } from "../../parts/bulk_batch.ts";
import {
  columnsConflict,
  type Format,
  formatOfName,
  formats,
  readFields,
  writeFields,
} from "../format/options.ts";

const sourceOptions = group({
  path: text(
    "must be the path of a file, with * only after the last /",
    (path) => /[^/]$/.test(path) && !dirname(path).includes("*"),
  ),
  follow: optional(flag, false),
  last_line_after: optional(duration(0, 86_400_000), Infinity),
  format: optional(choice(...formats)),
  ...readFields,
});

export type FileSourceOptions = ValueOf<typeof sourceOptions>;

export const fileSource: Spec<FileSourceOptions> = {
  options: sourceOptions,
  // A rotated file has another name in the same folder. The file can be a link to another folder.
  uses: ({ path }) => ({ paths: [dirname(path), path] }),
};

const sinkOptions = group({
  folder: optional(text()),
  path: optional(text()),
  format: optional(choice(...formats)),
  gzip: optional(flag, false),
  ...writeFields,
}, (options) => {
  if ((options.folder === undefined) === (options.path === undefined)) {
    return 'needs either "folder" or "path"';
  }
  if (options.gzip && options.path) return 'has "gzip", which needs "folder"';
  return columnsConflict({ ...options, format: sinkFormat(options) });
});

export type FileSinkOptions = ValueOf<typeof sinkOptions>;

export const fileSink: Spec<FileSinkOptions> = {
  options: sinkOptions,
  uses: (options) => ({
    paths: [sinkFolder(options), ...options.path ? [options.path] : []],
  }),
  batch: ({ folder }) => folder === undefined ? {} : bulkBatch(1_000),
};

export function sinkFolder({ folder, path }: FileSinkOptions): string {
  return folder ?? dirname(path!);
}

export function sinkFormat(
  { format, path }: {
    readonly format: Format | undefined;
    readonly path: string | undefined;
  },
): Format {
  return format ?? (path === undefined ? "jsonl" : formatOfName(path));
}
