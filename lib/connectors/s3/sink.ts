/**
 * Writes each batch as an object, and never overwrites one. An object is named after its first
 * record, and its metadata has the number and the digest of all its records. After a crash, a batch
 * can begin with the same record and end elsewhere. Then the sink skips records only if the digest
 * proves that the object has them.
 */
import { Buffer } from "node:buffer";
import { abortable } from "../../base/abortable.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { isBinary } from "../shared/formats/binary_format.ts";
import { compressed } from "../shared/formats/compression.ts";
import {
  extensionOf,
  findsColumns,
  mediaTypes,
} from "../shared/formats/format.ts";
import type {
  Failure,
  SinkDriver,
  StageContext,
  StageName,
  WriteCall,
  Writer,
} from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import type { FileMerger } from "../shared/files/file_merger.ts";
import { fileCompression } from "../shared/files/format_options.ts";
import { pathNaming } from "../shared/files/path_names.ts";
import {
  type BatchFiles,
  binaryFiles,
  type SinkFiles,
  textFiles,
} from "../shared/files/sink_files.ts";
import { SinkRows } from "../shared/files/sink_rows.ts";
import { isTemporary } from "../shared/http/http_answer.ts";
import { AwsCredentials } from "../shared/login/aws_credentials.ts";
import { sharingTargetsMax } from "../shared/placeholders/limits.ts";
import { OpenTargets } from "../shared/placeholders/open_targets.ts";
import {
  isRecordTemplate,
  type NameOf,
  namesFor,
  type Naming,
} from "../shared/placeholders/record_names.ts";
import { targetWrite } from "../shared/placeholders/target_writer.ts";
import { fileSchemas } from "../shared/schemas/file_schemas.ts";
import { repeatingBeforeHalving } from "../shared/sink/unknown_fault.ts";
import {
  type Encode,
  type Encoded,
  failureAt,
  writeEncoded,
} from "../shared/sink/write_encoded.ts";
import { Bucket, s3Error } from "./bucket.ts";
import { checkBucket } from "./bucket_check.ts";
import type { S3SinkOptions } from "./definition.ts";
import { encryptionHeaders } from "./encryption.ts";
import { prefixBytesMax, uploadsAtOnce } from "./limits.ts";
import {
  countHeader,
  digestHeader,
  objectStore,
  rootOf,
} from "./object_store.ts";
import { tableNames } from "./prefix_tables.ts";
import { upload } from "./upload.ts";

interface Entry {
  readonly i: number;
  readonly prefix: string;
  readonly id: Uint8Array;
  /** Without its line end. */
  readonly row: Uint8Array;
  /** What the digests have of the record, besides its id. */
  readonly content: Uint8Array;
}

interface Target {
  readonly bucket: Bucket;
  readonly options: S3SinkOptions;
  readonly stage: StageName;
  readonly files: BatchFiles;
  readonly call: WriteCall;
  fileOf(entries: readonly Entry[]): Promise<Uint8Array>;
}

/** One of several tables of a prefix. */
interface Table {
  readonly name: string;
  readonly merger: FileMerger | undefined;
}

export const prefixNaming: Naming = {
  ...pathNaming,
  noun: "prefix",
  brokenRule: (prefix, start) =>
    Buffer.byteLength(prefix) > prefixBytesMax
      ? `must have at most ${prefixBytesMax} bytes`
      : pathNaming.brokenRule(prefix, start),
};

export const driver: SinkDriver<S3SinkOptions> = {
  async check(options, stage) {
    if (isBinary(options.format)) {
      await fileSchemas(options.format, options.value_schema, stage);
    }
    using bucket = new Bucket(options, new AwsCredentials(options, stage));
    return await checkBucket(bucket, options);
  },
  async open(options, stage) {
    const bucket = new Bucket(options, new AwsCredentials(options, stage));
    try {
      const { prefix, format } = options;
      const tables = format === "parquet" && tableNames(prefix);
      const writer = tables
        ? await tablesWriter(bucket, options, stage, tables)
        : await objectWriter(bucket, options, stage);
      return {
        ...writer,
        async close() {
          await writer.close?.();
          bucket.close();
        },
      };
    } catch (error) {
      bucket.close();
      throw error;
    }
  },
};

