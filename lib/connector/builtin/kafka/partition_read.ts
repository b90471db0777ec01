/**
 * One read of a partition. It finds its position, follows the partition's leader, and recovers if the
 * log no longer has the position. Any error ends only this read.
 */
import { abortable } from "../../../base/abortable.ts";
import type { ReadEvent, ReadStart, StageContext } from "../../contract.ts";
import { brokerFault } from "./broker_errors.ts";
import type { BrokerFetcher, Subscription } from "./broker_fetcher.ts";
import type { ByteBudget } from "./byte_budget.ts";
import type { SourceOptions } from "./definition.ts";
import { FetchedRecords } from "./fetched_records.ts";
import { cursorOf, type Position, positionOf, topicIdOf } from "./position.ts";
import { existing, type Leader, type Topic } from "./topic_client.ts";
import type { TopicLookups } from "./topic_lookups.ts";

/** The reads of a source share these parts. */
export interface ReadParts {
  readonly options: SourceOptions;
  readonly stage: StageContext;
  readonly lookups: TopicLookups;
  readonly fetcherOf: (address: string, topicId: string) => BrokerFetcher;
  /** For the events that the host has not sent yet, and the unpacked batches behind them. */
  readonly decoded: ByteBudget;
  readonly running: Set<PartitionRead>;
}

/** A position that the log does not have. */
interface Missing {
  readonly offset: number;
  /** The offset from which the log differs from what was read, or -1 if it is not known. */
  readonly divergesAt: number;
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

  async *events(): AsyncGenerator<ReadEvent> {
    const { options, stage, fetcherOf, lookups, running } = this.#parts;
    const { partition, cursor, signal, until } = this.#start;
    if (signal.aborted) return;
    signal.addEventListener("abort", this.close);
    running.add(this);
    try {
      const { id, leaders } = yield* this.#topic();
      const leader = leaders[partition];
      if (!leader) throw new Error(`partition ${partition} has no leader`);
      const origin = `kafka:${id}:${partition}`;
      const records = new FetchedRecords(options, stage, partition, origin);
      let position = positionOf(origin, cursor);
      if (!position) {
        position = await this.#firstPosition(leader, options.since);
        yield { kind: "progress", cursor: cursorOf(origin, position) };
      }
      if (until) {
        const end = lookups.endPosition(partition, leader);
        this.#endOffset = (await abortable(end, signal)).offset;
      }
      while (!this.#isClosed) {
        this.#subscription = fetcherOf(leader.address, id).subscribe(
          { partition, leaderEpoch: leader.epoch, position },
          () => this.#wake(),
        );
        const missing: Missing | undefined = yield* this.#follow(
          records,
          position,
        );
        this.#subscription.close();
        if (!missing) break;
        position = yield* this.#recover(leader, origin, missing);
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

  /** Describes the topic. If the topic of the cursor still exists, only the option has changed. */
  async *#topic(): AsyncGenerator<ReadEvent, Topic> {
    const { options, lookups } = this.#parts;
    const { cursor, signal } = this.#start;
    const found = await abortable(lookups.find(), signal);
    const id = topicIdOf(cursor);
    if (
      id && id !== found?.id && !await abortable(lookups.hasTopicId(id), signal)
    ) {
      yield {
        kind: "gap",
        id: `kafka:${id} deleted`,
        what:
          `The Kafka topic that the source read before was deleted or created again. Its unread messages are lost, if it had any`,
      };
    }
    return existing(options, found);
  }

  /** Yields the events of the subscription, until the read is closed or at its end, or its position is missing. */
  async *#follow(
    records: FetchedRecords,
    position: Position,
  ): AsyncGenerator<ReadEvent, Missing | undefined> {
    const subscription = this.#subscription!;
    while (!this.#isClosed) {
      const answer = subscription.peek();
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
          records.load(answer, position);
          position = answer.next;
          yield* this.#decoded(records);
          if (position.offset >= this.#endOffset) return;
          break;
        case "missing": {
          // If the broker has lost the whole epoch, the logs can differ before `shared`.
          const { shared } = answer, { epoch, offset } = position;
          const divergesAt = shared?.epoch === epoch ? shared.offset : -1;
          return { offset, divergesAt };
        }
        case "failed":
          throw answer.error;
        default:
          return answer satisfies never;
      }
    }
  }

  async *#decoded(records: FetchedRecords): AsyncGenerator<ReadEvent> {
    while (records.hasNext && !this.#isClosed) {
      // An open batch keeps its memory. If it waited for more, all reads could wait for each other.
      yield records.openBytes > 0 ? this.#next(records) : this.#inTurn(records);
      if (records.openBytes === 0) this.#hold(0);
    }
  }

  #inTurn(records: FetchedRecords): Promise<ReadEvent> {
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
    const known = records.repeatedHeader;
    const event = records.next();
    if (records.repeatedHeader !== known) {
      this.#parts.stage.log.warn(
        "Header values dropped: a message repeats a name, and only the last value arrives",
        { header: records.repeatedHeader },
      );
    }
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

  #firstPosition(leader: Leader, sinceMs?: number): Promise<Position> {
    const { partition, signal } = this.#start;
    const { lookups } = this.#parts;
    return abortable(lookups.firstPosition(partition, leader, sinceMs), signal);
  }

  /** Reports the gap, and returns where to continue. */
  async *#recover(
    leader: Leader,
    origin: string,
    { offset: cursor, divergesAt }: Missing,
  ): AsyncGenerator<ReadEvent, Position> {
    const { topic } = this.#parts.options;
    const first = await this.#firstPosition(leader);
    const offset = Math.max(divergesAt, first.offset);
    const place = `partition ${this.#start.partition} of topic "${topic}"`;
    if (offset !== cursor) {
      yield {
        kind: "gap",
        id: `${origin} at ${cursor}`,
        what: offset > cursor
          ? `Kafka deleted the offsets ${cursor} to ${
            offset - 1
          } in ${place} before they were read. Their messages are lost`
          : `Kafka has truncated ${place}, and lost its latest messages. The source goes back from offset ${cursor} to ${offset}`,
      };
    }
    return { epoch: -1, offset };
  }
}

function nothing(): void {}
