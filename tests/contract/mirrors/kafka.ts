/** Kafka as the target of a mirror. Its rows are what compaction would leave. */
import { Producer, stringSerializers } from "@platformatic/kafka";
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  compacted,
  type Message,
  messagesOf,
} from "../../integration/mirror/kafka.ts";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";
import type { Copies } from "../acceptance/mirror_subject.ts";

export function kafkaCopies(server: KafkaServer): Copies {
  const topicOf = ({ schema, name }: TableName) => `${schema}.${name}`;
  const create = async (topic: string, messages: readonly Message[]) => {
    await server.createTopic(topic, 1, { "cleanup.policy": "compact" });
    const producer = new Producer({
      ...server.client,
      serializers: stringSerializers,
    });
    await producer.send({
      messages: messages.map((each) => ({
        ...each,
        topic,
        value: each.value!,
      })),
    }).finally(() => producer.close());
  };
  return {
    options: { brokers: [server.address] },
    named: (table) => ({ topic: topicOf(table) }),
    read: async (table, columns) =>
      compacted(await messagesOf(server, topicOf(table))).map(({ value }) => {
        const row = JSON.parse(
          value!,
          (_, each, context?: { source?: string }) =>
            typeof each === "number" && Math.abs(each) >= 2 ** 53
              ? context!.source
              : each,
        );
        return columns.map((column) => row[column]?.toString() ?? null);
      }),
    occupy: (table) =>
      create(topicOf(table), [
        { partition: 0, key: '{"id":9}', value: '{"id":9}', headers: {} },
      ]),
    drop: (table) => server.deleteTopic(topicOf(table)),
    async backUp(table) {
      const topic = topicOf(table);
      const messages = compacted(await messagesOf(server, topic));
      return async () => {
        await server.deleteTopic(topic);
        await create(topic, messages);
      };
    },
  };
}
