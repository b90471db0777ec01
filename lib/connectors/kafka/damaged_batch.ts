/** What a read does at a damaged batch. The gap stops the partition, because another replica can be intact. */
import { abortable } from "../../base/abortable.ts";
import { returnBytes } from "../../base/byte_pool.ts";
import type { ReadEvent, ReadStart } from "../shared/contract/contract.ts";
import { kafkaPartitionFetchBytes } from "./limits.ts";
import type { Position } from "./position.ts";
import type { Topic } from "./topic_client.ts";
import type { TopicLookups } from "./topic_lookups.ts";

/**
 * Returns the present leaders, and where to continue. It fetches the batch again before the gap, because the
 * network may have done the damage, and after the gap, because the partition may have another leader.
 */
export async function* passDamage(
  lookups: TopicLookups,
  { partition, signal }: ReadStart,
  topic: Topic,
  origin: string,
  position: Position,
): AsyncGenerator<ReadEvent, readonly [Topic, Position]> {
  const from = position.offset;
  const damageEnd = async (): Promise<number> => {
    const { leaders } = await lookups.find(topic.name) ?? topic;
    topic = { ...topic, leaders };
    const answer = await lookups.batchAt(
      topic,
      partition,
      position,
      kafkaPartitionFetchBytes,
    );
    if (answer.kind === "messages") returnBytes(answer.bytes);
    return answer.kind === "damaged" ? answer.nextOffset : from;
  };
  const end = await abortable(damageEnd(), signal);
  if (end === from) return [topic, position];
  yield {
    kind: "gap",
    id: `${origin} damaged from ${from} to ${end}`,
    what: damageWords(topic.name, partition, from, end),
    wayOut:
      "If another replica is intact, make it the leader before you accept the gap. The source then reads them there, and skips them only if they are still damaged",
    onGap: "stop",
  };
  const offset = Math.min(end, await abortable(damageEnd(), signal));
  return [
    topic,
    offset === from ? position : { ...position, epoch: -1, offset },
  ];
}

export function damageWords(
  topic: string,
  partition: number,
  from: number,
  end: number,
): string {
  return `The messages at the offsets ${from} to ${
    end - 1
  } in partition ${partition} of Kafka topic "${topic}" are damaged: their checksum or their offsets are wrong`;
}
