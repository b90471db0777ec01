/**
 * One read of a partition. It finds its position, follows the partition's leader, and recovers if the
 * log no longer has the position. Any error ends only this read.
 */
import { abortable } from "../../base/abortable.ts";
import { viewOf } from "../../core/records/byte_writer.ts";
import type {
  ReadEvent,
  ReadGap,
  ReadStart,
  StageContext,
} from "../shared/contract/contract.ts";
import { brokerFault } from "./broker_errors.ts";
import type { BrokerFetcher, Subscription } from "./broker_fetcher.ts";
import type { ByteBudget } from "./byte_budget.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import { passDamage } from "./damaged_batch.ts";
import type { SourceOptions } from "./definition.ts";
import type { EpochEnds } from "./epoch_ends.ts";
import { FetchedRecords } from "./fetched_records.ts";
import { hasOtherMessage } from "./marks.ts";
import {
  cursorOf,
  needsMarks,
  originOf,
  type Position,
  positionOf,
  topicIdOf,
} from "./position.ts";
import { existing, hasId, leaderOf, type Topic } from "./topic_client.ts";
import { cursorFor, cursorsIn } from "./topic_cursors.ts";
import type { TopicLookups } from "./topic_lookups.ts";

/** The reads of a source share these parts. */
export interface ReadParts {
  readonly options: SourceOptions;
  readonly stage: StageContext;
  readonly lookups: TopicLookups;
  readonly group: ConsumerGroup | undefined;
  readonly fetcherOf: (address: string) => BrokerFetcher;
  /** For the events that the host has not sent yet, and the unpacked batches behind them. */
  readonly decoded: ByteBudget;
  readonly epochEnds: EpochEnds;
  readonly running: Set<{ close(): void }>;
}

/** A position that the log does not have. */
interface Missing {
  readonly offset: number;
  /** The offset from which the log differs from what was read, or -1 if it is not known. */
  readonly divergesAt: number;
}

/** A position at which the leader has a damaged batch. */
interface Damaged {
  readonly damagedAt: Position;
}

export class PartitionRead {
  readonly #parts: ReadParts;
  readonly #start: ReadStart;
  #subscription: Subscription | undefined;
  /** This read's part of `decoded`. */
  #heldBytes = 0;
  #isClosed = false;
  /** A read with `until` ends at this offset. The offset before it can be the marker of a transaction. */
  #endOffset = Infinity;
  /** Ends the wait for an answer, and the wait for memory. */
  #wake = nothing;
  #decode = nothing;

  constructor(parts: ReadParts, start: ReadStart) {
    this.#parts = parts;
    this.#start = start;
  }

