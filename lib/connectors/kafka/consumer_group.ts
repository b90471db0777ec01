/**
 * The offsets of a consumer group. The source does not join the group, and its own cursors decide where it
 * resumes. So no record waits for a commit, and a commit that fails only causes a warning.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { inTime, pause } from "../../base/pause.ts";
import { noteLeftOutData } from "../../base/left_out_data.ts";
import type { ReadStart, StageContext } from "../shared/contract/contract.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import { brokerFault } from "./broker_errors.ts";
import type { SourceOptions } from "./definition.ts";
import { originOf, type Position, positionOf } from "./position.ts";
import { describeGroups, offsetCommit, offsetFetch } from "./requests.ts";
import {
  byPartition,
  byTopic,
  sharedRequest,
  type TopicPartition,
} from "./shared_request.ts";
import { lacksRight } from "./topic_checks.ts";
import { TopicClient } from "./topic_client.ts";
import { cursorFor, cursorsIn } from "./topic_cursors.ts";
import type { TopicLookups } from "./topic_lookups.ts";
import { ProtocolError } from "./wire/errors.ts";

/** Time between two commits of a source to its group, and the time for the last commit when it stops. */
const kafkaCommitMs = 1_000;
const kafkaLastCommitMs = 1_000;
/** Age at which a source commits an offset again. Kafka forgets it after 7 days by default. */
const kafkaCommitAgeMs = 600_000;

/** A partition of the source on this router. */
interface Kept {
  readonly cursor: string | undefined;
  /** When Kafka last took this cursor. */
  committedMs: number;
  /** Aborts when the read ends. */
  readonly signal: AbortSignal;
}

type Coded = { readonly errorCode: number };
type GroupAnswer = Coded & {
  readonly topics: readonly { readonly partitions: readonly Coded[] }[];
};

const authorStart = "conveyor ";