/** The tables share one merger. So a start finishes the merge that a crash has cut, whatever its table. */
async function tablesWriter(
  bucket: Bucket,
  options: S3SinkOptions,
  stage: StageContext,
  tables: NameOf,
): Promise<Writer> {
  const { FileMerger } = await import("../shared/files/file_merger.ts");
  const merger = options.merge &&
    new FileMerger(objectStore(bucket, options), options.merge, stage);
  const writers = new OpenTargets(
    (name) => objectWriter(bucket, options, stage, { name, merger }),
    sharingTargetsMax,
  );
  return {
    write: targetWrite(tables, writers),
    async finish(waitMs) {
      await merger?.finish(waitMs);
      await writers.finish(waitMs);
    },
    close: async () =>
      void await Promise.all([merger?.close(), writers.close()]),
  };
}

async function objectWriter(
  bucket: Bucket,
  options: S3SinkOptions,
  stage: StageContext,
  table?: Table,
): Promise<Writer> {
  const files = await objectFiles(bucket, options, stage, table);
  const named = namesFor(options.prefix, prefixNaming);
  return {
    write: repeatingBeforeHalving(async (batch, call) => {
      const made = await abortable(
        Promise.resolve(files.forBatch(batch)),
        call.signal,
      );
      const fileOf = (entries: readonly Entry[]) =>
        made.file(entries.map(({ row }) => row));
      const target = { bucket, options, stage, files: made, fileOf, call };
      const whole = await blockObject(target, batch);
      if (whole) return await storeByPrefix(whole.target, whole.entries);
      const prefixes: string[] = [];
      const encode: Encode = (batch, i, out) => {
        prefixes[i] = named(batch, i) + made.foldersOf(batch, i);
        made.row(batch, i, out);
      };
      return writeEncoded(
        batch,
        encode,
        (rows) =>
          storeByPrefix(target, entriesOf(batch, rows, prefixes, options)),
      );
    }),
    finish: (waitMs) => files.finish?.(waitMs),
    close: () => files.close?.(),
  };
}

async function objectFiles(
  bucket: Bucket,
  options: S3SinkOptions,
  stage: StageContext,
  table: Table | undefined,
): Promise<SinkFiles> {
  if (isBinary(options.format)) {
    return await binaryFiles(options.format, options, stage, {
      store: objectStore(bucket, options, table?.name),
      place: `${options.bucket}/${table?.name ?? options.prefix}`,
      merger: table?.merger,
    });
  }
  const compression = fileCompression(options);
  const text = new SinkRows(options.format, options, stage, {
    hasHeaderEach: true,
  });
  return textFiles(text, async (head, rows) => {
    const size = rows.reduce((sum, { length }) => sum + length + 1, 0);
    const out = new ByteWriter(new Uint8Array(head.length + size)).raw(head);
    for (const row of rows) out.raw(row).byte(10);
    return compression
      ? await compressed(out.written, compression)
      : out.written;
  }, options.partition_by);
}

/**
 * Undefined unless a batch with blocks is one object. Its name and its digest still come from its records,
 * because the same rows can come as records after a crash.
 */
async function blockObject(
  target: Target,
  batch: BatchView,
): Promise<{ target: Target; entries: readonly Entry[] } | undefined> {
  const { files, options } = target;
  if (isRecordTemplate(options.prefix)) return;
  const whole = await files.blockFile?.(batch);
  if (!whole) return;
  const { prefix } = options, row = new Uint8Array(0);
  const entries = Array.from({ length: batch.count }, (_, i) => (
    { i, prefix, row, id: batch.idempotencyKey(i), content: batch.payload(i) }
  ));
  // An earlier object can have the first rows.
  const fileOf = async ([first]: readonly Entry[]) =>
    first!.i === 0
      ? whole
      : (await files.blockFile!(batch.slice(first!.i, batch.count)))!;
  return { target: { ...target, fileOf }, entries };
}

