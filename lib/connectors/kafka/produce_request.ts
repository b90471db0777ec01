/** The request Produce, which waits for all in-sync replicas. */
import { varintSize } from "../../../proto/field_reader.ts";
import { crc32c } from "../../base/crc32c.ts";
import type { ByteWriter } from "../../core/records/byte_writer.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import type { SinkOptions } from "./definition.ts";
import { batchAt, batchVersion, setInt64 } from "./message_format.ts";
import type { OutgoingMessages } from "./outgoing_messages.ts";
import { codecs, compressions } from "./wire/compression.ts";
import { codeOf, ProtocolError } from "./wire/errors.ts";
import { type FieldReader, versionsOf } from "./wire/fields.ts";

export interface ProduceRequest {
  readonly options: Pick<SinkOptions, "compression">;
  /** After this time, the broker answers REQUEST_TIMED_OUT. */
  readonly waitMs: number;
  readonly messages: Messages;
  readonly chunks: readonly Chunk[];
}

export type Messages = Pick<
  OutgoingMessages,
  "out" | "starts" | "ends" | "timesMs"
>;

export interface Identity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** The identity of a producer that is not idempotent. */
export const noIdentity: Identity = { producerId: -1n, producerEpoch: -1 };

/** The messages that become one batch of a partition. */
export interface Chunk {
  readonly identity: Identity;
  readonly topic: string;
  readonly partition: number;
  readonly firstSequence: number;
  readonly records: readonly number[];
}

interface ProduceAnswer {
  /** By `partitionKey`. Null for a chunk that is stored. */
  readonly errors: ReadonlyMap<string, ProtocolError | null>;
  readonly throttleTimeMs: number;
}

export const produceVersions = versionsOf("Produce", 0, [9, 8, 7], 9);
const allReplicas = -1;
const storedCodes = [0, codeOf("DUPLICATE_SEQUENCE_NUMBER")];

/** Resolves with the error of each chunk, or null if it is stored. */
export async function produce(
  connection: BrokerConnection,
  request: ProduceRequest,
): Promise<readonly (ProtocolError | null)[]> {
  const api = connection.choose(produceVersions);
  const fields = connection.begin(api), { out } = fields;
  const { compression } = request.options;
  const topics = Map.groupBy(request.chunks, topicOf);
  const waitMs = Math.ceil(request.waitMs);
  fields.text(null) // No transaction.
    .int16(allReplicas).int32(waitMs).size(topics.size);
  for (const chunks of topics.values()) {
    fields.text(chunks[0]!.topic).size(chunks.length);
    for (const chunk of chunks) {
      fields.int32(chunk.partition).size(-1);
      const start = fields.skip(batchAt.messages), body = out.length;
      const latestMs = writeMessages(out, request.messages, chunk.records);
      if (compression !== "none") {
        const plain = out.written.subarray(body);
        const packed = await codecs[compression].pack(plain);
        out.length = body;
        out.raw(packed);
      }
      writeHead(out, start, request, chunk, latestMs);
      // A zero means no tagged fields. It also adds the one to a compact length.
      if (api.isCompact) out.byte(0).close(start);
      else out.view.setInt32(start - 4, out.length - start);
    }
    fields.tags();
  }
  const { errors } = await connection.send(fields.tags(), readAnswers, waitMs);
  return request.chunks.map(({ topic, partition }) => {
    const error = errors.get(partitionKey(topic, partition));
    return error === undefined
      ? new ProtocolError("REQUEST_TIMED_OUT", "The answer lacks the partition")
      : error;
  });
}

export function partitionKey(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}

function topicOf({ topic }: Chunk): string {
  return topic;
}

function readAnswers(input: FieldReader): ProduceAnswer {
  const errors = new Map<string, ProtocolError | null>();
  for (let topics = input.size(); topics > 0; topics--) {
    const topic = input.text();
    for (let left = input.size(); left > 0; left--) {
      const index = input.int32(), errorCode = input.int16();
      input.skip(24); // The offset and the time of the batch, and the start of the log.
      const errorMessage = input.api.version >= 8 ? readReason(input) : "";
      errors.set(
        partitionKey(topic, index),
        storedCodes.includes(errorCode)
          ? null
          : new ProtocolError(errorCode, errorMessage),
      );
      input.tags();
    }
    input.tags();
  }
  return { errors, throttleTimeMs: input.int32() };
}

/** The words for the first bad message, or else for the batch. */
function readReason(input: FieldReader): string {
  let first = "";
  for (let left = input.size(); left > 0; left--) {
    input.skip(4); // The index of the message.
    const words = input.text();
    first ||= words;
    input.tags();
  }
  const ofBatch = input.text();
  return first || ofBatch;
}

/** Returns the latest time of the messages. */
function writeMessages(
  out: ByteWriter,
  { out: { view }, starts, ends, timesMs }: Messages,
  records: readonly number[],
): number {
  const firstMs = timesMs[records[0]!]!;
  let latestMs = firstMs;
  for (let n = 0; n < records.length; n++) {
    const i = records[n]!, start = starts[i]!, end = ends[i]!, ms = timesMs[i]!;
    if (ms > latestMs) latestMs = ms;
    // All numbers are zigzag varints.
    const time = 2 * Math.abs(ms - firstMs) - (ms < firstMs ? 1 : 0);
    let size = 2 + varintSize(2 * n) + end - start;
    for (let limit = 128; time >= limit; limit *= 128) size++;
    out.varint(2 * size).byte(0).varint(time).varint(2 * n)
      .range(view, start, end);
  }
  return latestMs;
}

/** Fills the fields of the batch that lies between `at` and the end of `out`. */
function writeHead(
  { bytes, view, length }: ByteWriter,
  at: number,
  { options, messages }: ProduceRequest,
  { identity, firstSequence, records }: Chunk,
  latestMs: number,
): void {
  const attributes = compressions.indexOf(options.compression);
  setInt64(view, at + batchAt.firstOffset, 0);
  view.setInt32(at + batchAt.length, length - at - batchAt.leaderEpoch);
  view.setInt32(at + batchAt.leaderEpoch, 0);
  view.setInt8(at + batchAt.version, batchVersion);
  view.setInt16(at + batchAt.attributes, attributes);
  view.setInt32(at + batchAt.lastOffsetDelta, records.length - 1);
  setInt64(view, at + batchAt.firstTime, messages.timesMs[records[0]!]!);
  setInt64(view, at + batchAt.latestTime, latestMs);
  view.setBigInt64(at + batchAt.producerId, identity.producerId);
  view.setInt16(at + batchAt.producerEpoch, identity.producerEpoch);
  view.setInt32(
    at + batchAt.firstSequence,
    identity === noIdentity ? -1 : firstSequence,
  );
  view.setInt32(at + batchAt.count, records.length);
  const checked = bytes.subarray(at + batchAt.attributes, length);
  view.setUint32(at + batchAt.checksum, crc32c(checked));
}