  /** With the option `topics`, it returns without `end` if the partition is gone. */
  async *events(): AsyncGenerator<ReadEvent> {
    const { options, stage, fetcherOf, lookups, running } = this.#parts;
    const { partition, signal, until, wasReset } = this.#start;
    const cursor = cursorFor(cursorsIn(this.#start.cursor), options.topic);
    if (signal.aborted) return;
    signal.addEventListener("abort", this.close);
    running.add(this);
    try {
      const found = await abortable(lookups.find(options.topic), signal);
      const wasDeleted = yield* this.#deletion(cursor, found);
      const isThere = found && partition < found.leaders.length;
      if (options.topics && !isThere && (wasDeleted || !cursor)) return;
      let topic = existing(options, found);
      const origin = originOf(topic, partition, cursor);
      const records = new FetchedRecords(options, stage, partition, origin);
      let position = positionOf(origin, cursor);
      if (!position) {
        // The group can still have the offsets from before the reset, or of the deleted topic.
        const asksGroup = !wasReset && !wasDeleted;
        position = await abortable(
          startPosition(this.#parts, topic, partition, asksGroup),
          signal,
        );
        yield { kind: "progress", cursor: cursorOf(origin, position) };
      }
      if (until) {
        const end = lookups.endPosition(topic, partition);
        this.#endOffset = (await abortable(end, signal)).offset;
      }
      while (!this.#isClosed) {
        const leader = leaderOf(topic, partition);
        this.#subscription = fetcherOf(leader.address).subscribe(
          { topic, partition, leaderEpoch: leader.epoch, position },
          () => this.#wake(),
        );
        records.mark = position.mark;
        const obstacle: Missing | Damaged | undefined = yield* this.#follow(
          records,
          origin,
          position,
          (mark) =>
            hasOtherMessage(this.#parts, topic, partition, origin, mark),
        );
        this.#subscription.close();
        if (!obstacle) break;
        if ("damagedAt" in obstacle) {
          const at: Position = { ...obstacle.damagedAt, mark: records.mark };
          [topic, position] = yield* passDamage(
            lookups,
            this.#start,
            topic,
            origin,
            at,
          );
        } else {
          position = yield* this.#recover(
            topic,
            origin,
            obstacle,
            records.mark,
          );
        }
        yield { kind: "progress", cursor: cursorOf(origin, position) };
      }
      if (!this.#isClosed) yield { kind: "end" };
    } catch (error) {
      if (!this.#isClosed) throw brokerFault(options, error);
    } finally {
      this.close();
    }
  }

  /** Frees all that the read has, also if the host never asks for another event. Idempotent. */
  readonly close = (): void => {
    this.#isClosed = true;
    this.#start.signal.removeEventListener("abort", this.close);
    this.#parts.running.delete(this);
    this.#subscription?.close();
    this.#parts.decoded.cancel(this.#decode);
    this.#hold(0);
    this.#wake();
    this.#decode();
  };

  /** Reports if the topic of the cursor is gone. If that topic still exists, only the option has changed. */
  async *#deletion(
    cursor: string | undefined,
    found: Topic | undefined,
  ): AsyncGenerator<ReadEvent, boolean> {
    const { options: { topic, topics }, lookups } = this.#parts;
    const id = topicIdOf(cursor);
    if (!id || hasId(found, id)) return false;
    if (await abortable(lookups.hasTopicId(id), this.#start.signal)) {
      return false;
    }
    yield deletedTopic(cursor!, topics && topic);
    return true;
  }

  /** Yields the events of the subscription, until the read is closed or at its end, or cannot read at its position. */
  async *#follow(
    records: FetchedRecords,
    origin: string,
    position: Position,
    isReplaced: (mark: string) => Promise<boolean>,
  ): AsyncGenerator<ReadEvent, Missing | Damaged | undefined> {
    const subscription = this.#subscription!, { epochEnds } = this.#parts;
    while (!this.#isClosed) {
      const answer = subscription.peek();
      const isUsable = answer?.kind === "messages" ||
        answer?.kind === "nothing" || answer?.kind === "damaged";
      if (isUsable && subscription.hasPaused() && records.mark) {
        if (await abortable(isReplaced(records.mark), this.#start.signal)) {
          return { offset: position.offset, divergesAt: -1 };
        }
        continue;
      }
      switch (answer?.kind) {
        case undefined:
          await new Promise<void>((resolve) => this.#wake = resolve);
          break;
        case "nothing":
          subscription.finish();
          if (this.#start.until) return;
          yield { kind: "idle" };
          break;
        case "messages":
          if (answer.next.epoch !== position.epoch) {
            epochEnds.note(
              origin,
              position,
              viewOf(answer.bytes.subarray(0, answer.length)),
            );
          }
          records.load(answer, position);
          position = answer.next;
          while (records.hasNext && !this.#isClosed) {
            yield this.#inTurn(records);
            if (records.openBytes === 0) this.#hold(0);
          }
          if (position.offset >= this.#endOffset) return;
          break;
        case "missing": {
          const { shared } = answer;
          const divergesAt = shared
            ? epochEnds.divergence(origin, position, shared)
            : -1;
          return { offset: position.offset, divergesAt };
        }
        case "damaged":
          return { damagedAt: position };
        case "failed":
          throw answer.error;
        default:
          return answer satisfies never;
      }
    }
  }

  #inTurn(records: FetchedRecords): ReadEvent | Promise<ReadEvent> {
    // An open batch keeps its memory. If it waited for more, all reads could wait for each other.
    if (records.openBytes > 0 || this.#parts.decoded.hasRoom) {
      return this.#next(records);
    }
    return new Promise((resolve) => {
      this.#decode = () => {
        // This closure reaches the event, which an idle read must not keep in memory.
        this.#decode = nothing;
        resolve(Promise.try(() => this.#next(records)));
      };
      this.#parts.decoded.whenFree(this.#decode);
    });
  }

  #next(records: FetchedRecords): ReadEvent {
    if (this.#isClosed) throw new Error("the read is closed");
    const event = records.next();
    const bytes = event.kind === "records" ? event.batch.byteLength() : 0;
    this.#hold(bytes + records.openBytes);
    if (!records.hasNext) this.#subscription!.finish();
    return event;
  }

  #hold(bytes: number): void {
    const more = bytes - this.#heldBytes;
    this.#heldBytes = bytes;
    if (more < 0) this.#parts.decoded.free(-more);
    else this.#parts.decoded.add(more);
  }

  /** Reports the gap, and returns where to continue. */
  async *#recover(
    topic: Topic,
    origin: string,
    { offset: cursor, divergesAt }: Missing,
    mark: string | undefined,
  ): AsyncGenerator<ReadEvent, Position> {
    const { partition, signal } = this.#start, { lookups } = this.#parts;
    // A former leader lacks the latest messages, but they are not lost.
    await abortable(lookups.requireLeader(topic, partition), signal);
    const first = await abortable(
      lookups.firstPosition(topic, partition),
      signal,
    );
    // A new topic has the epochs of the old one, so they do not show where the logs differ.
    const mayBeNew = needsMarks(origin);
    const offset = Math.max(mayBeNew ? -1 : divergesAt, first.offset);
    const place = `partition ${partition} of topic "${topic.name}"`;
    if (offset !== cursor) {
      yield {
        kind: "gap",
        id: `${origin} at ${cursor}${mark ? ` after ${mark}` : ""}`,
        what: offset > cursor
          ? `Kafka deleted the offsets ${cursor} to ${
            offset - 1
          } in ${place} before they were read. Their messages are lost`
          : `Kafka has truncated ${place}, and lost its latest messages${
            mayBeNew ? ", or the topic was created again" : ""
          }. The source goes back from offset ${cursor} to ${offset}`,
      };
    }
    return { epoch: -1, offset };
  }
}

/** Where a partition without a cursor starts. */
export async function startPosition(
  { options, lookups, group }: ReadParts,
  topic: Topic,
  partitionIndex: number,
  asksGroup: boolean,
): Promise<Position> {
  const committed = asksGroup && group
    ? await group.positionOf({ name: topic.name, partitionIndex })
    : undefined;
  return committed ??
    await lookups.firstPosition(topic, partitionIndex, options.since);
}

/** The partitions of a topic share the gap, unless a later topic can have the same id. */
export function deletedTopic(cursor: string, name?: string): ReadGap {
  const topic = name ? `"${name}"` : "that the source read before";
  return {
    kind: "gap",
    id: `${needsMarks(cursor) ? cursor : `kafka:${topicIdOf(cursor)}`} deleted`,
    what:
      `The Kafka topic ${topic} was deleted or created again. Its unread messages are lost, if it had any`,
  };
}

function nothing(): void {}
