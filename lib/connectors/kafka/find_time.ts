/** Finds a time in each partition, as the option `since` does. */
import type { TimeAnswer, TimeQuestion } from "../shared/source/start_time.ts";
import { brokerFault } from "./broker_errors.ts";
import type { SourceOptions } from "./definition.ts";
import { cursorOf, originOf } from "./position.ts";
import type { Topic } from "./topic_client.ts";
import { cursorFor, cursorsIn, cursorsText } from "./topic_cursors.ts";
import { partitionsOf, TopicLookups } from "./topic_lookups.ts";

export async function findTime(
  options: SourceOptions,
  { ms, stored }: TimeQuestion,
): Promise<TimeAnswer> {
  const lookups = new TopicLookups(options);
  const cursorAt = async (all: readonly Topic[], partition: number) => {
    const before = cursorsIn(stored[partition]);
    const topics = all.filter(({ leaders }) => partition < leaders.length);
    const entries = await Promise.all(topics.map(async (topic) => {
      const origin = originOf(topic, partition, cursorFor(before, topic.name));
      const position = await lookups.firstPosition(topic, partition, ms);
      return [topic.name, cursorOf(origin, position)] as const;
    }));
    return options.topics ? cursorsText(entries) : entries[0]![1];
  };
  try {
    const topics = await lookups.all();
    const cursors = Array.from(
      { length: partitionsOf(topics) },
      (_, partition) => cursorAt(topics, partition),
    );
    return { cursors: await Promise.all(cursors) };
  } catch (error) {
    throw brokerFault(options, error);
  } finally {
    lookups.close();
  }
}
