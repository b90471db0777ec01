/** The lag of a `kafka` source: the offsets up to the last stable one, as for a consumer of committed messages. */
import type { Distance, LagMeter } from "../../lag.ts";
import { brokerFault } from "./broker_errors.ts";
import type { SourceOptions } from "./definition.ts";
import { positionOf } from "./position.ts";
import { existing, type Topic } from "./topic_client.ts";
import type { TopicLookups } from "./topic_lookups.ts";

export function topicLag(
  options: SourceOptions,
  lookups: TopicLookups,
): LagMeter {
  const distanceOf = async (
    { id, leaders }: Topic,
    partition: number,
    cursor: string | undefined,
  ): Promise<Distance> => {
    const leader = leaders[partition];
    if (!leader) throw new Error(`partition ${partition} has no leader`);
    const settled = positionOf(`kafka:${id}:${partition}`, cursor);
    const [first, { offset: end }] = await Promise.all([
      lookups.firstPosition(partition, leader, settled ? 0 : options.since),
      lookups.endPosition(partition, leader),
    ]);
    const next = Math.max(first.offset, settled?.offset ?? 0);
    return { amount: Math.max(0, end - next), end };
  };
  return {
    unit: "messages",
    async measure(cursors) {
      try {
        const topic = existing(options, await lookups.find());
        const all = await Promise.all(
          cursors.entries().map((each) => distanceOf(topic, ...each)),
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
