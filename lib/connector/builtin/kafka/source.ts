/**
 * Reads a topic by partition and offset. Each partition has its own client, because a broker answers
 * the requests of a connection in order: an idle partition would delay the others.
 */
import type { Log } from "../../../base/log.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import type { ReadStart } from "../../contract.ts";
import type { SourceDriver } from "../../record_contract.ts";
import { brokerFault } from "./broker_errors.ts";
import {
  cursorOf,
  fetchedRecords,
  type Position,
  positionOf,
} from "./fetched_records.ts";
import {
  fetchFrom,
  firstPosition,
  type PartitionLog,
} from "./partition_log.ts";
import type { SourceOptions } from "./definition.ts";
import { checkTopic, TopicClient } from "./topic_client.ts";

export const driver: SourceDriver<SourceOptions> = {
  check: checkTopic,
  open: (options, { log }) => {
    const client = new TopicClient(options);
    return {
      partitions: async () => (await client.describe()).leaders.length,
      read: (start) => read(options, start, log),
      close: () => client.close(),
    };
  },
};

async function* read(
  options: SourceOptions,
  { partition, cursor, signal }: ReadStart,
  log: Log,
): AsyncGenerator<readonly CursorRecord[]> {
  const client = new TopicClient(options);
  const close = (): void => client.close();
  signal.addEventListener("abort", close);
  try {
    const { id: topicId, leaders } = await client.describe();
    const leader = leaders[partition];
    if (!leader) throw new Error(`partition ${partition} has no leader`);
    const source = { client, topic: options.topic, topicId, partition, leader };
    const origin = `kafka:${topicId}:${partition}`;
    let position = positionOf(origin, cursor);
    if (!position) {
      position = await firstPosition(source, options.since);
      yield [{ cursor: cursorOf(origin, position), skip: true }];
    }
    while (!signal.aborted) {
      const fetched = await fetchFrom(source, position);
      const { endOffset = -1n, epoch } = fetched?.divergingEpoch ?? {};
      if (fetched && endOffset < 0n) {
        const { records, next } = fetchedRecords(
          fetched,
          origin,
          position,
          options,
        );
        position = next;
        yield records;
      } else {
        // If the broker has lost the whole epoch, the logs can differ before `endOffset`.
        const divergesAt: bigint = epoch === position.epoch ? endOffset : -1n;
        position = await recover(source, position, divergesAt, log);
        yield [{ cursor: cursorOf(origin, position), skip: true }];
      }
    }
  } catch (error) {
    if (!signal.aborted) throw brokerFault(options, error);
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

/**
 * Finds where to continue if the log no longer has a position. `divergesAt` is the offset from which
 * the log differs from what was read, or -1 if the broker does not know it.
 */
async function recover(
  source: PartitionLog,
  { offset: cursor }: Position,
  divergesAt: bigint,
  log: Log,
): Promise<Position> {
  const { topic, partition } = source;
  const { offset: first } = await firstPosition(source);
  const offset = divergesAt > first ? divergesAt : first;
  const fields = { topic, partition, cursor, continuesAt: offset };
  if (offset > cursor) {
    log.error(
      "Messages lost: Kafka deleted them before they were read",
      fields,
    );
  } else if (offset < cursor) {
    log.warn(
      "Partition truncated: reading again from an earlier offset",
      fields,
    );
  }
  return { offset, epoch: -1 };
}
