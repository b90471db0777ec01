/** Writes each batch as a new file of a folder, or appends it to one file. Both flush the disk. */
import { Buffer } from "node:buffer";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { type BinaryName, isBinary } from "../shared/formats/binary_format.ts";
import {
  compressed,
  compressionOf,
  magicBytes,
} from "../shared/formats/compression.ts";
import {
  compressionOfName,
  extensionOf,
  type Format,
} from "../shared/formats/format.ts";
import { binarySampleBytes, readChunkBytes } from "../shared/formats/limits.ts";
import {
  type Header,
  type RowWriter,
  rowWriter,
  withHead,
} from "../shared/formats/row_writer.ts";
import type {
  SinkDriver,
  StageContext,
  WriteCall,
  Writer,
} from "../shared/contract/contract.ts";
import { fileCompression } from "../shared/files/format_options.ts";
import { realPath } from "../../base/real_path.ts";
import { grantedPath, WrongPath } from "../shared/files/granted_path.ts";
import {
  binaryFiles,
  type SinkFiles,
  textFiles,
} from "../shared/files/sink_files.ts";
import { SinkRows } from "../shared/files/sink_rows.ts";
import { WriteQueue } from "../shared/files/write_queue.ts";
import { fileSchemas } from "../shared/schemas/file_schemas.ts";
import { isOutage } from "../shared/sink/unknown_fault.ts";
import {
  type Encode,
  failureAt,
  writeEncoded,
} from "../shared/sink/write_encoded.ts";
import { draftOption } from "../shared/sql/replace/options.ts";
import {
  append,
  faultOfHeader,
  membersFor,
  requireCompressed,
  startOf,
} from "./append.ts";
import { type FileSinkOptions, sinkFormat } from "./definition.ts";
import { diskError, ifFound, readAt } from "./disk.ts";
import { layoutOf } from "./file_header.ts";
import type { ParquetFile } from "./parquet_file.ts";
import { SinkFolder } from "./sink_folder.ts";
import { WrongTarget } from "../shared/placeholders/wrong_target.ts";

type WriteRows = (
  writer: RowWriter,
  rows: Uint8Array,
  call: WriteCall,
) => Promise<unknown>;

export const driver: SinkDriver<FileSinkOptions> = {
  check: (options, stage) =>
    writing(options, async () => {
      const { folder, path } = options;
      const found = ifFound(() => Deno.statSync(folder ?? path!));
      if (found && !(folder ? found.isDirectory : found.isFile)) {
        throw new WrongPath(`it is not a ${folder ? "folder" : "file"}`);
      }
      const format = await writtenFormat(options);
      if (isBinary(format)) {
        await fileSchemas(format, options.value_schema, stage);
        if (path) await parquetFile(options, stage);
        return [];
      }
      if (path === undefined) return [];
      const compression = compressionOfName(path);
      using file = compression && ifFound(() => Deno.openSync(path));
      // A crash can leave less than the first mark.
      if (file && found!.size >= magicBytes) {
        requireCompressed(file, compression);
      }
      const fault = await faultOfFile(options, format);
      if (fault) throw new Error(fault);
      return nameWarnings(path, format, options);
    }).catch((error) => {
      // The pipeline is wrong, and no repair of the disk helps.
      if (!(error.cause instanceof WrongName)) throw error;
      throw new ConveyorError(Code.InvalidArgument, error.message);
    }),
  async open(options, stage) {
    const { path } = options;
    const format = await writing(options, () => {
      if (path !== undefined) grantedPath(path, stage);
      return writtenFormat(options);
    });
    if (isBinary(format)) return await binaryWriter(format, options, stage);
    const text = new SinkRows(format, options, stage, {
      hasHeaderEach: path === undefined,
      layout: () => writing(options, () => fileLayout(options, format)),
    });
    if (options.partition_by) {
      return wholeFiles(
        textFiles(
          text,
          (head, rows) => Promise.resolve(Buffer.concat([head, ...rows])),
          options.partition_by,
        ),
        await writing(options, () => cleanFolder(options, stage)),
        options,
      );
    }
    const write: WriteRows = path === undefined
      ? await writing(options, () => newFiles(options, stage))
      : ({ head, header }, rows, call) =>
        append(grantedPath(path, stage), head, rows, call, header).catch(
          (error) => {
            // Another writer may have begun the file with its own header.
            if (header && !options.columns) text.close();
            throw error;
          },
        );
    const queue = new WriteQueue();
    return {
      async write(batch, call) {
        const writer = await text.forBatch(batch);
        return await writeRows(
          batch,
          writer.row,
          ({ bytes }) =>
            queue.run(call, async () => {
              await writing(options, () => write(writer, bytes, call));
            }),
        );
      },
      close: () => text.close(),
    };
  },
};

/** An empty batch stands for an empty table, whose file has only its header or its schema. */
const writeRows: typeof writeEncoded = async (batch, encode, write) =>
  batch.count > 0
    ? await writeEncoded(batch, encode, write)
    : await write({ bytes: new Uint8Array(0), indexes: [], ends: [] }) ?? [];

async function binaryWriter(
  format: BinaryName,
  options: FileSinkOptions,
  stage: StageContext,
): Promise<Writer> {
  const { folder, path } = options, place = folder ?? path!;
  const file = path === undefined
    ? undefined
    : await writing(options, () => parquetFile(options, stage));
  const store = await writing(options, () => cleanFolder(options, stage, file));
  const upkeep = file &&
    {
      purpose: `add them to "${path}"`,
      work: file.join.bind(file),
      isAtEnd: !!draftOption(options),
    };
  const files = await binaryFiles(format, options, stage, {
    store,
    place,
    ...upkeep && { upkeep, isOneFile: true },
  });
  return wholeFiles(files, store, { ...options, format });
}

