/**
 * The request Fetch, which sees only finished transactions. The library's own request makes objects of
 * all messages. This request leaves them as the broker stores them.
 *
 * Version 13 names a topic by its id. Version 12 has names, and version 11 also has lengths of a fixed
 * size, no tagged fields, and no check of the position's epoch. Version 6, of Azure Event Hubs, also has
 * no session, no epoch of the leader, and no rack.
 */
import {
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
import { bufferOf } from "../../connection/node_buffer.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import { kafkaPartitionFetchBytes } from "./limits.ts";
import { batchAt, batchEnd, batchVersion, setInt64 } from "./message_format.ts";
import {
  isBrokerId,
  type Position,
  positionAfter,
  type TopicName,
} from "./position.ts";
import { metadata } from "./requests.ts";
import { hasId, topicsIn } from "./topic_client.ts";

export interface FetchRequest {
  /** The broker holds the request for this time, if no partition has messages. */
  readonly waitMs: number;
  readonly bytesMax: number;
  /** The broker fills its answer in this order, but with the partitions of a topic together. */
  readonly partitions: readonly FetchFrom[];
}

export interface FetchFrom {
  readonly topic: TopicName;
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

/** By the id or the name of the topic, and by partition. */
type ByTopic<T> = Map<string, Map<number, T>>;

interface FetchAnswer {
  readonly answers: ByTopic<Fetched>;
  readonly throttleTimeMs: number;
}

/**
 * Resolves with the function that finds each answer. If a quota is used up, there is no answer, and the
 * next request waits. Of two reads of a partition, only the first one gets an answer.
 */
export async function fetchPartitions(
  connection: BrokerConnection,
  request: FetchRequest,
): Promise<(from: FetchFrom) => Fetched | undefined> {
  const { partitions } = request;
  const hasIds = partitions.every(({ topic }) => isBrokerId(topic.id));
  const api = connection.choose(hasIds ? fetchVersions : versionsWithNames);
  const by = api.version >= 13 ? "id" : "name";
  const sent: ByTopic<FetchFrom> = new Map();
  for (const from of partitions) {
    const topic = sent.get(from.topic[by]) ?? new Map<number, FetchFrom>();
    if (topic.size === 0) sent.set(from.topic[by], topic);
    if (!topic.has(from.partition)) topic.set(from.partition, from);
  }
  const { answers } = await connection.send(api, request, sent);
  const answerFor = (from: FetchFrom): Fetched | undefined =>
    sent.get(from.topic[by])?.get(from.partition) === from
      ? answers.get(from.topic[by])?.get(from.partition)
      : undefined;
  return by === "id"
    ? answerFor
    : await ofSameTopics(connection, partitions, answerFor);
}

/** A new topic with the old name would answer at the old position. So the broker must confirm the ids. */
async function ofSameTopics(
  connection: BrokerConnection,
  partitions: readonly FetchFrom[],
  answerFor: (from: FetchFrom) => Fetched | undefined,
): Promise<typeof answerFor> {
  const doubted = new Set(partitions.filter((from) => {
    const kind = answerFor(from)?.kind;
    return isBrokerId(from.topic.id) &&
      (kind === "messages" || kind === "missing");
  }));
  if (doubted.size === 0) return answerFor;
  const names = new Set(doubted.values().map(({ topic }) => topic.name));
  const topics = topicsIn(await metadata(connection, [...names], false, false));
  return (from) =>
    !doubted.has(from) || hasId(topics.get(from.topic.name), from.topic.id)
      ? answerFor(from)
      : { kind: "failed", error: new ProtocolError("UNKNOWN_TOPIC_ID") };
}

export const fetchVersions = {
  name: "Fetch",
  apis: [13, 12, 11, 6].map(apiOf),
};
const versionsWithNames = {
  ...fetchVersions,
  apis: fetchVersions.apis.slice(1),
};

const notAReplica = -1;
const offsetOutOfRange = 1;
const divergingEpochTag = 0;

function apiOf(version: number) {
  return createAPI<[FetchRequest, ByTopic<FetchFrom>], FetchAnswer>(
    fetchV13.api.key,
    version,
    (request, topics) => writeRequest(version, request, topics),
    (_id, _key, _version, reader) => readAnswers(version, reader),
    version >= 12,
    version >= 12,
  );
}

function writeRequest(
  version: number,
  { waitMs, bytesMax }: FetchRequest,
  topics: ByTopic<FetchFrom>,
): Writer {
  const isCompact = version >= 12;
  const writeTopic = (
    writer: Writer,
    [topic, partitions]: [string, Map<number, FetchFrom>],
  ): void => {
    if (version >= 13) writer.appendUUID(topic);
    else writer.appendString(topic, isCompact);
    // A compact length is written as one more than it is.
    if (isCompact) writer.appendUnsignedVarInt(partitions.size + 1);
    else writer.appendInt32(partitions.size);
    writer.append(bufferOf(entriesOf(partitions, version)));
  };
  const writer = Writer.create().appendInt32(notAReplica)
    .appendInt32(waitMs).appendInt32(1).appendInt32(bytesMax)
    .appendInt8(FetchIsolationLevels.READ_COMMITTED);
  if (version < 11) {
    return writer.appendArray([...topics], writeTopic, false, false);
  }
  writer.appendInt32(0).appendInt32(-1) // No session.
    .appendArray([...topics], writeTopic, isCompact, isCompact)
    .appendArray([], () => {}, isCompact) // No forgotten topics.
    .appendString("", isCompact); // No rack.
  return isCompact ? writer.appendTaggedFields() : writer;
}

function entriesOf(
  partitions: ReadonlyMap<number, FetchFrom>,
  version: number,
): Uint8Array {
  const isCompact = version >= 12, hasEpoch = version >= 11;
  const entries = new Uint8Array(
    partitions.size * (isCompact ? 33 : hasEpoch ? 28 : 24),
  );
  const view = viewOf(entries);
  let at = 0;
  for (const { partition, leaderEpoch, position } of partitions.values()) {
    view.setInt32(at, partition);
    if (hasEpoch) view.setInt32(at += 4, leaderEpoch);
    setInt64(view, at + 4, position.offset);
    if (isCompact) view.setInt32(at + 12, position.epoch);
    at += isCompact ? 16 : 12;
    setInt64(view, at, notAReplica);
    view.setInt32(at + 8, kafkaPartitionFetchBytes);
    at += isCompact ? 13 : 12;
  }
  return entries;
}

function readAnswers(version: number, reader: Reader): FetchAnswer {
  const isCompact = version >= 12;
  const throttleTimeMs = reader.readInt32();
  if (version >= 11) {
    const errorCode = reader.readInt16();
    if (errorCode !== 0) throw new ProtocolError(errorCode);
    reader.skip(4); // The session.
  }
  const topics: ByTopic<Fetched> = new Map();
  const readTopic = (): void => {
    const name = version >= 13
      ? reader.readUUID()
      : reader.readString(isCompact);
    const answers = topics.get(name) ?? new Map<number, Fetched>();
    topics.set(name, answers);
    for (let left = readLength(reader, isCompact); left > 0; left--) {
      answers.set(reader.readInt32(), readPartition(reader, version));
    }
  };
  reader.readArray(readTopic, isCompact, isCompact);
  // For version 6, the broker has delayed its answer itself.
  return {
    answers: topics,
    throttleTimeMs: version >= 11 ? throttleTimeMs : 0,
  };
}

function readLength(reader: Reader, isCompact: boolean): number {
  return isCompact ? reader.readUnsignedVarInt() - 1 : reader.readInt32();
}

function readPartition(reader: Reader, version: number): Fetched {
  const isCompact = version >= 12, errorCode = reader.readInt16();
  const highWatermark = reader.readInt64(), lastStable = reader.readInt64();
  // A broker without transactions can leave the second one unset.
  const endOffset = Number(lastStable < 0n ? highWatermark : lastStable);
  reader.skip(8); // The start of the log.
  const aborted = reader.readNullableArray(readAborted, isCompact, isCompact) ??
    [];
  if (version >= 11) reader.skip(4); // The preferred replica.
  const bytes = readBytes(reader, readLength(reader, isCompact));
  const shared = isCompact ? readDivergingEpoch(reader) : undefined;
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
function readBytes(reader: Reader, size: number): Uint8Array | undefined {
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
