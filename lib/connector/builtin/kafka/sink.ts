/** Writes records to a topic. A record is written when all in-sync replicas have it. */
import type { SinkDriver } from "../../record_contract.ts";
import { sessionSink } from "../session_sink.ts";
import { IdempotentProducer } from "./idempotent_producer.ts";
import type { SinkOptions } from "./definition.ts";
import { checkTopic } from "./topic_client.ts";

export const driver: SinkDriver<SinkOptions> = {
  check: checkTopic,
  open: async (options) => {
    await checkTopic(options);
    return sessionSink(
      `Kafka at ${options.brokers.join(", ")}`,
      () => new IdempotentProducer(options),
    );
  },
};
