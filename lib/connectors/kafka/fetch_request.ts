/**
 * The request Fetch, which sees only finished transactions. It leaves the messages as the broker stores them.
 *
 * Version 13 names a topic by its id. Version 12 has names, and version 11 also has lengths of a fixed
 * size, no tagged fields, and no check of the position's epoch. Version 6, of Azure Event Hubs, also has
 * no session, no epoch of the leader, and no rack.
 */
import { takeBytes } from "../../base/byte_pool.ts";
import { viewOf } from "../../core/records/byte_writer.ts";
import { checkBatches, type Damage } from "./batch_check.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import {
  kafkaBacklogPollMs,
  kafkaEmptyFetchesMax,
  kafkaPartitionFetchBytes,
} from "./limits.ts";
import { batchVersion, int64At, unreadableWayOut } from "./message_format.ts";
import {
  isBrokerId,
  type Position,
  positionAfter,
  type TopicName,
} from "./position.ts";
import { metadata, notAReplica, readCommitted } from "./requests.ts";
import { hasId, type TopicClient, topicsIn } from "./topic_client.ts";
import { codeOf, ProtocolError } from "./wire/errors.ts";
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
  /**
   * `endOffset` can be after the position, if other partitions have filled the answer. With `isWithheld`
   * they have not, and the broker could not read the messages in time.
   */
  | {
    readonly kind: "nothing";
    readonly endOffset: number;
    readonly isWithheld: boolean;
  }
  | Damage
  /** The log does not have the position. `shared` is the end of the last epoch that it has. */
  | { readonly kind: "missing"; readonly shared?: Position }
  | { readonly kind: "failed"; readonly error: unknown };

export interface FetchedMessages {
  readonly kind: "messages";
  /** From `takeBytes`. The first `length` bytes are whole and intact batches. */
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
  const { answers } = await connection.send(
    out,
    (input) => readAnswers(input, sent),
    request.waitMs,
  );
  const answerFor = (from: FetchFrom): Fetched | undefined =>
    sent.get(from.topic[by])?.get(from.partition) === from
      ? answers.get(from.topic[by])?.get(from.partition)
      : undefined;
  return by === "id"
    ? answerFor
    : await ofSameTopics(connection, partitions, answerFor);
}

/** Fetches one partition, and waits only for messages that it has already. */
export async function fetchStored(
  client: TopicClient,
  address: string,
  from: FetchFrom,
  bytesMax: number,
): Promise<Exclude<Fetched, { kind: "failed" }>> {
  for (let empty = 0; empty < kafkaEmptyFetchesMax;) {
    const answerFor = await fetchPartitions(
      await client.connectionTo(address),
      { waitMs: empty && kafkaBacklogPollMs, bytesMax, partitions: [from] },
    );
    // A broker that throttles answers without partitions, and delays the next request.
    const answer = answerFor(from);
    if (answer?.kind === "failed") throw answer.error;
    if (answer?.kind === "nothing" && answer.isWithheld) empty++;
    else if (answer) return answer;
  }
  throw withheld(from);
}

export function withheld({ partition, position }: FetchFrom): Error {
  return new Error(
    `partition ${partition} has messages from offset ${position.offset} on, but its leader sends none. ` +
      `With tiered storage, check the store and "remote.fetch.max.wait.ms". If the log is damaged: ${unreadableWayOut}`,
  );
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
      (kind === "messages" || kind === "missing" || kind === "damaged");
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

function readAnswers(
  input: FieldReader,
  sent: ByTopic<FetchFrom>,
): FetchAnswer {
  const { version } = input.api, throttleTimeMs = input.int32();
  if (version >= 11) {
    const errorCode = input.int16();
    if (errorCode !== 0) throw new ProtocolError(errorCode);
    input.skip(4); // The session.
  }
  const answers: ByTopic<Fetched> = new Map();
  // The first partition that has messages gets a whole batch, whatever its size.
  let hasRoom = true;
  for (let topics = input.size(); topics > 0; topics--) {
    const name = version >= 13 ? input.uuid() : input.text();
    const partitions = answers.get(name) ?? new Map<number, Fetched>();
    answers.set(name, partitions);
    for (let left = input.size(); left > 0; left--) {
      const partition = input.int32();
      const from = sent.get(name)?.get(partition)?.position.offset ?? Infinity;
      const answer = readPartition(input, from, hasRoom);
      hasRoom &&= answer.kind !== "messages" && answer.kind !== "damaged";
      partitions.set(partition, answer);
    }
    input.tags();
  }
  // For version 6, the broker has delayed its answer itself.
  return { answers, throttleTimeMs: version >= 11 ? throttleTimeMs : 0 };
}

function readPartition(
  input: FieldReader,
  fromOffset: number,
  hasRoom: boolean,
): Fetched {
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
    const words = errorCode === codeOf("CORRUPT_MESSAGE")
      ? `The broker finds its log damaged at offset ${fromOffset}. ${unreadableWayOut}`
      : "";
    return { kind: "failed", error: new ProtocolError(errorCode, words) };
  }
  if (divergingAt !== undefined) {
    const epoch = view.getInt32(divergingAt);
    const offset = int64At(view, divergingAt + 4);
    if (offset >= 0) return { kind: "missing", shared: { epoch, offset } };
  }
  const found = bytes && checkBatches(viewOf(bytes), fromOffset, endOffset);
  if (!found || found.kind === "cut") {
    const isWithheld = hasRoom && fromOffset < endOffset;
    return { kind: "nothing", endOffset, isWithheld };
  }
  if (found.kind === "damaged") return found;
  if (found.kind === "old") {
    const error = new Error(
      `the batch at offset ${fromOffset} must have message format ${batchVersion}, found format ${found.version}. ${unreadableWayOut}`,
    );
    return { kind: "failed", error };
  }
  const { start, last, end } = found, length = end - start;
  const next = positionAfter(viewOf(bytes), last);
  // With a copy, a partition that waits does not keep the whole answer in memory.
  const copy = takeBytes(bytes.length - start);
  copy.set(bytes.subarray(start));
  return { kind: "messages", bytes: copy, length, next, endOffset, aborted };
}
