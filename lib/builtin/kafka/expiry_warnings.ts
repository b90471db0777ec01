/** Kafka's retention counts from the time of a message. So a message with an old time can be deleted unread. */
import { systemClock } from "../../base/clock.ts";
import type { Log } from "../../base/log.ts";
import { noteOmission } from "../../base/omission.ts";
import { kafkaPatternTopicsMax, kafkaRetentionAgeMs } from "./limits.ts";
import { settingsOf } from "./topic_checks.ts";
import type { TopicClient } from "./topic_client.ts";

export class ExpiryWarnings {
  readonly #log: Log;
  /** By topic. Infinity if messages do not expire by their own time. */
  readonly #retentionsMs = new Map<string, number>();
  readonly #warned = new Set<string>();
  #askAgainMs = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Warns once for each topic that gets a message with an expired time. Never rejects. */
  async check(
    client: TopicClient,
    topic: string,
    timeMs: number,
  ): Promise<void> {
    const known = this.#retentionsMs, nowMs = systemClock.nowMs();
    if (known.size > kafkaPatternTopicsMax || nowMs >= this.#askAgainMs) {
      known.clear();
      this.#askAgainMs = nowMs + kafkaRetentionAgeMs;
    }
    if (this.#warned.size > kafkaPatternTopicsMax) this.#warned.clear();
    if (!known.has(topic)) known.set(topic, await retentionOf(client, topic));
    if (nowMs - timeMs <= known.get(topic)!) return;
    noteOmission(this.#log, "expired_messages", { topic });
    if (this.#warned.has(topic)) return;
    this.#warned.add(topic);
    this.#log.warn(
      'Kafka may delete new messages at once, as their time is older than "retention.ms": set timestamp: now',
      { topic, time: new Date(timeMs).toJSON() },
    );
  }
}

async function retentionOf(
  client: TopicClient,
  topic: string,
): Promise<number> {
  const setting = await settingsOf(client, topic);
  const ms = Number(setting("retention.ms"));
  const expires = ms > 0 && setting("cleanup.policy").includes("delete") &&
    setting("message.timestamp.type") === "CreateTime";
  return expires ? ms : Infinity;
}
