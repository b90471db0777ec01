/**
 * The request Produce, which waits for all in-sync replicas. The library's own request
 * makes a buffer for each field of each message. This request writes all batches into one buffer.
 * Before version 9, lengths have a fixed size, and there are no tagged fields.
 */
import {
  compressionsAlgorithms,
  createAPI,
  ProduceAcks,
  produceV7,
  produceV8,
  produceV9,
  Writer,
} from "@platformatic/kafka";
import { varintSize } from "../../../../proto/field_reader.ts";
import { crc32c } from "../../../base/crc32c.ts";
import type { ByteWriter } from "../../../data/byte_writer.ts";
import { bufferOf } from "../../connection/node_buffer.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import { withErrorCodes } from "./broker_errors.ts";
import type { SinkOptions } from "./definition.ts";
import { kafkaRequestTimeoutMs } from "./limits.ts";
import { batchAt, batchVersion, setInt64 } from "./message_format.ts";
import type { OutgoingMessages } from "./outgoing_messages.ts";

export interface ProduceRequest {
  readonly options: Pick<SinkOptions, "compression">;
  readonly identity: Identity;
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

/** The messages that become one batch of a partition. */
export interface Chunk {
  readonly topic: string;
  readonly partition: number;
  readonly firstSequence: number;
  readonly records: readonly number[];
}

export type ChunkAnswer = produceV9.ProduceResponsePartition & {
  readonly topic: string;
};

/** Writes the request to the empty `out`, and resolves with the answer for each chunk. */
export async function produce(
  connection: BrokerConnection,
  request: ProduceRequest,
  out: ByteWriter,
): Promise<readonly ChunkAnswer[]> {
  const api = connection.choose(produceVersions), isCompact = api.version >= 9;
  const writeLength = (size: number, length: number): void =>
    isCompact ? void out.varint(length + 1) : writeInteger(out, size, length);
  const topics = Map.groupBy(request.chunks, ({ topic }) => topic);
  writeLength(2, -1); // No transaction.
  writeInteger(out, 2, ProduceAcks.ALL);
  writeInteger(out, 4, kafkaRequestTimeoutMs);
  writeLength(4, topics.size);
  for (const [topic, chunks] of topics) {
    writeLength(2, topic.length);
    out.text(topic);
    writeLength(4, chunks.length);
    for (const chunk of chunks) {
      writeInteger(out, 4, chunk.partition);
      writeLength(4, -1);
      const start = out.length;
      out.reserve(batchAt.messages);
      const body = out.length += batchAt.messages;
      const latestMs = writeMessages(out, request.messages, chunk.records);
      const { compression } = request.options;
      if (compression !== "none") await compress(out, body, compression);
      writeHead(out, start, request, chunk, latestMs);
      // A zero means no tagged fields. It also adds the one to a compact length.
      if (isCompact) out.byte(0).close(start);
      else out.view.setInt32(start - 4, out.length - start);
    }
    if (isCompact) out.byte(0);
  }
  if (isCompact) out.byte(0);
  const { responses } = await withErrorCodes(connection.send(api, out.written));
  return responses.flatMap(({ name: topic, partitionResponses }) =>
    partitionResponses.map((answer) => ({ ...answer, topic }))
  );
}

export const produceVersions = {
  name: "Produce",
  apis: [produceV9, produceV8, produceV7].map((
    { api: { key, version }, parseResponse },
  ) =>
    createAPI<[Uint8Array], produceV9.ProduceResponse>(
      key,
      version,
      (bytes) => Writer.create().append(bufferOf(bytes)),
      parseResponse,
      version >= 9,
      version >= 9,
    )
  ),
};

/** Replaces the bytes from `start` on. */
async function compress(
  out: ByteWriter,
  start: number,
  compression: SinkOptions["compression"],
): Promise<void> {
  const codec = compressionsAlgorithms[compression];
  const pack = "compress" in codec ? codec.compress : codec.compressSync;
  const packed = await pack(bufferOf(out.written.subarray(start)));
  out.length = start;
  out.raw(packed);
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
  { options, identity, messages }: ProduceRequest,
  { firstSequence, records }: Chunk,
  latestMs: number,
): void {
  const { bitmask } = compressionsAlgorithms[options.compression];
  setInt64(view, at + batchAt.firstOffset, 0);
  view.setInt32(at + batchAt.length, length - at - batchAt.leaderEpoch);
  view.setInt32(at + batchAt.leaderEpoch, 0);
  view.setInt8(at + batchAt.version, batchVersion);
  view.setInt16(at + batchAt.attributes, bitmask);
  view.setInt32(at + batchAt.lastOffsetDelta, records.length - 1);
  setInt64(view, at + batchAt.firstTime, messages.timesMs[records[0]!]!);
  setInt64(view, at + batchAt.latestTime, latestMs);
  view.setBigInt64(at + batchAt.producerId, identity.producerId);
  view.setInt16(at + batchAt.producerEpoch, identity.producerEpoch);
  view.setInt32(at + batchAt.firstSequence, firstSequence);
  view.setInt32(at + batchAt.count, records.length);
  const checked = bytes.subarray(at + batchAt.attributes, length);
  view.setUint32(at + batchAt.checksum, crc32c(checked));
}

function writeInteger(out: ByteWriter, size: number, value: number): void {
  for (let left = size - 1; left >= 0; left--) out.byte(value >> 8 * left);
}
