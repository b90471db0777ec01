/**
 * Reads topics by partition and offset. The reads of all partitions share their connections, their
 * requests and their memory.
 */
import type {
  Reader,
  ReadEvent,
  SourceDriver,
  StageContext,
} from "../shared/contract/contract.ts";
import { BrokerFetcher } from "./broker_fetcher.ts";
import { ByteBudget } from "./byte_budget.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import type { SourceOptions } from "./definition.ts";
import { EpochEnds } from "./epoch_ends.ts";
import { findTime } from "./find_time.ts";
import { topicLag } from "./lag.ts";
import { kafkaFetchBytes, kafkaPartitionFetchBytes } from "./limits.ts";
import { PartitionRead, type ReadParts } from "./partition_read.ts";
import { PatternRead } from "./pattern_read.ts";
import { Throttle } from "./throttle.ts";
import { checkTopic, checkTopics } from "./topic_checks.ts";
import { TopicClient, topicIn } from "./topic_client.ts";
import { matchesIn, partitionsOf, TopicLookups } from "./topic_lookups.ts";
import { readsTopic } from "./topic_names.ts";
import { withTokens } from "./with_tokens.ts";

/** Bytes that a source has fetched and not decoded. Above them, no fetch starts. */
const kafkaFetchedBytesMax = 4 * 1024 * 1024;
/** Bytes that a source has decoded and not sent. Above them, its partitions wait in turn. */
export const kafkaDecodedBytesMax = 2 * 1024 * 1024;

export const driver: SourceDriver<SourceOptions> = withTokens({
  check: (options, stage) => check(labelled(options), stage),
  findTime: (options, _stage, question) =>
    findTime(labelled(options), question),
  open: (given, stage) => {
    const options = { ...labelled(given), throttle: new Throttle(stage.log) };
    return open(options, stage);
  },
});

/** Errors that concern no single topic name the patterns. */
function labelled(options: SourceOptions): SourceOptions {
  return { ...options, topic: options.topics?.join(", ") ?? options.topic };
}

async function check(
  options: SourceOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  const warnings =
    await (options.topics
      ? checkPatterns(options)
      : checkTopic(options, "Read"));
  if (!options.group) return warnings;
  const group = new ConsumerGroup(options, new TopicLookups(options), stage);
  return [...warnings, ...await group.check().finally(() => group.close())];
}

async function checkPatterns(options: SourceOptions): Promise<string[]> {
  using client = new TopicClient(options);
  const all = await client.topics(null, true), names = matchesIn(all, options);
  const topics = names.map((name) => topicIn(all, name, options)!);
  const unused = options.topics!.filter((pattern) =>
    !names.some((name) => readsTopic({ topic: "", topics: [pattern] }, name))
  );
  return [
    ...await checkTopics(client, topics, "Read"),
    ...unused.map((pattern) =>
      `No topic that the login may see matches "${pattern}" yet`
    ),
  ];
}

function open(options: SourceOptions, stage: StageContext): Reader {
  const lookups = new TopicLookups(options);
  const group = options.group === undefined
    ? undefined
    : new ConsumerGroup(options, lookups, stage);
  const parts: ReadParts = {
    options,
    stage,
    lookups,
    group,
    fetcherOf: fetchers(options),
    decoded: new ByteBudget(kafkaDecodedBytesMax),
    epochEnds: new EpochEnds(),
    running: new Set(),
  };
  const patternReads = () =>
    parts.running.values().filter((read) => read instanceof PatternRead);
  return {
    partitions: async () => {
      const topics = await lookups.all();
      for (const read of patternReads()) read.add(topics);
      return partitionsOf(topics);
    },
    read: (start) => {
      const Read = options.topics ? PatternRead : PartitionRead;
      const events = new Read(parts, start).events();
      // The offsets of the group must not go back.
      if (start.isReread) return events;
      group?.watch(start.isAhead ? { ...start, cursor: undefined } : start);
      return group && start.until ? thenCommitted(events, group) : events;
    },
    stored: (partition, cursor) => group?.stored(partition, cursor),
    skipped: () => patternReads().find(({ trouble }) => trouble)?.trouble,
    lag: topicLag(parts),
    close: async () => {
      for (const read of parts.running) read.close();
      if (group) await group.close();
      lookups.close();
    },
  };
}

/** A read with an end returns when its last cursor is stored. The process may end soon after that. */
async function* thenCommitted(
  events: AsyncIterable<ReadEvent>,
  group: ConsumerGroup,
): AsyncGenerator<ReadEvent> {
  yield* events;
  await group.flush();
}

/** A broker has a fetcher while one of its partitions is read. */
function fetchers(options: SourceOptions): ReadParts["fetcherOf"] {
  const all = new Map<string, BrokerFetcher>();
  const budget = new ByteBudget(kafkaFetchedBytesMax);
  return (address) => {
    const fetcher = all.get(address) ?? new BrokerFetcher({
      options,
      address,
      budget,
      fetchBytes: () =>
        Math.max(kafkaFetchBytes / all.size | 0, kafkaPartitionFetchBytes),
      closed: () => all.delete(address),
    });
    all.set(address, fetcher);
    return fetcher;
  };
}
