/** The lag of a `kafka` source: the offsets up to the last stable one, as for a consumer of committed messages. */
import type { Distance, LagMeter } from "../shared/contract/lag.ts";
import { brokerFault } from "./broker_errors.ts";
import { type ReadParts, startPosition } from "./partition_read.ts";
import { originOf, positionOf } from "./position.ts";
import type { Topic } from "./topic_client.ts";
import { cursorFor, cursorsIn } from "./topic_cursors.ts";

export function topicLag(parts: ReadParts): LagMeter {
  const { options, lookups } = parts;
  const distanceOf = async (
    topic: Topic,
    partition: number,
    cursor: string | undefined,
  ): Promise<Distance> => {
    const settled = positionOf(originOf(topic, partition, cursor), cursor);
    const [first, next, { offset: end }] = await Promise.all([
      lookups.firstPosition(topic, partition),
      settled ?? startPosition(parts, topic, partition, true),
      lookups.endPosition(topic, partition),
    ]);
    const amount = Math.max(0, end - Math.max(first.offset, next.offset));
    return { amount, end };
  };
  return {
    unit: "messages",
    async measure(cursors) {
      try {
        const topics = await lookups.all();
        const all = await Promise.all(
          cursors.entries().flatMap(([partition, text]) => {
            const stored = cursorsIn(text);
            return topics.filter(({ leaders }) => partition < leaders.length)
              .map((topic) =>
                distanceOf(topic, partition, cursorFor(stored, topic.name))
              );
          }),
        );
        return all.reduce((sum, { amount, end }) => (
          { amount: sum.amount + amount, end: sum.end + end }
        ), { amount: 0, end: 0 });
      } catch (error) {
        throw brokerFault(options, error);
      }
    },
  };
}
