/**
 * The connections to the brokers of a cluster. The router keeps the offsets and shares the partitions,
 * so the client joins no group.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { digest } from "../shared/contract/digest.ts";
import { BrokerConnection } from "./broker_connection.ts";
import { brokerFault, protocolErrorOf, wordsOf } from "./broker_errors.ts";
import type { TopicOptions } from "./definition.ts";
import { kafkaRequestTimeoutMs, kafkaRetryMs } from "./limits.ts";
import { isBrokerId, type TopicName } from "./position.ts";
import {
  findCoordinator,
  type Metadata,
  metadata,
  metadataById,
} from "./requests.ts";
import { codeOf, ProtocolError, succeeded } from "./wire/errors.ts";
import { noTopicId } from "./wire/fields.ts";

/** Time for which a request is repeated while the controller or a coordinator is not ready. Then the stage waits. */
const kafkaPatienceMs = 5_000;

export interface Topic extends TopicName {
  /** Made of the name and the cluster. It is also the `id` if the broker gives topics no ids. */
  readonly nameId: string;
  /** One for each partition. Undefined while the partition has no leader. */
  readonly leaders: readonly (Leader | undefined)[];
  /** The replicas of the partition that has the fewest. */
  readonly replicas: number;
  /** A bit for each operation that the login may do, if the request has asked for them. */
  readonly rights: number;
  /** True for a topic of Kafka itself, such as `__consumer_offsets`. */
  readonly isInternal: boolean;
}

export interface Leader {
  readonly address: string;
  readonly epoch: number;
}

/** Topics by name, or why a topic cannot be described. A topic that does not exist has no entry. */
export type Topics = ReadonlyMap<string, Topic | ProtocolError>;

/** Has one connection to each broker. A broker answers the requests of a connection in order. */
export class TopicClient {
  #options: TopicOptions;
  readonly #connections = new Map<string, BrokerConnection>();
  readonly #connecting = new Map<string, Promise<BrokerConnection>>();
  /** The connections on which a broker has described a topic. */
  readonly #informed = new WeakSet<BrokerConnection>();
  readonly #closing = new AbortController();
  /** The brokers to ask, beginning with the broker that answered last. */
  #brokers: readonly string[];
  /** The brokers that the cluster has listed last. */
  #members: readonly string[] = [];

  constructor(options: TopicOptions) {
    this.#options = options;
    this.#brokers = options.brokers;
  }

