/** Writes each batch as a new file of a folder, or appends it to one file. Both flush the disk. */
import { Buffer } from "node:buffer";
import { systemClock } from "../../../base/clock.ts";
import { type FileWriter, isBinary } from "../../../formats/binary_format.ts";
import { compressed } from "../../../formats/compression.ts";
import {
  compressionOfName,
  extensionOf,
  type Format,
} from "../../../formats/format.ts";
import { rowWriter, withHead } from "../../../formats/row_writer.ts";
import type {
  SinkDriver,
  StageContext,
  WriteCall,
  Writer,
} from "../../contract.ts";
import { fileCompression } from "../../files/format_options.ts";
import { grantedPath } from "../../files/granted_path.ts";
import { foldersOf } from "../../files/partitions.ts";
import { WriteQueue } from "../../files/write_queue.ts";
import { fileWriters } from "../../schemas/file_writer.ts";
import {
  type Encode,
  failureAt,
  writeEncoded,
} from "../../sink/write_encoded.ts";
import { append, faultOfHeader, isPlain, membersFor } from "./append.ts";
import { type FileSinkOptions, sinkFormat } from "./definition.ts";
import { diskError, ifFound } from "./disk.ts";
import type { Header } from "./file_header.ts";
import { SinkFolder } from "./sink_folder.ts";

type WriteRows = (rows: Uint8Array, call: WriteCall) => Promise<unknown>;

export const driver: SinkDriver<FileSinkOptions> = {
  check: (options, stage) =>
    writing(options, async () => {
      const { folder, path } = options;
      if (isBinary(options.format)) {
        await fileWriters(options.format, options, stage);
      }
      const found = ifFound(() => Deno.statSync(folder ?? path!));
      if (found && !(folder ? found.isDirectory : found.isFile)) {
        throw new Error(`it is not a ${folder ? "folder" : "file"}`);
      }
      if (path === undefined) return [];
      const format = await appendedFormat(options);
      const fault = await faultOfFile(options, format);
      if (fault) throw new Error(fault);
      return nameWarnings(path, format, options);
    }),
  async open(options, stage) {
    const { path } = options;
    if (isBinary(options.format)) {
      return wholeFiles(
        await fileWriters(options.format, options, stage),
        options,
        stage,
      );
    }
    const format = await writing(options, () => {
      if (path !== undefined) grantedPath(path, stage);
      return appendedFormat(options);
    });
    const { head, row } = rowWriter(format, options, stage.log);
    if (options.partition_by) {
      const file: FileWriter["file"] = (rows) =>
        Promise.resolve(Buffer.concat([head, ...rows]));
      return wholeFiles(() => ({ row, file }), options, stage);
    }
    const header = headerOf(options, format);
    const write: WriteRows = path === undefined
      ? await writing(options, () => newFiles(options, head, stage))
      : (rows, call) =>
        append(grantedPath(path, stage), head, rows, call, header);
    const queue = new WriteQueue();
    return {
      write: (batch, call) =>
        writeEncoded(
          batch,
          row,
          ({ bytes }) =>
            queue.run(call.signal, async () => {
              await writing(options, () => write(bytes, call));
            }),
        ),
    };
  },
};

