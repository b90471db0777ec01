/** The requests that read one partition from its leader. They see only finished transactions. */
import {
  FetchIsolationLevels,
  fetchV13,
  findErrorBy,
  listOffsetsV7,
  ListOffsetTimestamps,
} from "@platformatic/kafka";
import { kafkaFetchBytes, kafkaFetchWaitMs } from "../../limits.ts";
import type { Position } from "./fetched_records.ts";
import type { Leader, TopicClient } from "./topic_client.ts";

export interface PartitionLog {
  readonly client: TopicClient;
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly leader: Leader;
}

const noSession = [0, -1] as const;
const notAReplica = -1;

/** Waits a short time for messages. Undefined if the log does not have the position. */
export async function fetchFrom(
  { client, topicId, partition, leader }: PartitionLog,
  { offset, epoch }: Position,
): Promise<fetchV13.FetchResponsePartition | undefined> {
  const partitions = [{
    partition,
    currentLeaderEpoch: leader.epoch,
    fetchOffset: offset,
    lastFetchedEpoch: epoch,
    partitionMaxBytes: kafkaFetchBytes,
  }];
  try {
    for (;;) {
      const { responses } = await fetchV13.api.async(
        await client.connectionTo(leader.address),
        kafkaFetchWaitMs,
        1,
        kafkaFetchBytes,
        FetchIsolationLevels.READ_COMMITTED,
        ...noSession,
        [{ topicId, partitions }],
        [],
        "",
      );
      // If a quota is used up, the answer is empty and the broker delays the next one.
      if (responses[0]?.partitions[0]) return responses[0].partitions[0];
    }
  } catch (error) {
    if (findErrorBy(error as Error, "apiId", "OFFSET_OUT_OF_RANGE")) {
      return undefined;
    }
    throw error;
  }
}

/** The position of the oldest message, or of the first one at or after a time. */
export async function firstPosition(
  log: PartitionLog,
  sinceMs = 0,
): Promise<Position> {
  if (sinceMs <= 0) return await positionAt(log, ListOffsetTimestamps.EARLIEST);
  // In this order, a message that arrives between the two requests is not missed.
  const end = await positionAt(log, ListOffsetTimestamps.LATEST);
  const found = await positionAt(log, BigInt(Math.ceil(sinceMs)));
  return found.offset < 0n ? end : found;
}

async function positionAt(
  { client, topic, partition, leader }: PartitionLog,
  timestamp: bigint,
): Promise<Position> {
  const partitions = [{
    partitionIndex: partition,
    currentLeaderEpoch: leader.epoch,
    timestamp,
  }];
  const { topics } = await listOffsetsV7.api.async(
    await client.connectionTo(leader.address),
    notAReplica,
    FetchIsolationLevels.READ_COMMITTED,
    [{ name: topic, partitions }],
  );
  return { offset: topics[0]!.partitions[0]!.offset, epoch: -1 };
}
