/** Kafka's retention counts from the time of a message. So it would delete a message with an old time unread. */
import type { Backlog } from "./backlogs.ts";
import { kafkaPatternTopicsMax } from "./limits.ts";
import type { OutgoingMessages } from "./outgoing_messages.ts";
import { lastingSettingsOf } from "./topic_checks.ts";
import type { TopicClient } from "./topic_client.ts";

/** Age of a message from which a sink asks for the retention of its topic. */
const kafkaFreshMs = 60_000;
/** Time for which a sink trusts the retention of a topic. Then the next old message makes it ask again. */
const kafkaRetentionAgeMs = 60_000;

export class Retentions {
  /** By topic. Infinity if messages do not expire by their own time. */
  readonly #knownMs = new Map<string, number>();
  #askAgainMs = 0;

  /** Gives the time `nowMs` to each message that has already expired in its topic. Rejects with Unavailable. */
  async renewExpired(
    client: TopicClient,
    backlogs: readonly Backlog[],
    { earliestMs, timesMs }: OutgoingMessages,
    nowMs: number,
  ): Promise<void> {
    if (nowMs - earliestMs < kafkaFreshMs) return;
    for (const { topic, chunks } of backlogs) {
      const expiredMs = nowMs - await this.#msOf(client, topic.name, nowMs);
      for (const { records } of chunks) {
        for (const i of records) {
          if (timesMs[i]! <= expiredMs) timesMs[i] = nowMs;
        }
      }
    }
  }

  async #msOf(
    client: TopicClient,
    topic: string,
    nowMs: number,
  ): Promise<number> {
    const known = this.#knownMs;
    if (known.size > kafkaPatternTopicsMax || nowMs >= this.#askAgainMs) {
      known.clear();
      this.#askAgainMs = nowMs + kafkaRetentionAgeMs;
    }
    const ms = known.get(topic) ?? await retentionOf(client, topic);
    known.set(topic, ms);
    return ms;
  }
}

async function retentionOf(
  client: TopicClient,
  topic: string,
): Promise<number> {
  const setting = await lastingSettingsOf(client, topic);
  const ms = Number(setting("retention.ms"));
  const expires = ms > 0 && setting("cleanup.policy").includes("delete") &&
    setting("message.timestamp.type") === "CreateTime";
  return expires ? ms : Infinity;
}
