/** Reads the records of `push` and `run` from a file or from standard input. */
import { Buffer } from "node:buffer";
import {
  Code,
  ConveyorError,
  invalidArgument,
  messageOf,
} from "../../../base/errors.ts";
import {
  denoVersion,
  requireDeno,
  standardInput,
} from "../../../base/platform.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import { advised } from "../../../base/problem.ts";
import type { Flags } from "../../arguments/flags.ts";
import { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { fieldNamed, fieldText } from "../../../core/records/field.ts";
import {
  binaryNameOf,
  binaryNames,
  binaryReader,
  type BinaryReading,
  type ReaderName,
} from "../../../connectors/shared/formats/binary_format.ts";
import { RowTyping } from "../../../connectors/shared/formats/cells/row_typing.ts";
import { compressionOf } from "../../../connectors/shared/formats/compression.ts";
import {
  type InputFormat,
  inputFormat,
  isEncoding,
  isMemberPath,
  type ReadFormat,
  readFormats,
  type ReadOptions,
} from "../../../connectors/shared/formats/format.ts";
import { keptContentBytesMax } from "../../../connectors/shared/formats/limits.ts";
import {
  type Part,
  partWords,
} from "../../../connectors/shared/formats/row.ts";
import { RowList } from "../../../connectors/shared/formats/row_list.ts";
import { RowReader } from "../../../connectors/shared/formats/row_reader.ts";
import { readWholeFile } from "../../../connectors/shared/formats/whole_file.ts";
import { messageBytesMax } from "../../../core/net/limits.ts";
import type { CellUse } from "../../../pipelines/plan/cell_paths.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { pushBatchRecords } from "../../../../clients/limits.ts";
import type { Call } from "../../command.ts";
import {
  isRegularFile,
  openSeekable,
  readBytes,
} from "../../../pipelines/files/files.ts";
import { integerFlag } from "../../integer_flag.ts";
import { inputTypes } from "./input_types.ts";
import { shownFormat, type SourceReading } from "./source_reading.ts";

export interface InputRecord {
  readonly line: number;
  /** It has no id. */
  readonly record: Record;
  /** Why the line is unreadable, if it is. */
  readonly error?: string;
}

const none = new Uint8Array(0);

interface InputRow {
  readonly end: { readonly line: number };
  readonly payload: Uint8Array;
  readonly fault?: string | undefined;
  readonly part?: Part;
  readonly cells?: string | undefined;
  readonly time?:
    | { readonly seconds: number; readonly nanos: number }
    | undefined;
}

/**
 * Checks the flags at once, and yields records as their bytes arrive. At a line that cannot be
 * read, it yields all records before that line, and then throws InvalidArgument. For a source of
 * files it yields an unreadable record instead, as that source does. Flags override its options.
 * `cellUse` counts if neither gives types.
 */
export function readRecords(
  path: string,
  flags: Flags,
  source: SourceReading | undefined,
  note: Call["note"],
  cellUse: CellUse = "text",
): AsyncGenerator<readonly InputRecord[]> {
  const named = shownFormat(path);
  const ofSource = source?.format ?? source?.namedFormat;
  // A file with sample records can have another format than the files of the source.
  const isSample = !!named && !!ofSource &&
    named.startsWith("json") !== ofSource.startsWith("json");
  const format = flags.text("format") ??
    (isSample ? named : source?.format ?? named ?? ofSource ?? "text");
  if (![...readFormats, ...binaryNames, "xlsx", "whole"].includes(format)) {
    throw invalidArgument(
      "--format",
      "must be text, json, jsonl, csv, tsv, avro, parquet, xlsx or whole",
      format,
    );
  }
  const options = readOptions(
    flags,
    format === (ofSource ?? format) ? source?.options : undefined,
    cellUse,
  );
  const isSet = format === (flags.text("format") ?? source?.format);
  const known = format as ReadFormat;
  const chunks = path === "-" ? standardInput() : readBytes(path);
  const hasFinishedRecords = flags.text("format") !== undefined ||
    named !== undefined && named !== source?.namedFormat;
  return recordsOf(
    format === "whole" ? oneRow(chunks) : rowsOf(
      path,
      chunks,
      flags.text("format"),
      isSet ? known : inputFormat(known, path),
      options,
      hasFinishedRecords ? undefined : source?.loadRowReader,
      note,
    ),
    recordMaker(flags, path, source),
    path === "-" ? "standard input" : `"${path}"`,
    source?.readsFiles ? path : undefined,
  );
}

/** True under Node.js for a file in zstd or in a binary format. Only Deno has their codecs. */
export async function needsDeno(path: string, flags: Flags): Promise<boolean> {
  if (denoVersion !== undefined || !isRegularFile(path)) return false;
  for await (const first of readBytes(path)) {
    return compressionOf(first) === "zstd" ||
      binaryNameOf(first, path, { format: flags.text("format") }) !== undefined;
  }
  return false;
}

async function* recordsOf(
  batches: AsyncIterable<readonly InputRow[]>,
  make: (row: InputRow) => Record,
  name: string,
  file: string | undefined,
): AsyncGenerator<readonly InputRecord[]> {
  const records: InputRecord[] = [];
  try {
    for await (const rows of batches) {
      for (const row of rows) {
        const { end: { line }, payload } = row;
        if (row.fault !== undefined) {
          const fault = partWords(row.part ?? {}) + row.fault;
          if (file === undefined) throw new Error(fault);
          const error = `Cannot read ${name}: ${fault}`;
          const metadata = { file, line: `${line}`, error };
          const record = {
            recordType: unreadableType,
            key: none,
            payload,
            metadata,
          };
          records.push({ line, record, error });
        } else if (payload.length > 0) {
          records.push({ line, record: make(row) });
        }
        if (records.length === pushBatchRecords) yield records.splice(0);
      }
      if (records.length > 0) yield records.splice(0);
    }
  } catch (cause) {
    if (records.length > 0) yield records;
    if (cause instanceof ConveyorError) throw cause;
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot read ${name}: ${messageOf(cause)}`,
      { cause },
    );
  }
}

/** Without the flag `--format`, the first bytes show a binary format. */
async function* rowsOf(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  flag: string | undefined,
  format: InputFormat,
  options: ReadOptions,
  loadRowReader: SourceReading["loadRowReader"],
  note: Call["note"],
): AsyncGenerator<readonly InputRow[]> {
  const iterator = chunks[Symbol.asyncIterator]();
  const next = async () => (await iterator.next()).value ?? none;
  const first = await next(), unread = [first];
  const rows = new RowList(
    options.types && new RowTyping(options.types),
    (message, details, problem) =>
      note(
        `Warning: ${advised(message, problem?.advice)} ${
          JSON.stringify(details)
        }`,
      ),
  );
  const binary = binaryNameOf(first, path, { format: flag });
  if (binary) {
    await iterator.return?.();
    return yield* binaryRows(path, binary, rows, { ...options, format: flag });
  }
  if (compressionOf(first) === "zstd") {
    requireDeno("read zstd from a pipe", "conveyor push --file");
  }
  let position = 0;
  const readAt = async (byte: number) => {
    if (byte < position) {
      throw new Error(
        `a quote is not closed within ${keptContentBytesMax} bytes; mend the line, or read the file with the connector "file"`,
      );
    }
    const bytes = unread.pop() ?? await next();
    position += bytes.length;
    return bytes;
  };
  if (loadRowReader) {
    return yield* (await loadRowReader())(path, options, readAt);
  }
  const steps = readWholeFile(new RowReader(format, options, rows), readAt);
  for await (const _ of steps) yield rows.take();
}

async function* binaryRows(
  path: string,
  name: ReaderName,
  rows: RowList,
  options: BinaryReading["options"],
): AsyncGenerator<readonly InputRow[]> {
  await using file = await openSeekable(path, name);
  const steps = (await binaryReader(name)).read(file, rows, 0, {
    line: 0,
    options,
  });
  try {
    for await (const _ of steps) yield rows.take();
  } catch (error) {
    yield rows.take();
    throw error;
  }
  yield rows.take();
}

async function* oneRow(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly InputRow[]> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > messageBytesMax) {
      throw new Error(`a record must have at most ${messageBytesMax} bytes`);
    }
    parts.push(chunk);
  }
  yield [{ end: { line: 1 }, payload: Buffer.concat(parts) }];
}

function readOptions(
  flags: Flags,
  base: ReadOptions | undefined,
  cellUse: CellUse,
): ReadOptions {
  const encoding = flags.text("encoding");
  if (encoding !== undefined && !isEncoding(encoding)) {
    throw invalidArgument(
      "--encoding",
      'must be an encoding such as "windows-1252"',
      encoding,
    );
  }
  const delimiter = flags.text("delimiter");
  if (delimiter !== undefined && !/^[^"\r\n]$/.test(delimiter)) {
    throw invalidArgument(
      "--delimiter",
      "must be one character other than a quote",
      delimiter,
    );
  }
  const path = flags.text("records-at");
  if (path !== undefined && !isMemberPath(path)) {
    throw invalidArgument(
      "--records-at",
      'must be names with dots between them, such as "data.items"',
      path,
    );
  }
  return {
    encoding: encoding ?? base?.encoding,
    delimiter: delimiter ?? base?.delimiter,
    quote_escape: base?.quote_escape,
    trust_header: base?.trust_header,
    skip_lines: integerFlag(flags, "skip-lines", 0) ?? base?.skip_lines ?? 0,
    columns: flags.text("columns")?.split(",") ?? base?.columns,
    records_at: path ?? base?.records_at,
    types: inputTypes(flags, base?.types, cellUse),
    sheet: flags.text("sheet") ?? base?.sheet,
    members: base?.members,
  };
}

/** Makes a record of a row, with the type, key and metadata of the flags. */
export function recordMaker(
  flags: Flags,
  file: string,
  source: SourceReading | undefined,
): (row: InputRow) => Record {
  const recordType = flags.text("type") ?? source?.recordType ?? "";
  const metadata = Object.fromEntries(
    flags.texts("metadata").map((entry) => {
      const at = entry.indexOf("=");
      if (at < 1) {
        throw invalidArgument("--metadata", "must be NAME=VALUE", entry);
      }
      return [entry.slice(0, at), entry.slice(at + 1)];
    }),
  );
  const keyName = flags.text("key");
  if (keyName !== undefined && !/^(json\..+|text)$/.test(keyName)) {
    throw invalidArgument("--key", "must be json.PATH or text", keyName);
  }
  const keyOf = keyName && fieldNamed(keyName);
  return ({ payload, end, time, cells, part }) => {
    const record = {
      recordType,
      key: none,
      payload,
      metadata,
      ...cells && { cells },
      ...time && { eventTime: { ...time, seconds: BigInt(time.seconds) } },
    };
    if (source?.readsFiles) {
      const { offset: _, ...names } = part ?? {};
      record.metadata = { file, ...names, line: `${end.line}`, ...metadata };
    }
    if (!keyOf) return record;
    try {
      const key = fieldText(keyOf(batchWith(payload), 0));
      if (key === undefined) throw new Error(`${keyName} is missing`);
      return { ...record, key: Buffer.from(key) };
    } catch (cause) {
      throw new Error(`line ${end.line} has no --key: ${messageOf(cause)}`, {
        cause,
      });
    }
  };
}

/** Fields are read from batches. */
function batchWith(payload: Uint8Array): BatchView {
  const batch = new BatchBuilder();
  batch.add({ payload });
  const bytes = batch.serialize({
    sourceId: "",
    partition: 0,
    sequenceNumber: 0n,
  });
  batch.release();
  return new BatchView(bytes);
}
