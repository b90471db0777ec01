/** Writes records to a topic. A record is written when all in-sync replicas have it. */
import type { SinkDriver } from "../../contract.ts";
import { sessionWriter } from "../../parts/session_writer.ts";
import { IdempotentProducer } from "./idempotent_producer.ts";
import type { SinkOptions } from "./definition.ts";
import { checkTopic } from "./topic_client.ts";

export const driver: SinkDriver<SinkOptions> = {
  check: checkTopic,
  open: async (options) => {
    await checkTopic(options);
    const cache = { expiresMs: 0 };
    return sessionWriter(
      `Kafka at ${options.brokers.join(", ")}`,
      () => new IdempotentProducer(options, cache),
    );
  },
};
