/**
 * Writes each batch as an object, and never overwrites one. An object is named after its first
 * record, and its metadata has the number and the digest of all its records. After a crash, a batch
 * can begin with the same record and end elsewhere. Then the sink skips records only if the digest
 * proves that the object has them.
 */
import { gzipSync } from "node:zlib";
import type { StageName } from "../../contract.ts";
import type { SinkDriver } from "../../record_contract.ts";
import { notTried } from "../../kit/record_order.ts";
import { nameFor } from "../../parts/dated_name.ts";
import { digest } from "../../parts/digest.ts";
import { extensionOf, mediaTypes } from "../../../formats/format.ts";
import { joinRows, rowWriter } from "../../../formats/row_writer.ts";
import { type Deadline, deadlineOf } from "../sink_requests.ts";
import { writeEncoded } from "../write_encoded.ts";
import { Bucket, errorName, s3Error } from "./bucket.ts";
import type { S3SinkOptions } from "./definition.ts";

interface Entry {
  readonly prefix: string;
  readonly id: Uint8Array;
  readonly row: Uint8Array;
}

interface Target {
  readonly bucket: Bucket;
  readonly options: S3SinkOptions;
  readonly stage: StageName;
  readonly head: Uint8Array;
  readonly deadline: Deadline;
}

const countHeader = "x-amz-meta-conveyor-records";
const digestHeader = "x-amz-meta-conveyor-digest";

export const driver: SinkDriver<S3SinkOptions> = {
  async check(options) {
    using bucket = new Bucket(options);
    const answer = await bucket.probe(options.prefix.split("{{")[0]!);
    if (answer.ok) return [];
    const error = s3Error(answer);
    // The sink itself does not need the right to list.
    if (errorName(answer) !== "AccessDenied") throw error;
    return [`Cannot check the bucket "${options.bucket}": ${error.message}`];
  },
  open(options, stage) {
    const bucket = new Bucket(options);
    const { head, row } = rowWriter(options.format, options);
    return {
      writeBatch: (records, context) => {
        const target = {
          bucket,
          options,
          stage,
          head,
          deadline: deadlineOf(context),
        };
        return writeEncoded(records, (record): Entry => ({
          prefix: nameFor(options.prefix, record),
          id: record.id!.idempotencyKey,
          row: row(record),
        }), (entries) => storeByPrefix(target, entries));
      },
      close: () => bucket.close(),
    };
  },
};

/** Old events can need more objects than one call has time for. The next call stores the rest. */
async function storeByPrefix(
  target: Target,
  entries: readonly Entry[],
): Promise<(typeof notTried | undefined)[]> {
  const stored = new Set<string>();
  try {
    for (const [prefix, group] of Map.groupBy(entries, (each) => each.prefix)) {
      await store(target, group);
      stored.add(prefix);
    }
  } catch (error) {
    if (stored.size === 0) throw error;
  }
  return entries.map(({ prefix }) => stored.has(prefix) ? undefined : notTried);
}

async function store(target: Target, entries: readonly Entry[]): Promise<void> {
  const { bucket, options, stage: { pipelineId, stageId }, deadline } = target;
  const extension = extensionOf(options.format, options.gzip);
  for (let rest = entries; rest.length > 0;) {
    const { prefix, id, row } = rest[0]!;
    const name = prefix + digest([pipelineId, stageId, id, row]);
    if (await create(target, name + extension, rest)) return;
    const found = await bucket.send(name + extension, {
      method: "HEAD",
      ...deadline,
    });
    if (!found.ok) throw s3Error(found);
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
  { bucket, options: { format, gzip }, head, deadline }: Target,
  key: string,
  entries: readonly Entry[],
): Promise<boolean> {
  const bytes = joinRows(entries.map(({ row }) => row), head);
  const answer = await bucket.send(key, {
    method: "PUT",
    headers: {
      "if-none-match": "*",
      "content-type": gzip ? "application/gzip" : mediaTypes[format],
      [countHeader]: `${entries.length}`,
      [digestHeader]: digestOf(entries),
    },
    body: gzip ? gzipSync(bytes) : bytes,
    ...deadline,
  });
  if (!answer.ok && answer.status !== 412) throw s3Error(answer);
  return answer.ok;
}

function digestOf(entries: readonly Entry[]): string {
  return digest(entries.flatMap(({ id, row }) => [id, row]));
}
