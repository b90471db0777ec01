/**
 * The request Fetch, version 13, which sees only finished transactions. The library's own request
 * makes objects of all messages. This request leaves them as the broker stores them.
 */
import {
  type Connection,
  createAPI,
  FetchIsolationLevels,
  fetchV13,
  ProtocolError,
  type Reader,
  Writer,
} from "@platformatic/kafka";
import { takeBytes } from "../../../base/byte_pool.ts";
import { viewOf } from "../../../data/byte_writer.ts";
import { releaseBytes } from "../../../net/runtime/release_bytes.ts";
import { kafkaPartitionFetchBytes } from "../../limits.ts";
import { bufferOf } from "../../parts/node_buffer.ts";
import { batchAt, batchEnd, batchVersion, setInt64 } from "./message_format.ts";
import { type Position, positionAfter } from "./position.ts";

export interface FetchRequest {
  readonly topicId: string;
  /** The broker holds the request for this time, if no partition has messages. */
  readonly waitMs: number;
  readonly bytesMax: number;
  /** The broker fills its answer in this order. */
  readonly partitions: readonly FetchFrom[];
}

export interface FetchFrom {
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly position: Position;
}

/** The answer for one partition. */
export type Fetched =
  | FetchedMessages
  /** If `endOffset` is after the position, the answer had no room for the messages. */
  | { readonly kind: "nothing"; readonly endOffset: number }
  /** The log does not have the position. `shared` is the end of the last epoch that it has. */
  | { readonly kind: "missing"; readonly shared?: Position }
  | { readonly kind: "failed"; readonly error: unknown };

export interface FetchedMessages {
  readonly kind: "messages";
  /** From `takeBytes`. The first `length` bytes are whole batches. */
  readonly bytes: Uint8Array;
  readonly length: number;
  /** The position after these batches. */
  readonly next: Position;
  /** The end of the partition, or the start of its first open transaction. */
  readonly endOffset: number;
  readonly aborted: readonly AbortedTransaction[];
}

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: number;
}

type Answers = ReadonlyMap<number, Fetched>;

/** If a quota is used up, the answer has no partitions and the broker delays the next one. */
export function fetchPartitions(
  connection: Connection,
  request: FetchRequest,
): Promise<Answers> {
  return api.async(connection, request);
}

const api = createAPI<[FetchRequest], Answers>(
  fetchV13.api.key,
  fetchV13.api.version,
  writeRequest,
  (_id, _key, _version, reader) => readAnswers(reader),
);

const notAReplica = -1;
const entryBytes = 33;
const offsetOutOfRange = 1;
const divergingEpochTag = 0;

function writeRequest(
  { topicId, waitMs, bytesMax, partitions }: FetchRequest,
): Writer {
  const entries = new Uint8Array(partitions.length * entryBytes);
  const view = viewOf(entries);
  partitions.forEach(({ partition, leaderEpoch, position }, i) => {
    const at = i * entryBytes;
    view.setInt32(at, partition);
    view.setInt32(at + 4, leaderEpoch);
    setInt64(view, at + 8, position.offset);
    view.setInt32(at + 16, position.epoch);
    setInt64(view, at + 20, notAReplica);
    view.setInt32(at + 28, kafkaPartitionFetchBytes);
  });
  // The length of a list is written as one more than it is.
  return Writer.create().appendInt32(notAReplica)
    .appendInt32(waitMs).appendInt32(1).appendInt32(bytesMax)
    .appendInt8(FetchIsolationLevels.READ_COMMITTED)
    .appendInt32(0).appendInt32(-1) // No session.
    .appendUnsignedVarInt(2).appendUUID(topicId)
    .appendUnsignedVarInt(partitions.length + 1).append(bufferOf(entries))
    .appendTaggedFields()
    .appendUnsignedVarInt(1).appendString("") // No forgotten topics, and no rack.
    .appendTaggedFields();
}

function readAnswers(reader: Reader): Answers {
  const errorCode = reader.skip(4).readInt16(); // After the time of throttling.
  if (errorCode !== 0) throw new ProtocolError(errorCode);
  const answers = new Map<number, Fetched>();
  reader.skip(4); // The session.
  reader.readArray(() => {
    reader.skip(16); // The topic.
    for (let left = reader.readUnsignedVarInt() - 1; left > 0; left--) {
      answers.set(reader.readInt32(), readPartition(reader));
    }
  });
  return answers;
}

function readPartition(reader: Reader): Fetched {
  const errorCode = reader.readInt16();
  reader.skip(8); // The high watermark.
  const endOffset = Number(reader.readInt64());
  reader.skip(8); // The start of the log.
  const aborted = reader.readNullableArray(readAborted) ?? [];
  reader.skip(4); // The preferred replica.
  const bytes = readBytes(reader);
  const shared = readDivergingEpoch(reader);
  if (errorCode === offsetOutOfRange) return { kind: "missing" };
  if (errorCode !== 0) {
    return { kind: "failed", error: new ProtocolError(errorCode) };
  }
  if (shared && shared.offset >= 0) return { kind: "missing", shared };
  return bytes
    ? wholeBatches(bytes, endOffset, aborted)
    : { kind: "nothing", endOffset };
}

function readAborted(reader: Reader): AbortedTransaction {
  const producerId = reader.readInt64();
  return { producerId, firstOffset: Number(reader.readInt64()) };
}

/** Copies the bytes, so that a partition that waits does not keep the whole answer in memory. */
function readBytes(reader: Reader): Uint8Array | undefined {
  const size = reader.readUnsignedVarInt() - 1;
  if (size <= 0) return undefined;
  const { buffer, position } = reader;
  const { buffers } = buffer.subarray(position, position + size);
  const bytes = takeBytes(size);
  let at = 0;
  for (const chunk of buffers) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  // The library still needs the lengths of the chunks now. It keeps only the last one for later.
  queueMicrotask(() => buffers.slice(1, -1).forEach(releaseBytes));
  reader.skip(size);
  return bytes;
}

function readDivergingEpoch(reader: Reader): Position | undefined {
  let found: Position | undefined;
  for (let left = reader.readUnsignedVarInt(); left > 0; left--) {
    const tag = reader.readUnsignedVarInt();
    const end = reader.readUnsignedVarInt() + reader.position;
    if (tag === divergingEpochTag) {
      found = { epoch: reader.readInt32(), offset: Number(reader.readInt64()) };
    }
    reader.position = end;
  }
  return found;
}

/** The broker cuts the last batch at the limit of the request. */
function wholeBatches(
  bytes: Uint8Array,
  endOffset: number,
  aborted: readonly AbortedTransaction[],
): Fetched {
  const view = viewOf(bytes);
  let last = 0, length = 0;
  while (length + batchAt.version < bytes.length) {
    const end = batchEnd(view, length);
    if (end > bytes.length) break;
    const version = bytes[length + batchAt.version];
    if (version !== batchVersion || end < length + batchAt.messages) {
      if (length > 0) break;
      const error = new Error(
        `a batch must have message format ${batchVersion}, found ${end} bytes of format ${version}`,
      );
      return { kind: "failed", error };
    }
    last = length;
    length = end;
  }
  if (length === 0) return { kind: "nothing", endOffset };
  const next = positionAfter(view, last);
  return { kind: "messages", bytes, length, next, endOffset, aborted };
}