function entriesOf(
  batch: BatchView,
  { bytes, indexes, ends }: Encoded,
  prefixes: readonly string[],
  options: S3SinkOptions,
): readonly Entry[] {
  const { format } = options;
  // Such a row depends on the columns, which can grow before the batch comes again.
  const canGrow = format === "parquet" || findsColumns(format, options);
  const lineEnd = isBinary(format) ? 0 : 1;
  return indexes.map((i, at) => {
    const row = bytes.subarray(at && ends[at - 1], ends[at]! - lineEnd);
    const content = canGrow ? batch.payload(i) : row;
    return {
      i,
      prefix: prefixes[i]!,
      id: batch.idempotencyKey(i),
      row,
      content,
    };
  });
}

/** Old events can need more objects than one call has time for. The next call stores the rest. */
async function storeByPrefix(
  target: Target,
  entries: readonly Entry[],
): Promise<readonly Failure[]> {
  const stored = new Set<string>(), errors: unknown[] = [];
  const groups = Map.groupBy(entries, (each) => each.prefix).entries();
  await Promise.all(Array.from({ length: uploadsAtOnce }, async () => {
    for (const [prefix, group] of groups) {
      if (errors.length > 0) return;
      await store(target, group).then(
        () => stored.add(prefix),
        (error) => errors.push(error),
      );
    }
  }));
  if (stored.size === 0) throw errors[0];
  return entries.filter(({ prefix }) => !stored.has(prefix))
    .map(({ i }) => failureAt(i));
}

async function store(target: Target, entries: readonly Entry[]): Promise<void> {
  const { bucket, options, stage: { pipelineId, stageId }, call } = target;
  const extension = extensionOf(options.format, fileCompression(options));
  if (options.merge) {
    // A merge deletes by name, so a name must never get other records.
    const name = digest([pipelineId, stageId, digestOf(entries)]);
    await create(target, entries[0]!.prefix + name + extension, entries);
    return;
  }
  for (let rest = entries; rest.length > 0;) {
    const { prefix, id, content } = rest[0]!;
    const name = prefix + digest([pipelineId, stageId, id, content]);
    const look = () =>
      bucket.send(name + extension, { method: "HEAD", ...call });
    // Some servers ignore "If-None-Match", and would overwrite an object that has more records.
    let found = await look();
    if (isTemporary(found.status)) throw s3Error(found);
    if (!found.ok) {
      if (await create(target, name + extension, rest)) return;
      found = await look();
    }
    // S3 does not describe an object that has another customer key.
    const hasOtherKey = found.status === 400 ||
      found.status === 403 && options.customer_key !== undefined;
    if (!found.ok && !hasOtherKey) throw s3Error(found);
    const stored = rest.slice(0, Number(found.headers.get(countHeader)) || 1);
    if (digestOf(stored) !== found.headers.get(digestHeader)) {
      // If an object has this name, it has exactly these records.
      await create(target, `${name}-${digestOf(rest)}${extension}`, rest);
      return;
    }
    rest = rest.slice(stored.length);
  }
}

/** Returns false if the object exists. */
async function create(
  { bucket, options, files, fileOf, call }: Target,
  key: string,
  entries: readonly Entry[],
): Promise<boolean> {
  const compression = fileCompression(options);
  const bytes = await fileOf(entries);
  const isCreated = await upload(bucket, {
    key,
    headers: {
      ...encryptionHeaders(options),
      "content-type": compression
        ? `application/${compression}`
        : mediaTypes[options.format],
      [countHeader]: `${entries.length}`,
      [digestHeader]: digestOf(entries),
    },
    chunks: [bytes],
    partBytes: options.part_bytes ?? Infinity,
  }, call);
  const path = key.slice(rootOf(options).length);
  if (isCreated) files.stored?.(path, bytes, entries[0]!.prefix);
  return isCreated;
}

function digestOf(entries: readonly Entry[]): string {
  const parts: Uint8Array[] = [];
  for (const { id, content } of entries) parts.push(id, content);
  return digest(parts);
}
