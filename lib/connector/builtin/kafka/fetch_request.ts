/**
 * The request Fetch, which sees only finished transactions. It leaves the messages as the broker stores them.
 *
 * Version 13 names a topic by its id. Version 12 has names, and version 11 also has lengths of a fixed
 * size, no tagged fields, and no check of the position's epoch. Version 6, of Azure Event Hubs, also has
 * no session, no epoch of the leader, and no rack.
 */
import { takeBytes } from "../../../base/byte_pool.ts";
import { viewOf } from "../../../data/byte_writer.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import { kafkaPartitionFetchBytes } from "./limits.ts";
import { batchAt, batchEnd, batchVersion, int64At } from "./message_format.ts";
import {
  isBrokerId,
  type Position,
  positionAfter,
  type TopicName,
} from "./position.ts";
import { metadata, notAReplica, readCommitted } from "./requests.ts";
import { hasId, topicsIn } from "./topic_client.ts";
import { ProtocolError } from "./wire/errors.ts";
import {
  type FieldReader,
  type FieldWriter,
  versionsOf,
} from "./wire/fields.ts";

export interface FetchRequest {
  /** The broker holds the request for this time, if no partition has messages. */
  readonly waitMs: number;
  /** It also holds the request while the messages have fewer bytes. @default 1 */
  readonly bytesMin?: number;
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
  const out = writeRequest(connection.begin(api), request, sent);
  const { answers } = await connection.send(out, readAnswers);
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
  const topics = topicsIn(await metadata(connection, [...names]));
  return (from) =>
    !doubted.has(from) || hasId(topics.get(from.topic.name), from.topic.id)
      ? answerFor(from)
      : { kind: "failed", error: new ProtocolError("UNKNOWN_TOPIC_ID") };
}

export const fetchVersions = versionsOf("Fetch", 1, [13, 12, 11, 6], 12);
const versionsWithNames = {
  ...fetchVersions,
  apis: fetchVersions.apis.slice(1),
};
const offsetOutOfRange = 1;

function writeRequest(
  out: FieldWriter,
  { waitMs, bytesMin = 1, bytesMax }: FetchRequest,
  topics: ByTopic<FetchFrom>,
): FieldWriter {
  const { version } = out.api;
  out.int32(notAReplica).int32(waitMs).int32(bytesMin).int32(bytesMax).int8(
    readCommitted,
  );
  if (version >= 11) out.int32(0).int32(-1); // No session.
  out.size(topics.size);
  topics.forEach((partitions, topic) => {
    if (version >= 13) out.uuid(topic);
    else out.text(topic);
    out.size(partitions.size);
    partitions.forEach(({ partition, leaderEpoch, position }) => {
      out.int32(partition);
      if (version >= 11) out.int32(leaderEpoch);
      out.int64(position.offset);
      if (version >= 12) out.int32(position.epoch);
      out.int64(notAReplica).int32(kafkaPartitionFetchBytes).tags();
    });
    out.tags();
  });
  if (version >= 11) out.size(0).text(""); // No forgotten topics, and no rack.
  return out.tags();
}

function readAnswers(input: FieldReader): FetchAnswer {
  const { version } = input.api, throttleTimeMs = input.int32();
  if (version >= 11) {
    const errorCode = input.int16();
    if (errorCode !== 0) throw new ProtocolError(errorCode);
    input.skip(4); // The session.
  }
  const answers: ByTopic<Fetched> = new Map();
  for (let topics = input.size(); topics > 0; topics--) {
    const name = version >= 13 ? input.uuid() : input.text();
    const partitions = answers.get(name) ?? new Map<number, Fetched>();
    answers.set(name, partitions);
    for (let left = input.size(); left > 0; left--) {
      partitions.set(input.int32(), readPartition(input));
    }
    input.tags();
  }
  // For version 6, the broker has delayed its answer itself.
  return { answers, throttleTimeMs: version >= 11 ? throttleTimeMs : 0 };
}

function readPartition(input: FieldReader): Fetched {
  const { view } = input, errorCode = input.int16();
  const highWatermark = input.int64(), lastStable = input.int64();
  // A broker without transactions can leave the second one unset.
  const endOffset = lastStable < 0 ? highWatermark : lastStable;
  input.skip(8); // The start of the log.
  const aborted: AbortedTransaction[] = [];
  for (let left = input.size(); left > 0; left--) {
    aborted.push({ producerId: input.bigint(), firstOffset: input.int64() });
    input.tags();
  }
  if (input.api.version >= 11) input.skip(4); // The preferred replica.
  const size = input.size(), bytes = size > 0 && input.take(size);
  const divergingAt = input.tags();
  if (errorCode === offsetOutOfRange) return { kind: "missing" };
  if (errorCode !== 0) {
    return { kind: "failed", error: new ProtocolError(errorCode) };
  }
  if (divergingAt !== undefined) {
    const epoch = view.getInt32(divergingAt);
    const offset = int64At(view, divergingAt + 4);
    if (offset >= 0) return { kind: "missing", shared: { epoch, offset } };
  }
  return bytes
    ? wholeBatches(bytes, endOffset, aborted)
    : { kind: "nothing", endOffset };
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
  // With a copy, a partition that waits does not keep the whole answer in memory.
  const copy = takeBytes(bytes.length);
  copy.set(bytes);
  return { kind: "messages", bytes: copy, length, next, endOffset, aborted };
}
