/** Apache Kafka for one test. */
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { Admin, Producer } from "@platformatic/kafka";
import { until } from "../../fixtures/time/until.ts";
import { isOld, jars, KafkaBroker } from "./kafka_broker.ts";

/** The reason why the broker cannot run, or undefined. */
export const kafkaMissing: string | undefined = existsSync(jars)
  ? undefined
  : "Kafka is not installed; run .ci/servers/kafka";

export class KafkaServer extends KafkaBroker {
  /** Options for clients of the test. */
  readonly client = {
    clientId: "test",
    bootstrapBrokers: [this.address],
    timeout: 30_000,
    retries: 300,
    retryDelay: 100,
  };
  readonly admin: Admin = new Admin(this.client);

  static async start(): Promise<KafkaServer> {
    await using unlessStarted = new AsyncDisposableStack();
    const server = unlessStarted.use(new KafkaServer(1));
    await server.create([server]);
    await server.restart();
    unlessStarted.move();
    return server;
  }

  /** Resolves when the broker leads all partitions of the new topic. */
  async createTopic(
    topic: string,
    partitions = 1,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const configs = Object.entries(settings)
      .map(([name, value]) => ({ name, value }));
    const request = { topics: [topic], partitions, replicas: 1, configs };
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

  /** Resolves when the broker leads this many partitions of the topic. */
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
    await super[Symbol.asyncDispose]();
  }
}