async function parquetFile(
  options: FileSinkOptions,
  stage: StageContext,
): Promise<ParquetFile> {
  const { ParquetFile } = await import("./parquet_file.ts");
  // The new file must replace the target of a link, and not the link.
  const path = realPath(grantedPath(options.path!, stage));
  const file = new ParquetFile({ ...options, path }, stage);
  await file.requireOwn(new AbortController().signal);
  return file;
}

function cleanFolder(
  options: FileSinkOptions,
  stage: StageContext,
  folder = new SinkFolder(options, stage),
): SinkFolder {
  folder.removeDrafts();
  return folder;
}

/** Makes one file of each batch for each of its partitions. */
function wholeFiles(
  files: SinkFiles,
  folder: SinkFolder,
  options: FileSinkOptions,
): Writer {
  const queue = new WriteQueue(), compression = fileCompression(options);
  return {
    finish: (waitMs) => files.finish?.(waitMs),
    close: () => files.close?.(),
    async write(batch, call) {
      const { row, file, foldersOf, blockFile, stored: note } = await writing(
        options,
        () => files.forBatch(batch),
      );
      const folders: string[] = [];
      const encode: Encode = (batch, i, out) => {
        folders[i] = foldersOf(batch, i);
        row(batch, i, out);
      };
      const write = async (bytes: Uint8Array, below: string): Promise<void> => {
        const path = await folder.add(
          compression ? await compressed(bytes, compression) : bytes,
          below,
        );
        note?.(path, bytes, below);
      };
      const whole = await writing(options, () => blockFile?.(batch));
      if (whole) {
        await queue.run(call, () => writing(options, () => write(whole, "")));
        // The collector would let many such files wait.
        (whole.buffer as ArrayBuffer).transfer(0);
        return [];
      }
      return await writeRows(
        batch,
        encode,
        async ({ bytes, ends, indexes }) => {
          const rows = ends.map((end, n) =>
            bytes.subarray(n && ends[n - 1], end)
          );
          const groups = !options.partition_by?.length
            ? new Map([["", rows]])
            : Map.groupBy(rows, (_, n) => folders[indexes[n]!]!);
          const stored = new Set<string>();
          await queue.run(call, async () => {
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

async function fileLayout(
  { path, delimiter }: FileSinkOptions,
  format: Format,
): Promise<Omit<Header, "head"> | undefined> {
  if (!path || !ifFound(() => Deno.statSync(path))?.isFile) return;
  using file = Deno.openSync(path);
  const start = startOf(file, await membersFor(path), readChunkBytes);
  return layoutOf(start, delimiter ?? (format === "tsv" ? "\t" : undefined));
}

async function faultOfFile(
  options: FileSinkOptions,
  format: Format,
): Promise<string | undefined> {
  const { path } = options;
  const header = options.columns && rowWriter(format, options).header;
  if (!path || !header || !ifFound(() => Deno.statSync(path))?.isFile) return;
  using file = Deno.openSync(path);
  return faultOfHeader(file, header, await membersFor(path));
}

class WrongName extends Error {}

/** Names that promise a format in which the sink cannot append to a file. */
const binaryName =
  /\.(7z|arrow|avro|bz2|duckdb|feather|lz4|ods|orc|parquet|pq|sqlite3?|tar|xls[bmx]?|xz|zip)(\.gz|\.zstd?)?$/i;

/**
 * An existing file can have commas under the name `.tsv`. Such a file goes on as it is. Throws if the name
 * promises a binary format, and the file would get text.
 */
async function writtenFormat(
  options: FileSinkOptions,
): Promise<Format | BinaryName> {
  const format = sinkFormat(options), { path } = options;
  if (path && format === "parquet" && hasText(path)) {
    throw new Error("it has text, and not Parquet. Rename it, or move it away");
  }
  if (path && format !== "parquet" && binaryName.test(path)) {
    throw new WrongName(
      `the sink would append text to a file whose name promises another format. Name the file ".csv", ".jsonl" or ".parquet", or use "folder" with a "format"`,
    );
  }
  const hasCommas = format === "tsv" && options.format === undefined &&
    await faultOfFile(options, "tsv") && !await faultOfFile(options, "csv");
  return hasCommas ? "csv" : format;
}

function hasText(path: string): boolean {
  using file = ifFound(() => Deno.openSync(path));
  const start = file ? readAt(file, 0, binarySampleBytes) : new Uint8Array(0);
  if (compressionOf(start)) return true;
  const text = String.fromCharCode(...start);
  return text !== "" && !text.startsWith("PAR1") && !text.includes("\0");
}

/** Warns if the content of the file will not be what its name says. */
function nameWarnings(
  path: string,
  format: Format,
  options: FileSinkOptions,
): readonly string[] {
  if (/\.json(\.gz|\.zstd?)?$/i.test(path) && format === "jsonl") {
    return [`"${path}" gets JSON lines, not one document; name it ".jsonl"`];
  }
  const named = sinkFormat({ format: undefined, path });
  const isMisnamed = options.format !== undefined && named !== format &&
    named !== "text" &&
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
    if (isOutage(error)) throw error;
    const fault = diskError(`write to "${folder ?? path}"`, error);
    const isOfName = error instanceof WrongPath ||
      ["ENOTDIR", "ENAMETOOLONG"].includes(Object(error).code);
    throw isOfName ? new WrongTarget(fault.message, { cause: error }) : fault;
  }
}

function newFiles(
  options: FileSinkOptions,
  stage: StageContext,
): WriteRows {
  const folder = cleanFolder(options, stage);
  const compression = fileCompression(options);
  return async ({ head }, rows) => {
    const bytes = withHead(head, rows);
    await folder.add(
      compression ? await compressed(bytes, compression) : bytes,
    );
  };
}