/** Makes one file of each batch for each of its partitions. */
async function wholeFiles(
  nextWriter: () => FileWriter | Promise<FileWriter>,
  options: FileSinkOptions,
  stage: StageContext,
): Promise<Writer> {
  const queue = new WriteQueue(), compression = fileCompression(options);
  const folder = await writing(options, () => new SinkFolder(options, stage));
  const { partition_by: partitions = [], merge } = options;
  const merging = merge && await import("../../files/file_merger.ts");
  const merger = merging && new merging.FileMerger(folder, merge, stage);
  const write = async (bytes: Uint8Array, below: string): Promise<void> => {
    const path = await folder.add(
      compression ? await compressed(bytes, compression) : bytes,
      below,
    );
    merger?.add(path, bytes, below);
  };
  return {
    finish: (waitMs) => merger?.finish(waitMs),
    close: () => merger?.close(),
    async write(batch, call) {
      const { row, file } = await nextWriter(), folders: string[] = [];
      const encode: Encode = (batch, i, out) => {
        folders[i] = foldersOf(partitions, batch, i);
        row(batch, i, out);
      };
      return await writeEncoded(
        batch,
        encode,
        async ({ bytes, ends, indexes }) => {
          const rows = ends.map((end, n) =>
            bytes.subarray(n && ends[n - 1], end)
          );
          const groups = partitions.length === 0
            ? new Map([["", rows]])
            : Map.groupBy(rows, (_, n) => folders[indexes[n]!]!);
          const stored = new Set<string>();
          await queue.run(call.signal, async () => {
            try {
              for (const [below, own] of groups) {
                if (
                  stored.size > 0 && systemClock.monotonicMs() > call.deadlineMs
                ) break;
                await writing(
                  options,
                  async () => write(await file(own), below),
                );
                stored.add(below);
              }
            } catch (error) {
              if (stored.size === 0) throw error;
            }
          });
          if (stored.size === groups.size) return;
          // The next call stores the other partitions.
          return indexes.filter((i) => !stored.has(folders[i]!)).map((i) =>
            failureAt(i)
          );
        },
      );
    },
  };
}

function headerOf(
  options: FileSinkOptions,
  format: Format,
): Header | undefined {
  const { columns, delimiter = format === "tsv" ? "\t" : "," } = options;
  return columns &&
    { head: rowWriter(format, options).head, columns, delimiter };
}

async function faultOfFile(
  options: FileSinkOptions,
  format: Format,
): Promise<string | undefined> {
  const { path } = options;
  const header = headerOf(options, format);
  if (!path || !header || !ifFound(() => Deno.statSync(path))?.isFile) return;
  using file = Deno.openSync(path);
  return faultOfHeader(file, header, await membersFor(path));
}

/** Earlier versions wrote commas into a file named `.tsv`. Such a file goes on with commas. */
async function appendedFormat(options: FileSinkOptions): Promise<Format> {
  const format = sinkFormat(options) as Format;
  const hasCommas = format === "tsv" && options.format === undefined &&
    await faultOfFile(options, "tsv") && !await faultOfFile(options, "csv");
  return hasCommas ? "csv" : format;
}

/** Warns if the content of the file will not be what its name says. */
function nameWarnings(
  path: string,
  format: Format,
  options: FileSinkOptions,
): readonly string[] {
  const compression = compressionOfName(path);
  using file = compression && ifFound(() => Deno.openSync(path));
  if (file && isPlain(file, compression)) {
    return [`"${path}" is not compressed, and stays so; move it away first`];
  }
  if (/\.json(\.gz|\.zstd?)?$/i.test(path) && format === "jsonl") {
    return [`"${path}" gets JSON lines, not one document; name it ".jsonl"`];
  }
  const named = sinkFormat({ format: undefined, path });
  const isMisnamed = /\.(avro|bz2|lz4|orc|parquet|xlsx?|xz|zip)$/i.test(path) ||
    options.format !== undefined && named !== format && named !== "text" &&
      format !== "text";
  if (isMisnamed) {
    return [
      `"${path}" gets the format ${format}; name it "${extensionOf(format)}"`,
    ];
  }
  return format === sinkFormat(options)
    ? []
    : [`"${path}" has commas, and keeps them; to get tabs, move it away first`];
}

async function writing<T>(
  { folder, path }: FileSinkOptions,
  work: () => T | Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw diskError(`write to "${folder ?? path}"`, error);
  }
}

function newFiles(
  options: FileSinkOptions,
  head: Uint8Array,
  stage: StageContext,
): WriteRows {
  const folder = new SinkFolder(options, stage);
  const compression = fileCompression(options);
  return async (rows) => {
    const bytes = withHead(head, rows);
    await folder.add(
      compression ? await compressed(bytes, compression) : bytes,
    );
  };
}
