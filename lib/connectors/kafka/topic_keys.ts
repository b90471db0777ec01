/** Tells the router which topics of a sink are compacted. Only there can a late message replace a newer one. */
import { systemClock } from "../../base/clock.ts";
import { partsIn } from "../shared/placeholders/record_names.ts";
import type { TargetKeys } from "../shared/contract/target_keys.ts";
import type { SinkOptions } from "./definition.ts";
import { settingsOf } from "./topic_checks.ts";
import type { TopicClient } from "./topic_client.ts";

/** Age of a topic's `cleanup.policy` as a sink knows it. Then the next write asks again. */
const kafkaPolicyAgeMs = 600_000;

export class TopicKeys {
  readonly #keys: TargetKeys | undefined;
  readonly #parts: readonly string[];
  /** The `cleanup.policy` of each topic. Empty if the broker does not tell it. */
  readonly #policies = new Map<string, string>();
  #expiresMs = 0;

  constructor({ key, topic }: SinkOptions, keys: TargetKeys | undefined) {
    this.#keys = keys;
    this.#parts = [key?.part ?? "key", ...partsIn(topic)];
  }

  /** Never rejects. */
  async note(client: TopicClient, topic: string): Promise<void> {
    if (!this.#keys) return;
    const nowMs = systemClock.monotonicMs();
    if (nowMs >= this.#expiresMs) {
      this.#policies.clear();
      this.#expiresMs = nowMs + kafkaPolicyAgeMs;
    }
    const policy = this.#policies.get(topic) ??
      (await settingsOf(client, topic))("cleanup.policy");
    this.#policies.set(topic, policy);
    const parts = policy.includes("compact") ? this.#parts : [];
    await this.#keys.note(policy ? parts : undefined, topic);
  }
}
