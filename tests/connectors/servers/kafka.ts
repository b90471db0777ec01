/** Apache Kafka for one test. */
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import {
  Admin,
  type BaseOptions,
  type metadataV10,
  Producer,
} from "@platformatic/kafka";
import { Link } from "../../fixtures/net/link.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Conditions } from "./conditions.ts";
import { isOld, jars, KafkaBroker } from "./kafka_broker.ts";
import { askForReplicas, metadataAt } from "./kafka_leaders.ts";

/** The reason why the broker cannot run, or undefined. */
export const kafkaMissing: string | undefined = existsSync(jars)
  ? undefined
  : "Kafka is not installed; run .ci/servers/kafka";

export type KafkaOptions = Pick<Conditions, "brokers" | "roundTripMs">;

/** The first broker, with the methods for its whole cluster. */
export class KafkaServer extends KafkaBroker {
  /** All brokers, in the order of their ids, which start at 1. */
  readonly brokers: readonly KafkaBroker[];
  /** The option `brokers` of a pipeline, under all conditions. */
  readonly addresses: readonly string[];
  /** Options for clients of the test. */
  readonly client: BaseOptions;
  readonly admin: Admin;

  private constructor({ brokers: length = 1, roundTripMs }: KafkaOptions) {
    super(1, new Link(roundTripMs));
    this.brokers = Array.from(
      { length },
      (_, at) => at === 0 ? this : new KafkaBroker(at + 1, this.link),
    );
    this.addresses = this.brokers.map((each) =>
      roundTripMs === undefined ? each.address : each.proxiedAddress
    );
    this.client = {
      clientId: "test",
      bootstrapBrokers: this.brokers.map(({ address }) => address),
      timeout: 30_000,
      retries: 300,
      retryDelay: 100,
    };
    this.admin = new Admin(this.client);
  }

  static async start(options: KafkaOptions = {}): Promise<KafkaServer> {
    await using unlessStarted = new AsyncDisposableStack();
    const server = unlessStarted.use(new KafkaServer(options));
    const { brokers } = server;
    for (const broker of brokers) await broker.create(brokers);
    await Promise.all(brokers.map(async (broker) => {
      await broker.restart();
      await until(async () =>
        (await broker.knownBrokers()).length === brokers.length
      );
    }));
    unlessStarted.move();
    return server;
  }

  /** Waits until all running brokers name the same running leader. */
  async leaderOf(topic: string, partition = 0): Promise<KafkaBroker> {
    let leader: KafkaBroker | undefined;
    await until(async () => {
      const views = await this.#viewsOf(topic, partition);
      leader = this.#running.find(({ id }) =>
        views.every((view) => view?.leaderId === id)
      );
      return leader !== undefined;
    });
    return leader!;
  }

  /** Makes a broker the leader, as soon as it is in sync. `replicas` reassigns the partition. */
  async moveLeader(
    topic: string,
    partition: number,
    to: KafkaBroker,
    replicas = this.brokers,
  ): Promise<void> {
    const ids = [...new Set([to, ...replicas])].map(({ id }) => id);
    await until(async () => {
      // With ZooKeeper only the controller accepts the requests.
      await Promise.allSettled(
        this.#running.map(({ address }) =>
          askForReplicas(address, topic, partition, ids)
        ),
      );
      return (await this.#viewsOf(topic, partition)).every((view) =>
        view?.leaderId === to.id && `${view.replicaNodes}` === `${ids}`
      );
    }, 100);
  }

  /** Resolves when the brokers lead all partitions of the new topic. */
  async createTopic(
    topic: string,
    partitions = 1,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const configs = Object.entries(settings)
      .map(([name, value]) => ({ name, value }));
    const replicas = this.brokers.length;
    const request = { topics: [topic], partitions, replicas, configs };
    await until(() =>
      this.admin.createTopics(request).then(() => true, (error) => {
        // With ZooKeeper, a deleted topic keeps its name for a moment.
        if (isOld && Deno.inspect(error).includes("already exists")) {
          return false;
        }
        throw error;
      })
    );
    await this.leads(topic, partitions);
  }

  /** Resolves when the broker no longer lists the topic. */
  async deleteTopic(topic: string): Promise<void> {
    await this.admin.deleteTopics({ topics: [topic] });
    await until(async () => !(await this.admin.listTopics()).includes(topic));
  }

  /** The offset of a group in partition 0, or -1. */
  async committed(groupId: string, name: string): Promise<number> {
    const [group] = await this.admin.listConsumerGroupOffsets({
      groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }],
    });
    return Number(group?.topics[0]?.partitions[0]?.committedOffset ?? -1);
  }

  /** The output of `kafka-consumer-groups.sh --describe`. */
  describeGroup(group: string): Promise<string> {
    return this.tool(
      isOld
        ? "kafka.admin.ConsumerGroupCommand"
        : "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
      ...["--bootstrap-server", this.address, "--timeout", "60000"],
      ...["--describe", "--group", group],
    );
  }

  /** Resolves when the brokers lead this many partitions of the topic. */
  leads(name: string, length: number): Promise<void> {
    const partitions = Array.from(
      { length },
      (_, partitionIndex) => ({ partitionIndex, timestamp: -1n }),
    );
    return until(async () => {
      try {
        const { topics } = await this.admin.metadata({
          topics: [name],
          forceUpdate: true,
        });
        if (topics.get(name)?.partitionsCount !== length) return false;
        await this.admin.listOffsets({ topics: [{ name, partitions }] });
        return true;
      } catch {
        return false;
      }
    });
  }

  /** Appends messages. Without `partition` they go to all partitions in turn. */
  async produce(
    topic: string,
    values: readonly (string | Uint8Array)[],
    partition?: number,
  ): Promise<void> {
    const producer = new Producer(this.client);
    try {
      for (let at = 0; at < values.length; at += 2_000) {
        const messages = values.slice(at, at + 2_000).map((value) => (
          {
            topic,
            value: Buffer.from(value),
            ...partition !== undefined && { partition },
          }
        ));
        await producer.send({ messages, acks: -1 });
      }
    } finally {
      await producer.close();
    }
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.admin.close();
    for (const other of this.brokers.slice(1)) {
      await other[Symbol.asyncDispose]();
    }
    await super[Symbol.asyncDispose]();
  }

  get #running(): KafkaBroker[] {
    return this.brokers.filter(({ isRunning }) => isRunning);
  }

  /** The partition as each running broker sees it. Undefined if the broker knows no leader. */
  #viewsOf(
    topic: string,
    partition: number,
  ): Promise<(metadataV10.MetadataResponsePartition | undefined)[]> {
    return Promise.all(this.#running.map(async ({ address }) => {
      const metadata = await metadataAt(address, topic).catch(() => undefined);
      return metadata?.topics[0]?.partitions.find((each) =>
        each.partitionIndex === partition
      );
    }));
  }
}
