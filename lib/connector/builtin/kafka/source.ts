/**
 * Reads a topic by partition and offset. The reads of all partitions share their connections, their
 * requests and their memory.
 */
import type { Reader, SourceDriver, StageContext } from "../../contract.ts";
import {
  kafkaDecodedBytesMax,
  kafkaFetchBytes,
  kafkaFetchedBytesMax,
  kafkaPartitionFetchBytes,
} from "../../limits.ts";
import { BrokerFetcher } from "./broker_fetcher.ts";
import { ByteBudget } from "./byte_budget.ts";
import type { SourceOptions } from "./definition.ts";
import { topicLag } from "./lag.ts";
import { PartitionRead, type ReadParts } from "./partition_read.ts";
import { checkTopic } from "./topic_checks.ts";
import { existing } from "./topic_client.ts";
import { TopicLookups } from "./topic_lookups.ts";

export const driver: SourceDriver<SourceOptions> = {
  check: (options) => checkTopic(options, "Read"),
  open,
};

function open(options: SourceOptions, stage: StageContext): Reader {
  const parts: ReadParts = {
    options,
    stage,
    lookups: new TopicLookups(options),
    fetcherOf: fetchers(options),
    decoded: new ByteBudget(kafkaDecodedBytesMax),
    running: new Set(),
  };
  return {
    partitions: async () =>
      existing(options, await parts.lookups.find()).leaders.length,
    read: (start) => new PartitionRead(parts, start).events(),
    lag: topicLag(options, parts.lookups),
    close: () => {
      for (const read of parts.running) read.close();
      parts.lookups.close();
    },
  };
}

/** A broker has a fetcher while one of its partitions is read. */
function fetchers(options: SourceOptions): ReadParts["fetcherOf"] {
  const all = new Map<string, BrokerFetcher>();
  const budget = new ByteBudget(kafkaFetchedBytesMax);
  return (address, topicId) => {
    const name = `${address} ${topicId}`;
    const fetcher = all.get(name) ?? new BrokerFetcher({
      options,
      address,
      topicId,
      budget,
      fetchBytes: () =>
        Math.max(kafkaFetchBytes / all.size | 0, kafkaPartitionFetchBytes),
      closed: () => all.delete(name),
    });
    all.set(name, fetcher);
    return fetcher;
  };
}
