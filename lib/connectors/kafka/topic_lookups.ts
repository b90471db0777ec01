/** Looks up topics, leaders and offsets for the reads of a source, in shared requests. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { SourceOptions } from "./definition.ts";
import { type Fetched, fetchStored } from "./fetch_request.ts";
import { kafkaPatternTopicsMax } from "./limits.ts";
import type { Position } from "./position.ts";
import { listOffsets, offsetTime } from "./requests.ts";
import {
  byPartition,
  byTopic,
  type OffsetQuestion,
  sharedRequest,
  type TopicPartition,
} from "./shared_request.ts";
import {
  existing,
  leaderOf,
  type Topic,
  TopicClient,
  topicIn,
  type Topics,
} from "./topic_client.ts";
import { readsTopic } from "./topic_names.ts";
import { ProtocolError } from "./wire/errors.ts";

/** Least time between two listings of all topics, for each partition of the cluster. */
const kafkaListingMsPerPartition = 1;

type Offsets = (
  partition: TopicPartition,
) => { readonly errorCode: number; readonly offset: bigint } | undefined;

export class TopicLookups {
  readonly #options: SourceOptions;
  readonly #client: TopicClient;
  readonly #closing = new AbortController();
  /** By broker and time. */
  readonly #offsets = new Map<
    string,
    (asked: OffsetQuestion) => Promise<Offsets>
  >();
  /** The open questions, by the id of an earlier topic. */
  readonly #earlier = new Map<string, () => Promise<boolean>>();
  readonly #describe = sharedRequest<readonly string[], Topics>(
    this.#closing.signal,
    (names) => this.#client.topics([...new Set(names.flat())]),
  );
  readonly #list = sharedRequest<void, Topics>(
    this.#closing.signal,
    async () => this.#noteMatches(await this.#client.topics(null)),
  );
  #matches = { names: [] as readonly string[], expiresMs: -Infinity };

  constructor(options: SourceOptions) {
    this.#options = options;
    this.#client = new TopicClient(options);
  }

  /** Undefined if the topic does not exist. */
  async find(name: string): Promise<Topic | undefined> {
    return topicIn(await this.#describe([name]), name, this.#options);
  }

  /** The topics that the source reads. Throws if the topic of the option `topic` does not exist. */
  async all(): Promise<readonly Topic[]> {
    const options = this.#options;
    if (!options.topics) {
      return [existing(options, await this.find(options.topic))];
    }
    const isKnown = systemClock.monotonicMs() < this.#matches.expiresMs;
    const topics =
      await (isKnown ? this.#describe(this.#matches.names) : this.#list());
    return this.#matches.names.flatMap((name) =>
      topicIn(topics, name, options) ?? []
    );
  }

  /** True if a topic of any name has this id. */
  hasTopicId(id: string): Promise<boolean> {
    const ask = this.#earlier.get(id) ?? sharedRequest<void, boolean>(
      this.#closing.signal,
      () => this.#client.hasTopicId(id),
    );
    this.#earlier.set(id, ask);
    return ask().finally(() => this.#earlier.delete(id));
  }

  /** Throws if the leader that `topic` names for the partition has been replaced. */
  async requireLeader(
    { name, id, leaders }: Topic,
    partition: number,
  ): Promise<void> {
    const isReplaced = await this.#client.preferNewer(
      [name],
      (other) =>
        other.id === id &&
        (other.leaders[partition]?.epoch ?? -1) > leaders[partition]!.epoch,
    );
    if (isReplaced) throw new ProtocolError("FENCED_LEADER_EPOCH");
  }

  /** The position of the oldest message, or of the first one at or after a time. */
  async firstPosition(
    topic: Topic,
    partition: number,
    sinceMs = 0,
  ): Promise<Position> {
    const at = (time: bigint) => this.#positionAt(topic, partition, time);
    if (sinceMs <= 0) return await at(offsetTime.earliest);
    // In this order, a message that arrives between the two requests is not missed.
    const end = await at(offsetTime.latest);
    const found = await at(BigInt(Math.ceil(sinceMs)));
    return found.offset < 0 ? end : found;
  }

  /** The position after the last message that no open transaction precedes. */
  endPosition(topic: Topic, partition: number): Promise<Position> {
    return this.#positionAt(topic, partition, offsetTime.latest);
  }

  /** Fetches the batch that has this position, and more up to `bytesMax`. */
  batchAt(
    topic: Topic,
    partition: number,
    position: Position,
    bytesMax = 1,
  ): Promise<Fetched> {
    const { address, epoch } = leaderOf(topic, partition);
    const asked = { topic, partition, leaderEpoch: epoch, position };
    return fetchStored(this.#client, address, asked, bytesMax);
  }

  close(): void {
    this.#closing.abort();
    this.#client.close();
  }

  #noteMatches(all: Topics): Topics {
    const names = matchesIn(all, this.#options);
    let partitions = 0;
    for (const topic of all.values()) {
      if (!(topic instanceof Error)) partitions += topic.leaders.length;
    }
    const expiresMs = systemClock.monotonicMs() +
      partitions * kafkaListingMsPerPartition;
    this.#matches = { names, expiresMs };
    return all;
  }

  async #positionAt(
    topic: Topic,
    partitionIndex: number,
    timestamp: bigint,
  ): Promise<Position> {
    const { address, epoch } = leaderOf(topic, partitionIndex);
    const key = `${address} ${timestamp}`;
    const ask = this.#offsets.get(key) ?? sharedRequest(
      this.#closing.signal,
      (asked) => this.#listOffsets(address, asked),
    );
    this.#offsets.set(key, ask);
    const { name } = topic;
    const asked = {
      name,
      partitionIndex,
      currentLeaderEpoch: epoch,
      timestamp,
    };
    const { errorCode, offset } = (await ask(asked))(asked)!;
    if (errorCode !== 0) throw new ProtocolError(errorCode);
    return { epoch: -1, offset: Number(offset) };
  }

  async #listOffsets(
    address: string,
    asked: readonly OffsetQuestion[],
  ): Promise<Offsets> {
    const { topics } = await listOffsets(
      await this.#client.connectionTo(address),
      { topics: byTopic(asked) },
    );
    return byPartition(topics);
  }
}

/** The number of partitions of a source with these topics. */
export function partitionsOf(topics: readonly Topic[]): number {
  return Math.max(1, ...topics.map(({ leaders }) => leaders.length));
}

/** The names that the option `topics` matches. Throws FailedPrecondition if they are too many. */
export function matchesIn(all: Topics, options: SourceOptions): string[] {
  const names = [...all].filter(([name, topic]) =>
    readsTopic(options, name) && (topic instanceof Error || !topic.isInternal)
  ).map(([name]) => name).sort();
  if (names.length <= kafkaPatternTopicsMax) return names;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `"topics" must match at most ${kafkaPatternTopicsMax} topics, found ${names.length}: divide them between several sources`,
  );
}