  /** Continues for another stage with the same brokers and login, and so with its topic and tokens. */
  serve(options: TopicOptions): void {
    this.#options = options;
  }

  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Asks for the present state of these topics, or with null, of all topics. Never creates a topic. */
  async topics(
    names: readonly string[] | null,
    withRights = false,
  ): Promise<Topics> {
    const answer = await this.askAny((connection) =>
      this.#describe(connection, names, withRights)
    );
    this.#members = answer.brokers.map(addressOf);
    this.#brokers = [
      ...new Set([
        this.#brokers[0]!,
        ...this.#options.brokers,
        ...this.#members,
      ]),
    ];
    return topicsIn(answer);
  }

  async clusterId(): Promise<string> {
    const answer = await this.askAny((each) => this.#describe(each, []));
    return answer.clusterId;
  }

  /** Undefined if the topic does not exist. */
  async find(withRights = false): Promise<Topic | undefined> {
    const options = this.#options, name = options.topic;
    return topicIn(await this.topics([name], withRights), name, options);
  }

  /** As `topics`, for a caller that gives up something if a topic is missing. */
  async confirmedTopics(names: readonly string[]): Promise<Topics> {
    const found = await this.topics(names);
    if (names.every((name) => found.has(name))) return found;
    return topicsIn(
      await this.#askInformed((connection) =>
        this.#describe(connection, names)
      ),
    );
  }

  /** True if a topic of any name has this id. */
  async hasTopicId(topicId: string): Promise<boolean> {
    const answer = await this.#askInformed((connection) => {
      const canAsk = isBrokerId(topicId) && connection.takes(metadataById);
      return this.#describe(connection, canAsk ? [{ topicId }] : null);
    });
    return answer.topics.some(({ errorCode }) =>
      errorCode === codeOf("TOPIC_AUTHORIZATION_FAILED")
    ) || topicsIn(answer).values().some((topic) => hasId(topic, topicId));
  }

  async #describe(
    connection: BrokerConnection,
    topics: Parameters<typeof metadata>[1],
    withRights = false,
  ): Promise<Metadata> {
    const answer = await metadata(connection, topics, withRights);
    if (answer.topics.some(({ errorCode }) => errorCode === 0)) {
      this.#informed.add(connection);
    }
    return answer;
  }

  /** With ZooKeeper, a broker answers for seconds before it learns the topics. Until then all look deleted. */
  #askInformed<T>(
    request: (connection: BrokerConnection) => Promise<T>,
  ): Promise<T> {
    return this.askAny(async (connection) => {
      if (!this.#informed.has(connection)) {
        await this.#describe(connection, null);
      }
      if (this.#informed.has(connection)) return await request(connection);
      throw new Error(
        "the broker lists no topic at all. It is still starting, or the login may see no topic that exists",
      );
    });
  }

  /** Sends a request to one broker after the other, until one answers. */
  async askAny<T>(
    request: (connection: BrokerConnection) => Promise<T>,
  ): Promise<T> {
    let failure: unknown;
    for (const address of this.#brokers) {
      try {
        const response = await request(await this.connectionTo(address));
        this.#brokers = [...new Set([address, ...this.#brokers])];
        return response;
      } catch (error) {
        // An error code says more than a broker that is down.
        failure = error instanceof ProtocolError ? error : failure ?? error;
      }
    }
    throw brokerFault(this.#options, failure);
  }

  /** With ZooKeeper, only this broker creates topics. Other clusters name any broker. */
  async controller(): Promise<BrokerConnection> {
    return await this.connectionTo(
      await this.askAny(async (connection) => {
        const { brokers, controllerId } = await this.#describe(connection, []);
        const broker = brokers.find(({ nodeId }) => nodeId === controllerId);
        if (broker) return addressOf(broker);
        throw new ProtocolError(
          "NOT_CONTROLLER",
          "The cluster has no controller",
        );
      }),
    );
  }

  /** The address of the broker that keeps a group or a transactional id. */
  coordinator(of: "group" | "transaction", key: string): Promise<string> {
    return this.askAny(async (connection) =>
      addressOf(
        succeeded(
          await findCoordinator(connection, of === "group" ? 0 : 1, key),
        ),
      )
    );
  }

  /** Repeats `attempt` for a while if its error code can pass, as when a coordinator starts or moves. */
  async patiently<T>(attempt: () => Promise<T>): Promise<T> {
    const lastTryMs = systemClock.monotonicMs() + kafkaPatienceMs;
    for (;; await pause(kafkaRetryMs, this.closing)) {
      try {
        return await attempt();
      } catch (error) {
        const isLate = systemClock.monotonicMs() > lastTryMs;
        if (isLate || !protocolErrorOf(error)?.canRetry) throw error;
      }
    }
  }

  /**
   * Asks all brokers. A broker without a link to its controller has old metadata, and can still act as
   * a leader. The first broker whose facts are `isNewer` gets the next requests. False if there is none.
   */
  async preferNewer(
    names: readonly string[],
    isNewer: (topic: Topic) => boolean,
  ): Promise<boolean> {
    const best = await Promise.any(this.#members.map(async (address) => {
      const connection = await this.connectionTo(address);
      const topics = topicsIn(await this.#describe(connection, names));
      for (const topic of topics.values()) {
        if (!(topic instanceof Error) && isNewer(topic)) return address;
      }
      throw new Error("the broker knows nothing newer");
    })).catch(() => undefined);
    if (best) this.#brokers = [...new Set([best, ...this.#brokers])];
    return best !== undefined;
  }

  /** The result of `connectionTo`, if it needs no wait. */
  readyConnection(address: string): BrokerConnection | undefined {
    const known = this.#connections.get(address);
    return known?.isOpen && !known.isDue && !this.#connecting.has(address)
      ? known
      : undefined;
  }

  async connectionTo(address: string): Promise<BrokerConnection> {
    if (this.isClosed) throw new Error("the client is closed");
    const connecting = this.#connecting.get(address);
    if (connecting) return await connecting;
    const known = this.#connections.get(address);
    if (known?.isOpen && !known.isDue) return known;
    if (known?.isOpen) {
      // Its open requests still get their answers.
      void this.#retire(known);
    } else known?.close();
    const opening = this.#connect(address)
      .finally(() => this.#connecting.delete(address));
    this.#connecting.set(address, opening);
    return await opening;
  }

  async #retire(connection: BrokerConnection): Promise<void> {
    do await pause(kafkaRequestTimeoutMs, this.closing); while (
      connection.isBusy && !this.isClosed
    );
    connection.close();
  }

  async #connect(address: string): Promise<BrokerConnection> {
    const connection = new BrokerConnection(address);
    this.#connections.set(address, connection);
    try {
      await connection.open(this.#options);
      return connection;
    } catch (error) {
      connection.close();
      if (
        error instanceof ConveyorError ||
        !wordsOf(error).includes("--allow-net")
      ) throw error;
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Connectors may not use the broker ${
          quote(address)
        }, which Kafka advertises: add it to --connector-hosts and --allow-net`,
      );
    }
  }

  /** Open requests fail. */
  close(): void {
    this.#closing.abort();
    for (const connection of this.#connections.values()) connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

export function topicsIn(answer: Metadata): Topics {
  const addresses = new Map(
    answer.brokers.map((broker) => [broker.nodeId, addressOf(broker)]),
  );
  const topics = new Map<string, Topic | ProtocolError>();
  for (const { errorCode, topicId, partitions, ...topic } of answer.topics) {
    if (errorCode === codeOf("UNKNOWN_TOPIC_OR_PARTITION")) continue;
    const { name } = topic;
    const nameId = digest([answer.clusterId, name]);
    const leaders = partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ leaderId, leaderEpoch: epoch }) => {
        const address = addresses.get(leaderId);
        return address === undefined ? undefined : { address, epoch };
      });
    topics.set(
      name,
      errorCode !== 0 ? new ProtocolError(errorCode) : {
        name,
        id: topicId === noTopicId ? nameId : topicId,
        nameId,
        leaders,
        replicas: partitions.reduce(
          (fewest, { replicaNodes }) => Math.min(fewest, replicaNodes.length),
          Infinity,
        ),
        rights: topic.rights,
        isInternal: topic.isInternal,
      },
    );
  }
  return topics;
}

/** Undefined if the topic does not exist. Throws the broker's error for the topic. */
export function topicIn(
  topics: Topics,
  name: string,
  options: TopicOptions,
): Topic | undefined {
  const topic = topics.get(name);
  if (topic instanceof Error) {
    throw brokerFault({ ...options, topic: name }, topic);
  }
  return topic;
}

/** An id that was made of the name stays valid when the brokers begin to give ids. */
export function hasId(
  topic: Pick<Topic, "id" | "nameId"> | Error | undefined,
  id: string,
): boolean {
  return topic !== undefined && !(topic instanceof Error) &&
    (topic.id === id || topic.nameId === id);
}

/** Throws FailedPrecondition if the topic does not exist. */
export function existing({ topic }: TopicOptions, found?: Topic): Topic {
  if (found) return found;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use Kafka topic ${quote(topic)}: it does not exist`,
  );
}

export function leaderOf({ leaders }: Topic, partition: number): Leader {
  const leader = leaders[partition];
  if (leader) return leader;
  throw new Error(`partition ${partition} has no leader`);
}

function addressOf(broker: { host: string; port: number }): string {
  return `${broker.host}:${broker.port}`;
}
