/** Reads the topics of a mirror with the library's own decoder, and is the target `kafka` of the random test. */
import { fetchV12 } from "@platformatic/kafka";
import { identifier } from "../../../lib/connectors/shared/sql/clauses.ts";
import type { Texts } from "../../contract/acceptance/mirror_subject.ts";
import {
  type KafkaOptions,
  KafkaServer,
} from "../../fixtures/servers/kafka.ts";
import { atBroker, metadataAt } from "../../fixtures/servers/kafka_leaders.ts";
import type { Table, Target } from "./targets.ts";

export interface Message {
  readonly partition: number;
  readonly key: string;
  readonly value: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

/** All messages, one partition after the other. */
export async function messagesOf(
  { address }: Pick<KafkaServer, "address">,
  topic: string,
  textOf: (bytes: Uint8Array) => string = String,
): Promise<Message[]> {
  const { brokers, topics } = await metadataAt(address, topic);
  const partitions = topics[0]!.partitions.sort((a, b) =>
    a.partitionIndex - b.partitionIndex
  );
  const messages: Message[] = [];
  for (const { partitionIndex: partition, leaderId } of partitions) {
    const { host, port } = brokers.find(({ nodeId }) => nodeId === leaderId)!;
    await atBroker(`${host}:${port}`, async (connection) => {
      for (let fetchOffset = 0n, end = 1n; fetchOffset < end;) {
        const from = {
          partition,
          fetchOffset,
          currentLeaderEpoch: -1,
          lastFetchedEpoch: -1,
          partitionMaxBytes: 1e6,
        };
        const { responses } = await fetchV12.api.async(
          connection,
          0,
          1,
          1e6,
          0,
          0,
          -1,
          [{ topicId: topic, partitions: [from] }],
          [],
          "",
        );
        const { records: batches, highWatermark } = responses[0]!
          .partitions[0]!;
        end = highWatermark;
        for (const { firstOffset, lastOffsetDelta, records } of batches ?? []) {
          fetchOffset = firstOffset + BigInt(lastOffsetDelta + 1);
          for (const { key, value, headers } of records) {
            messages.push({
              partition,
              key: key ? textOf(key) : "null",
              value: value ? textOf(value) : undefined,
              headers: Object.fromEntries(
                headers.map((pair) => pair.map(String)),
              ),
            });
          }
        }
      }
    });
  }
  return messages;
}

/** What compaction leaves, without tombstones. */
export function compacted(messages: readonly Message[]): Message[] {
  const last = new Map(
    messages.map((each) => [`${each.partition} ${each.key}`, each]),
  );
  return [...last.values()].filter(({ value }) => value !== undefined);
}

/** Numbers keep their digits. */
function textsOf(json: string, columns: readonly string[]): Texts {
  const { rawJSON } = JSON as JSON & { rawJSON(text: string): unknown };
  const row = JSON.parse(
    json,
    (_, value, context?: { source: string }) =>
      typeof value === "number" ? rawJSON(context!.source) : value,
  );
  return columns.map((column) => row[column] ?? null).map((value) =>
    value === null || typeof value === "string" ? value : JSON.stringify(value)
  );
}

export async function kafkaTarget(options?: KafkaOptions): Promise<Target> {
  const server = await KafkaServer.start(options);
  // The mirror creates the other topics. In these the broker compacts while the test runs.
  const settings = {
    "cleanup.policy": "compact",
    "segment.ms": "500",
    "min.cleanable.dirty.ratio": "0.01",
  };
  await server.createTopic("public.people", 3, settings);
  await server.createTopic("public.events", 2, settings);
  const rowsOf = async ({ schema = "public", name }: Table) =>
    compacted(
      await messagesOf(server, `${schema}.${name.replace(/\W/g, "_")}`),
    );
  return {
    connector: { kafka: { brokers: server.addresses, mirror: true } },
    crash: () => server.restart(),
    // The only advice is a new copy.
    obey: () => Promise.resolve(false),
    texts: async (table) =>
      (await rowsOf(table)).map(({ value }) => textsOf(value!, table.columns)),
    rows: async (table, source) => {
      const { name, columns } = table, messages = await rowsOf(table);
      // The source's server turns the JSON into its own texts.
      const texts = columns.map((column) => `${identifier(column)}::text`);
      const rows = await source.unsafe(
        `select ${texts} from json_populate_recordset(null::${
          identifier(name)
        }, $1::text::json)`,
        [`[${messages.map(({ value }) => value)}]`],
      ).values();
      return rows.map((row, n) => {
        const exact = JSON.parse(
          messages[n]!.headers["conveyor.exact"] ?? "{}",
        );
        return JSON.stringify(
          columns.map((column, at) => exact[column] ?? row[at]),
        );
      });
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