export class ConsumerGroup {
  readonly #options: SourceOptions;
  readonly #name: string;
  readonly #lookups: TopicLookups;
  readonly #log: StageContext["log"];
  /** Kafka stores this text with each offset. */
  readonly #author: string;
  readonly #client: TopicClient;
  readonly #closing = new AbortController();
  readonly #kept = new Map<number, Kept>();
  readonly #offsets = sharedRequest(
    this.#closing.signal,
    (asked: readonly TopicPartition[]) => this.#fetch(asked),
  );
  /** Tries once to commit the stored cursors. Never rejects. */
  readonly flush: () => Promise<void> = sharedRequest<void, void>(
    this.#closing.signal,
    () => this.#commitDue(),
  );
  #committing: Promise<void> | undefined;
  #warning: string | undefined;
  #hasWarnedOfAuthor = false;

  constructor(
    options: SourceOptions,
    lookups: TopicLookups,
    stage: StageContext,
  ) {
    this.#options = options;
    this.#name = options.group!;
    this.#lookups = lookups;
    this.#log = stage.log;
    this.#author = `${authorStart}${stage.pipelineId}/${stage.stageId}`;
    this.#client = new TopicClient(options);
  }

  /** Undefined if the group has no offset for the partition. */
  async positionOf(asked: TopicPartition): Promise<Position | undefined> {
    const found = (await this.#offsets(asked))(asked);
    if (!found || found.committedOffset < 0n) return undefined;
    const author = found.metadata;
    const isOfOther = author.startsWith(authorStart) && author !== this.#author;
    if (isOfOther && !this.#hasWarnedOfAuthor) {
      this.#hasWarnedOfAuthor = true;
      this.#log.warn(
        'Messages skipped: a partition starts at the offset of another source. If both need all messages, give each its own "group"',
        { group: this.#name, source: author.slice(authorStart.length) },
      );
      noteLeftOutData(this.#log, "shared_group", { group: this.#name });
    }
    return { epoch: -1, offset: Number(found.committedOffset) };
  }

  /** Throws if the login may not read the offsets. Returns warnings about the commits. */
  async check(): Promise<readonly string[]> {
    const { members, rights } = await this.#ask(
      async (connection) => {
        const { groups } = await describeGroups(connection, {
          groups: [this.#name],
        });
        return { ...groups[0]!, topics: [] };
      },
    ).catch((error) => {
      throw brokerFault(this.#options, error);
    });
    const group = quote(this.#name);
    return [
      lacksRight(rights, "Read") &&
      `The source cannot commit to the group ${group}: the login lacks the right "Read"; add it with kafka-acls.sh`,
      members.length > 0 && hasMembers(this.#name),
    ].filter((warning) => warning !== false);
  }

  /** Commits the cursors of this read from now on. An idle partition has only the cursor of its start. */
  watch({ partition, cursor, signal }: ReadStart): void {
    this.#kept.set(partition, { cursor, committedMs: -Infinity, signal });
    this.#committing ??= this.#keepCommitting();
  }

  stored(partition: number, cursor: string): void {
    const kept = this.#kept.get(partition);
    if (!kept) return;
    this.#kept.set(partition, { ...kept, cursor, committedMs: -Infinity });
  }

  /** Commits the last cursors, if the brokers answer in time. */
  async close(): Promise<void> {
    this.#closing.abort();
    await inTime(kafkaLastCommitMs, this.flush());
    this.#client.close();
  }

  async #keepCommitting(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      await pause(kafkaCommitMs, signal);
      if (!signal.aborted) await this.flush();
    }
  }

  async #commitDue(): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    const due = [...this.#kept].filter(([, kept]) => isDue(kept, nowMs));
    if (due.length === 0) return;
    const reason = await this.#commit(due).then(
      () => undefined,
      (error) => messageOf(brokerFault(this.#options, error)),
    );
    this.#report(reason);
    for (const [, kept] of due) {
      if (!reason || kept.signal.aborted) kept.committedMs = nowMs;
    }
  }

  /** Logs each reason once. */
  #report(reason: string | undefined): void {
    if (reason && reason !== this.#warning && !this.#client.isClosed) {
      this.#log.warn("Offsets not committed", { group: this.#name, reason });
    }
    this.#warning = reason;
  }

  /** A commit names a topic, so it leaves out the cursor of an earlier topic with that name. */
  async #commit(due: readonly (readonly [number, Kept])[]): Promise<void> {
    const topics = await this.#lookups.all();
    const entries = due.flatMap(([partitionIndex, kept]) => {
      const cursors = cursorsIn(kept.cursor);
      return topics.flatMap((topic) => {
        const cursor = cursorFor(cursors, topic.name);
        const at = positionOf(originOf(topic, partitionIndex, cursor), cursor);
        return at === undefined ? [] : {
          name: topic.name,
          partitionIndex,
          committedOffset: BigInt(at.offset),
          committedLeaderEpoch: at.epoch,
          committedMetadata: this.#author,
        };
      });
    });
    if (entries.length === 0) return;
    await this.#ask(async (connection) => {
      const answer = await offsetCommit(
        connection,
        { group: this.#name, topics: byTopic(entries) },
      );
      return { errorCode: 0, topics: answer.topics };
    });
  }

  async #fetch(asked: readonly TopicPartition[]) {
    const topics = byTopic(asked).map(({ name, partitions }) => ({
      name,
      partitionIndexes: partitions.map((each) => each.partitionIndex),
    }));
    const answer = await this.#ask((connection) =>
      offsetFetch(connection, { group: this.#name, topics })
    );
    return byPartition(answer.topics);
  }

  /** Waits a while for a coordinator, which Kafka sets up at its first use. Throws the first error code. */
  #ask<Answer extends GroupAnswer>(
    request: (connection: BrokerConnection) => Promise<Answer>,
  ): Promise<Answer> {
    const client = this.#client;
    return client.patiently(async () => {
      const address = await client.coordinator("group", this.#name);
      const answer = await request(await client.connectionTo(address));
      const failed = [
        answer,
        ...answer.topics.flatMap(({ partitions }) => partitions),
      ]
        .find(({ errorCode }) => errorCode !== 0);
      if (failed) throw this.#fault(new ProtocolError(failed.errorCode));
      return answer;
    });
  }

  #fault(error: ProtocolError): Error {
    if (!/MEMBER|GENERATION|REBALANCE/.test(error.apiId)) return error;
    return new ConveyorError(Code.FailedPrecondition, hasMembers(this.#name));
  }
}

function hasMembers(group: string): string {
  return `The group ${
    quote(group)
  } has members. As soon as they leave, the source overwrites their offsets, and they skip what it has read. Stop them for good, or choose another "group"`;
}

/** Another router may have the partition of a read that has ended. So its last cursor gets only one try. */
function isDue({ cursor, committedMs, signal }: Kept, nowMs: number): boolean {
  if (cursor === undefined) return false;
  return signal.aborted
    ? committedMs === -Infinity
    : nowMs - committedMs >= kafkaCommitAgeMs;
}
