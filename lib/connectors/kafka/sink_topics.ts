/**
 * The topics that a sink writes. The producers of a sink share them, so that they all begin to use a new
 * partition together.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { systemRandom } from "../../base/random.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import type { SessionCall } from "../shared/connection/session_writer.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { encodingFault } from "../shared/sink/write_encoded.ts";
import { wordsOf } from "./broker_errors.ts";
import type { SinkOptions } from "./definition.ts";
import {
  existing,
  type Topic,
  type TopicClient,
  topicIn,
} from "./topic_client.ts";
import type { ProtocolError } from "./wire/errors.ts";

/** Age of the list of partitions that a sink uses. Then the next write asks for a new list. */
const kafkaTopicAgeMs = 3_000;

export interface SinkTopic extends Topic {
  /** Gives each partition that has a leader in turn. */
  readonly nextPartition: () => number;
}

/** A topic, and the indexes of its records. Without them it gets all records. */
export type Target = readonly [SinkTopic, (readonly number[])?];

export class SinkTopics {
  readonly #options: SinkOptions;
  readonly #known = new Map<string, SinkTopic>();
  #expiresMs = 0;

  constructor(options: SinkOptions) {
    this.#options = options;
  }

  /** The next batch asks the brokers. */
  forget(): void {
    this.#known.clear();
  }

  /** Refuses each record that names a topic that cannot be used. */
  async targetsOf(
    batch: BatchView,
    client: TopicClient,
    { refuse }: SessionCall,
  ): Promise<readonly Target[]> {
    const options = this.#options, { topicOf } = options;
    if (systemClock.monotonicMs() >= this.#expiresMs) this.forget();
    if (!topicOf) {
      const known = this.#known.get(options.topic);
      return [[known ?? this.#keep(existing(options, await client.find()))]];
    }
    const byName = new Map<string, number[]>();
    for (let i = 0; i < batch.count; i++) {
      try {
        const name = topicOf(batch, i);
        if (!byName.get(name)?.push(i)) byName.set(name, [i]);
      } catch (error) {
        refuse(i, encodingFault(error));
      }
    }
    const names = [...byName.keys()];
    if (names.every((name) => this.#known.has(name))) {
      return names.map((name) => [this.#known.get(name)!, byName.get(name)!]);
    }
    const found = await client.confirmedTopics(names);
    return [...byName].flatMap(([name, records]): Target[] => {
      const refusal = refusalOf(name, found.get(name));
      if (!refusal) {
        return [[this.#keep(topicIn(found, name, options)!), records]];
      }
      for (const i of records) refuse(i, refusal);
      return [];
    });
  }

  /** Asks for the present leaders of these topics. Throws if a topic is gone. */
  async renew(
    names: readonly string[],
    client: TopicClient,
  ): Promise<ReadonlyMap<string, SinkTopic>> {
    const found = await client.topics(names);
    return new Map(names.map((topic) => {
      const options = { ...this.#options, topic };
      return [
        topic,
        this.#keep(existing(options, topicIn(found, topic, options))),
      ];
    }));
  }

  #keep(topic: Topic): SinkTopic {
    if (this.#known.size === 0) {
      this.#expiresMs = systemClock.monotonicMs() + kafkaTopicAgeMs;
    }
    const led = topic.leaders.flatMap((leader, at) => leader ? [at] : []);
    // With a fixed start, a sink with few records would fill only the first partition.
    let turn = Math.floor(systemRandom() * led.length);
    const kept = {
      ...topic,
      nextPartition: () => led[turn++ % led.length] ?? 0,
    };
    this.#known.set(topic.name, kept);
    return kept;
  }
}

/** The refusal of a record that names a wrong topic. Throws for a missing right, which is no fault of the record. */
function refusalOf(
  name: string,
  topic: Topic | ProtocolError | undefined,
): Error | undefined {
  const failed = `Cannot write to Kafka topic ${quote(name)}`;
  if (topic instanceof Error && topic.apiId === "TOPIC_AUTHORIZATION_FAILED") {
    throw new ConveyorError(unknownFault, `${failed}: ${wordsOf(topic)}`);
  }
  const reason = topic instanceof Error
    ? topic.apiId.startsWith("INVALID_TOPIC") && wordsOf(topic)
    : topic === undefined
    ? "it does not exist. Create it, and replay the record"
    : topic.isInternal && "it belongs to Kafka itself";
  return reason
    ? new ConveyorError(
      Code.InvalidArgument,
      `${failed}: ${reason}`,
    )
    : undefined;
}
