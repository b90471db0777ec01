/** Writes records to a topic. A record is written when all in-sync replicas have it. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { msOf } from "../../../base/wire_time.ts";
import type { SinkDriver } from "../../contract.ts";
import { sessionWriter } from "../../parts/session_writer.ts";
import { IdempotentProducer } from "./idempotent_producer.ts";
import type { SinkOptions } from "./definition.ts";
import { checkTopic, retentionOf } from "./topic_checks.ts";

export const driver: SinkDriver<SinkOptions> = {
  check: (options) => checkTopic(options, "Write"),
  open: async (options, { log }) => {
    await checkTopic(options, "Write");
    let retentionMs = await retentionOf(options);
    const cache = { expiresMs: 0 };
    const writer = sessionWriter(
      `Kafka at ${options.brokers.join(", ")}`,
      () => new IdempotentProducer(options, cache),
      Code.DeadlineExceeded,
    );
    return {
      ...writer,
      write: (batch, call) => {
        const eventMs = msOf(batch.eventTime(0)) ?? Infinity;
        if (eventMs < systemClock.nowMs() - retentionMs) {
          log.warn(
            'Kafka may delete new messages at once, as their event time is older than "retention.ms": set "message.timestamp.type" of the topic to "LogAppendTime"',
            { topic: options.topic },
          );
          retentionMs = Infinity;
        }
        return writer.write(batch, call).catch((error) => {
          // Records of other partitions can pass while one broker is silent. That proves nothing.
          const waits = batch.count === 1 && error instanceof ConveyorError &&
            error.code === Code.DeadlineExceeded;
          throw waits
            ? new ConveyorError(Code.Unavailable, error.message)
            : error;
        });
      },
    };
  },
};
