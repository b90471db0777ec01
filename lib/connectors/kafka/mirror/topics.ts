/** Names, creates and opens the topic of a table. */
import { systemClock } from "../../../base/clock.ts";
import { quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { targetName } from "../../shared/mirror/options.ts";
import {
  fullIdentityAdvice,
  mirrorStop,
  tableLabel,
} from "../../shared/mirror/stops.ts";
import type { StageName, TableName } from "../../shared/contract/contract.ts";
import { wordsOf } from "../broker_errors.ts";
import type { SinkOptions } from "../definition.ts";
import { kafkaRequestTimeoutMs, kafkaRetryMs } from "../limits.ts";
import { requireRight } from "../topic_checks.ts";
import { topicIn } from "../topic_client.ts";
import type { MirrorClient } from "./mirror_client.ts";
import { PartitionLog } from "./partition_log.ts";
import { checksumOf } from "./stamp.ts";
import { ProtocolError } from "../wire/errors.ts";

export interface Mirror {
  readonly options: SinkOptions;
  readonly stage: StageName;
  readonly client: MirrorClient;
}

export interface MirrorTopic {
  readonly name: string;
  /** Changes when the topic is created again. */
  readonly id: string;
  readonly nameId: string;
  readonly table: TableName;
  readonly owner: string;
  readonly partitions: readonly Partition[];
  /** The number of partitions that get keys. With another number, a key would have messages in two. */
  readonly spread: number;
  /** True if a partition ended with a message that this mirror did not write. */
  readonly hasOtherOwner: boolean;
  readonly hasForeignMessages: boolean;
}

export interface Partition {
  readonly log: PartitionLog;
  /** Those of the last message that is stored or queued. */
  origin: string;
  position: string;
}

export function withTemplate(options: SinkOptions): SinkOptions {
  return { ...options, topic: options.topic || "{{schema}}.{{table}}" };
}

/** Characters that Kafka refuses become "_". */
export function topicName({ topic }: SinkOptions, table: TableName): string {
  return targetName(topic, table).replace(/[^\w.-]/g, "_");
}

/** Undefined if the topic does not exist. */
export async function openTopic(
  { options, stage, client }: Mirror,
  table: TableName,
): Promise<MirrorTopic | undefined> {
  const name = topicName(options, table);
  const found = topicIn(await client.describe(name), name, options);
  if (!found) return undefined;
  requireRight(name, found.rights, "Write");
  requireRight(name, found.rights, "Read");
  const owner = checksumOf(
    stage.pipelineId,
    stage.stageId,
    table.schema,
    table.name,
    options.envelope,
    ...options.registry ? [options.key_schema ? "avro keys" : "avro"] : [],
  );
  const ends = await Promise.all(
    found.leaders.map(async (leader, partition) => {
      if (!leader) throw new ProtocolError("LEADER_NOT_AVAILABLE");
      const place = { topic: name, topicId: found.id, partition, leader };
      const log = new PartitionLog(client, place), last = await log.last();
      return { log, stamp: last?.stamp, isForeign: last && !last.stamp };
    }),
  );
  const partitions = ends.map(({ log, stamp }) => ({
    log,
    origin: stamp?.origin ?? "",
    position: stamp?.position ?? "",
  }));
  const known = ends.find(({ stamp }) => stamp)?.stamp;
  const spread = Math.min(known?.partitions ?? Infinity, partitions.length);
  const { id, nameId } = found;
  return {
    name,
    id,
    nameId,
    table,
    owner,
    partitions,
    spread,
    hasOtherOwner: ends.some(({ stamp }) => stamp && stamp.owner !== owner),
    hasForeignMessages: ends.some(({ isForeign }) => isForeign),
  };
}

/**
 * Creates compacted topics with the broker's numbers of partitions and replicas, and opens them. Resolves with
 * the outcome for each table.
 */
export async function createTopics(
  mirror: Mirror,
  tables: readonly TableName[],
): Promise<Promise<MirrorTopic>[]> {
  const requests = tables.map((table) => requestTopic(mirror, table, false));
  await Promise.allSettled(requests);
  const early = new Set<number>();
  const open = async (n: number): Promise<MirrorTopic> => {
    await requests[n];
    try {
      const topic = await openTopic(mirror, tables[n]!);
      if (topic) return topic;
      throw new ProtocolError("UNKNOWN_TOPIC_OR_PARTITION");
    } catch (error) {
      if (error instanceof ProtocolError && error.canRetry) early.add(n);
      throw error;
    }
  };
  const topics = tables.map((_, n) => open(n));
  // The brokers learn of new topics a little later. The time starts again while more of them get ready.
  let lastTryMs = 0, left = Infinity;
  for (let waitMs = 5;; waitMs = Math.min(2 * waitMs, kafkaRetryMs)) {
    await Promise.allSettled(topics);
    const nowMs = systemClock.monotonicMs();
    if (early.size < left) lastTryMs = nowMs + kafkaRequestTimeoutMs;
    left = early.size;
    if (left === 0 || nowMs > lastTryMs) return topics;
    await pause(waitMs, mirror.client.closing);
    for (const n of early) topics[n] = open(n);
    early.clear();
  }
}

/** With `isTrial`, the broker only checks the request. */
export async function requestTopic(
  { options, client }: Mirror,
  table: TableName,
  isTrial: boolean,
): Promise<void> {
  const name = topicName(options, table);
  const error = await client.patiently(async () => {
    const error = await client.create(name, isTrial);
    if (error?.canRetry) throw error;
    return error;
  });
  if (!error || error.apiId === "TOPIC_ALREADY_EXISTS") return;
  throw mirrorStop(
    `Cannot create the topic ${quote(name)} for table ${tableLabel(table)}: ${
      wordsOf(error)
    }. ` +
      'Create it with cleanup.policy=compact, or change the option "topic"',
  );
}

export function fullIdentity(table: TableName): string {
  return `Updates of table ${
    tableLabel(table)
  } can omit large values. The mirror then reads them from the topic, which is slow. ` +
    `Run ${fullIdentityAdvice(table)}`;
}
