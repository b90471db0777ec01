/** `kafka` against Apache Kafka. An outage cuts the network, because the broker restarts slowly. */
import { Buffer } from "node:buffer";
import { Consumer, stringDeserializers } from "@platformatic/kafka";
import { messagesOf as storedMessages } from "../../integration/mirror/kafka.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { tlsFolder } from "../../fixtures/servers/server_program.ts";
import { accept } from "../acceptance/accept.ts";
import type { Outage, Place } from "../acceptance/subject.ts";
import { kafkaCopies } from "../mirrors/kafka.ts";
import { mirrorSources } from "../mirrors/sources.ts";

/** With CONVEYOR_TEST_KAFKA=patterns, the source has `topics` and `group`. */
const hasPatterns = Deno.env.get("CONVEYOR_TEST_KAFKA") === "patterns";

function outageOf(server: KafkaServer): Outage {
  const proxies = [server.proxy, server.secureProxy];
  return {
    kill: () => proxies.forEach((proxy) => proxy.kill()),
    restart: () => proxies.forEach((proxy) => proxy.restart()),
  };
}

function placeOf(server: KafkaServer, topic: string, options = {}): Place {
  const password = "lovelace";
  return {
    options: { brokers: [server.proxiedAddress], topic, ...options },
    outage: outageOf(server),
    login: {
      password,
      options: {
        brokers: [server.secureAddress],
        tls: { ca: `\${file:${tlsFolder}/ca.pem}` },
        sasl: { mechanism: "SCRAM-SHA-512", username: "ada", password },
      },
    },
  };
}

accept({
  connector: "kafka",
  missing: kafkaMissing,
  start: () => KafkaServer.start(),
  source: {
    exempt: {
      "unreadable input": "the source does not read the payloads",
    },
    async open({ name }, server, { partitions = 1 }) {
      await server.createTopic(name, partitions);
      return {
        ...placeOf(
          server,
          name,
          hasPatterns ? { topic: undefined, topics: [name], group: name } : {},
        ),
        knowsTimes: true,
        lag: {
          unit: "messages",
          async figure() {
            const [topic] = await server.admin.listOffsets({
              topics: [{
                name,
                partitions: [{ partitionIndex: 0, timestamp: -1n }],
              }],
            });
            return Number(topic!.partitions[0]!.offset);
          },
          resumes: (rows) =>
            new RegExp(
              `^at offset ${rows}${hasPatterns ? ` of ${name}` : ""}$`,
            ),
        },
        async lose(rows) {
          await server.produce(name, rows, 0);
          await server.admin.deleteRecords({
            topics: [{ name, partitions: [{ partition: 0, offset: -1n }] }],
          });
        },
        put: (rows) => server.produce(name, rows, partitions >> 1),
      };
    },
  },
  sink: {
    async open({ name }, server) {
      await server.createTopic(name, 3, { "max.message.bytes": "200000" });
      // The broker then finds a wrong checksum.
      server.proxy.tamper = (bytes) => {
        const at = Buffer.from(bytes).indexOf("damage me");
        if (at >= 0) bytes[at] = 0;
      };
      return {
        ...placeOf(server, name, { idempotency_header: "once" }),
        read: async () =>
          (await messagesOf(server, name)).map(({ value }) => value),
        tombstones: async () =>
          (await storedMessages(server, name)).filter(({ value }) =>
            value === undefined
          ).length,
        repeats: "kept",
        keys: async () =>
          (await messagesOf(server, name)).map(({ headers }) =>
            headers.get("once")!
          ),
        bad: { record: { payload: new Uint8Array(300_000) }, reason: /large/i },
        unexplained: { row: "damage me", reason: /CORRUPT_MESSAGE/ },
      };
    },
  },
  mirror: {
    from: mirrorSources,
    exempt: {
      "verify": "the mirror cannot read a row by its key",
      "dropped column": "a message is the whole row, as the source has it",
    },
    open: (_, server) => ({
      ...kafkaCopies(server),
      options: { brokers: [server.proxiedAddress] },
      outage: outageOf(server),
    }),
  },
});

async function messagesOf(server: KafkaServer, topic: string) {
  const consumer = new Consumer({
    ...server.client,
    groupId: crypto.randomUUID(),
    deserializers: stringDeserializers,
  });
  try {
    const ends = (await consumer.listOffsets({ topics: [topic] })).get(topic)!;
    const count = Number(ends.reduce((sum, end) => sum + end));
    if (count === 0) return [];
    const stream = await consumer.consume({
      topics: [topic],
      mode: "earliest",
      autocommit: false,
      maxWaitTime: 20,
    });
    const messages = [];
    for await (const message of stream) {
      if (messages.push(message) === count) break;
    }
    return messages;
  } finally {
    await consumer.close(true);
  }
}
