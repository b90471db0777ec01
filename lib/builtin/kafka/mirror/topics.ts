/** Names, creates and opens the topic of a table. */
import { systemClock } from "../../../base/clock.ts";
import { quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { targetName } from "../../../mirror/options.ts";
import { mirrorStop, tableLabel } from "../../../mirror/stops.ts";
import type { StageName, TableName } from "../../../connector/contract.ts";
import { wordsOf } from "../broker_errors.ts";
import type { SinkOptions } from "../definition.ts";
import { kafkaRequestTimeoutMs, kafkaRetryMs } from "../limits.ts";
import { createTopics } from "../requests.ts";
import { requireRight } from "../topic_checks.ts";
import type { TopicClient } from "../topic_client.ts";
import { PartitionLog } from "./partition_log.ts";
import { checksumOf, type Stamp } from "./stamp.ts";
import { ProtocolError } from "../wire/errors.ts";

export interface Mirror {
  readonly options: SinkOptions;
  readonly stage: StageName;
  readonly client: TopicClient;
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
  // A topic that is missing stops the mirror, so no broker may know it.
  const found = await client.find(true, name) ??
    (await client.preferNewer(name, () => true) &&
      await client.find(true, name));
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
  const partitions: Partition[] = [];
  let known: Stamp | undefined;
  let hasOtherOwner = false, hasForeignMessages = false;
  for (const [partition, leader] of found.leaders.entries()) {
    if (!leader) throw new ProtocolError("LEADER_NOT_AVAILABLE");
    const log = new PartitionLog(client, {
      topic: name,
      topicId: found.id,
      partition,
      leader,
    });
    const last = await log.last(), stamp = last?.stamp;
    if (stamp && stamp.owner !== owner) hasOtherOwner = true;
    if (last && !stamp) hasForeignMessages = true;
    known ??= stamp;
    partitions.push({
      log,
      origin: stamp?.origin ?? "",
      position: stamp?.position ?? "",
    });
  }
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
    hasOtherOwner,
    hasForeignMessages,
  };
}

/** Creates a compacted topic with the broker's numbers of partitions and replicas, and opens it. */
export async function createTopic(
  mirror: Mirror,
  table: TableName,
  signal: AbortSignal,
): Promise<MirrorTopic> {
  await requestTopic(mirror, table, false);
  // The brokers learn of a new topic a little later.
  const lastTryMs = systemClock.monotonicMs() + kafkaRequestTimeoutMs;
  for (let waitMs = 5;; waitMs = Math.min(2 * waitMs, kafkaRetryMs)) {
    try {
      const topic = await openTopic(mirror, table);
      if (topic) return topic;
      throw new ProtocolError("UNKNOWN_TOPIC_OR_PARTITION");
    } catch (error) {
      const isEarly = error instanceof ProtocolError && error.canRetry;
      if (!isEarly || systemClock.monotonicMs() > lastTryMs) throw error;
    }
    await pause(waitMs, signal);
  }
}

/** With `isTrial`, the broker only checks the request. */
export async function requestTopic(
  { options, client }: Mirror,
  table: TableName,
  isTrial: boolean,
): Promise<void> {
  const name = topicName(options, table);
  const topic = {
    name,
    configs: [{ name: "cleanup.policy", value: "compact" }],
  };
  const error = await client.patiently(async () => {
    const { topics } = await createTopics(await client.controller(), {
      topics: [topic],
      isTrial,
    });
    const { errorCode, errorMessage } = topics[0]!;
    const error = errorCode !== 0 && new ProtocolError(errorCode, errorMessage);
    if (error && error.canRetry) throw error;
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
  const sqlName = [table.schema, table.name].map((name) =>
    `"${name.replaceAll('"', '""')}"`
  ).join(".");
  return `Updates of table ${
    tableLabel(table)
  } can omit large values. The mirror then reads them from the topic, which is slow. ` +
    `Run at the source, also for each partition: alter table ${sqlName} replica identity full`;
}
