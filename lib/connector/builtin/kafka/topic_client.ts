/**
 * The connections to the brokers of one topic. It uses the library's connections and requests, but
 * not its consumer: the router keeps the offsets and shares the partitions, so there is no group.
 */
import {
  apiVersionsV3,
  Connection,
  ConnectionStatuses,
  fetchV13,
  metadataV12,
  ProtocolError,
  protocolErrors,
} from "@platformatic/kafka";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import {
  kafkaConnectTimeoutMs,
  kafkaKeepAliveMs,
  kafkaRequestTimeoutMs,
} from "../../limits.ts";
import { brokerFault, withErrorCodes, wordsOf } from "./broker_errors.ts";
import type { TopicOptions } from "./definition.ts";

export interface Topic {
  /** Changes when the topic is created again. */
  readonly id: string;
  /** One for each partition. Undefined while the partition has no leader. */
  readonly leaders: readonly (Leader | undefined)[];
  /** A bit for each operation that the login may do, if the request has asked for them. */
  readonly rights: number;
}

export interface Leader {
  readonly address: string;
  readonly epoch: number;
}

/** Has one connection to each broker. A broker answers the requests of a connection in order. */
export class TopicClient {
  readonly #options: TopicOptions;
  readonly #connections = new Map<string, Connection>();
  readonly #connecting = new Map<string, Promise<Connection>>();
  /** The brokers to ask, beginning with the broker that answered last. */
  #brokers: readonly string[];
  #isClosed = false;

  constructor(options: TopicOptions) {
    this.#options = options;
    this.#brokers = options.brokers;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Asks for the present state of the topic. Never creates it. */
  async describe(): Promise<Topic> {
    return existing(this.#options, await this.find());
  }

  /** As `describe`, but undefined if the topic does not exist. */
  async find(
    withRights = false,
    name = this.#options.topic,
  ): Promise<Topic | undefined> {
    const { brokers, topics: [topic] } = await this.askAny((connection) =>
      withErrorCodes(
        metadataV12.api.async(connection, [name], false, withRights),
      )
    );
    const { errorCode, topicId, partitions } = topic!;
    if (errorCode === protocolErrors.UNKNOWN_TOPIC_OR_PARTITION!.code) return;
    if (errorCode !== 0) {
      const options = { ...this.#options, topic: name };
      throw brokerFault(options, new ProtocolError(errorCode));
    }
    const addresses = new Map(
      brokers.map(({ nodeId, host, port }) => [nodeId, `${host}:${port}`]),
    );
    this.#brokers = [
      ...new Set([
        this.#brokers[0]!,
        ...this.#options.brokers,
        ...addresses.values(),
      ]),
    ];
    const leaders = partitions.sort((a, b) =>
      a.partitionIndex - b.partitionIndex
    )
      .map(({ leaderId, leaderEpoch: epoch }) => {
        const address = addresses.get(leaderId);
        return address === undefined ? undefined : { address, epoch };
      });
    return { id: topicId, leaders, rights: topic!.topicAuthorizedOperations };
  }

  /** The id that each of these topics has now. A topic that does not exist has no entry. */
  async idsOf(names: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const { topics } = await this.askAny((connection) =>
      withErrorCodes(
        metadataV12.api.async(connection, [...names], false, false),
      )
    );
    const ids = new Map<string, string>();
    for (const { errorCode, name, topicId } of topics) {
      if (errorCode === 0) ids.set(name!, topicId);
    }
    return ids;
  }

  /** True if a topic of any name has this id. */
  async hasTopicId(topicId: string): Promise<boolean> {
    const { topics: [topic] } = await this.askAny((connection) =>
      withErrorCodes(
        metadataV12.api.async(connection, [{ topicId }], false, false),
      )
    );
    return topic?.errorCode === 0 ||
      topic?.errorCode === protocolErrors.TOPIC_AUTHORIZATION_FAILED!.code;
  }

  /** Sends a request to one broker after the other, until one answers. */
  async askAny<T>(request: (connection: Connection) => Promise<T>): Promise<T> {
    let failure: unknown;
    for (const address of this.#brokers) {
      try {
        const response = await request(await this.connectionTo(address));
        this.#brokers = [...new Set([address, ...this.#brokers])];
        return response;
      } catch (error) {
        failure ??= error;
      }
    }
    throw brokerFault(this.#options, failure);
  }

  async connectionTo(address: string): Promise<Connection> {
    if (this.#isClosed) throw new Error("the client is closed");
    const connecting = this.#connecting.get(address);
    if (connecting) return await connecting;
    const known = this.#connections.get(address);
    if (
      known?.isConnected() ||
      known?.status === ConnectionStatuses.REAUTHENTICATING
    ) return known;
    if (known) cut(known);
    const opening = this.#connect(address)
      .finally(() => this.#connecting.delete(address));
    this.#connecting.set(address, opening);
    return await opening;
  }

  async #connect(address: string): Promise<Connection> {
    const { tls, sasl } = this.#options;
    const connection = new Connection("conveyor", {
      connectTimeout: kafkaConnectTimeoutMs,
      requestTimeout: kafkaRequestTimeoutMs,
      keepAlive: { initialDelay: kafkaKeepAliveMs },
      ...tls && { tls },
      ...sasl && { sasl: { ...sasl, lazyReauthentication: true } },
    });
    // Requests report the errors. An event without a listener would end the Worker.
    connection.on("error", () => {});
    this.#connections.set(address, connection);
    try {
      const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address)!;
      await connection.connect(host!, Number(port));
      await requireTopicIds(connection, address);
      return connection;
    } catch (error) {
      cut(connection);
      if (!wordsOf(error).includes("--allow-net")) throw error;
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
    this.#isClosed = true;
    this.#connections.forEach(cut);
  }
}

/** Throws FailedPrecondition if the topic does not exist. */
export function existing({ topic }: TopicOptions, found?: Topic): Topic {
  if (found) return found;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use Kafka topic ${quote(topic)}: it does not exist`,
  );
}

/** The library's `close` alone waits for a silent broker, and for a socket that is already closed. */
function cut(connection: Connection): void {
  if (!connection.socket) return;
  connection.close(() => {});
  connection.socket.destroy();
}

/** Without topic ids, a topic that was created again would look like the old one. */
async function requireTopicIds(
  connection: Connection,
  address: string,
): Promise<void> {
  const { apiKeys } = await apiVersionsV3.api.async(
    connection,
    "conveyor",
    "1",
  );
  for (const { key, version } of [metadataV12.api, fetchV13.api]) {
    const api = apiKeys.find(({ apiKey }) => apiKey === key);
    if (api && api.maxVersion >= version) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot use the broker at ${address}: it must speak the protocol of Kafka 3.1 or later`,
    );
  }
}
