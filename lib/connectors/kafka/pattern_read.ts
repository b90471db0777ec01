/**
 * One read of a source with `topics`. Partition N of the source is partition N of all matching topics, so
 * the routers need not agree on numbers for topics. The topics take turns, and an error stops only one.
 */
import { abortable } from "../../base/abortable.ts";
import { messageOf } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import type { ReadEvent, ReadStart } from "../shared/contract/contract.ts";
import {
  deletedTopic,
  PartitionRead,
  type ReadParts,
} from "./partition_read.ts";
import { topicIdOf } from "./position.ts";
import { hasId, type Topic } from "./topic_client.ts";
import { cursorsIn, TopicCursors } from "./topic_cursors.ts";
import { readsTopic } from "./topic_names.ts";

/** Pause before a source with patterns reads a topic again after an error. */
const kafkaTopicRetryMs = 1_000;

/** The read of one topic. */
interface Follower {
  isIdle: boolean;
  /** The error of an attempt that had no event but a gap. */
  trouble?: string | undefined;
}

/** An event that waits for the host. Without an event, the topic is gone. */
interface Turn {
  readonly name: string;
  readonly event: ReadEvent | undefined;
  readonly done: () => void;
}

export class PatternRead {
  readonly #parts: ReadParts;
  readonly #start: ReadStart;
  readonly #closing = new AbortController();
  readonly #followers = new Map<string, Follower>();
  readonly #turns: Turn[] = [];
  /** Undefined until the read has started. */
  #cursors: TopicCursors | undefined;
  /** Only for a read with `until`, which must not skip a topic. */
  #failure: unknown;
  #wake = () => {};

  constructor(parts: ReadParts, start: ReadStart) {
    this.#parts = parts;
    this.#start = start;
  }

  /** Why a topic cannot be read now. */
  get trouble(): string | undefined {
    return this.#followers.values().find(({ trouble }) => trouble)?.trouble;
  }

  async *events(): AsyncGenerator<ReadEvent> {
    const { signal, until } = this.#start, { running } = this.#parts;
    if (signal.aborted) return;
    signal.addEventListener("abort", this.close);
    running.add(this);
    try {
      yield* this.#begin();
      for (let saidIdle = false; !this.#isClosed;) {
        if (this.#failure) throw this.#failure;
        const turn = this.#turns[0];
        if (turn) {
          saidIdle = false;
          yield this.#withAllCursors(turn);
          this.#turns.shift()?.done();
        } else if (until && this.#followers.size === 0) {
          return yield { kind: "end" };
        } else if (!saidIdle && this.#isIdle()) {
          saidIdle = true;
          yield { kind: "idle" };
        } else await new Promise<void>((resolve) => this.#wake = resolve);
      }
    } catch (error) {
      if (!this.#isClosed) throw error;
    } finally {
      this.close();
    }
  }

  /** Begins to read the topics that are new to a running read. */
  add(topics: readonly Topic[]): void {
    if (this.#cursors && !this.#start.until) this.#followAll(topics);
  }

  /** Idempotent. */
  readonly close = (): void => {
    this.#closing.abort();
    this.#start.signal.removeEventListener("abort", this.close);
    this.#parts.running.delete(this);
    for (const { done } of this.#turns.splice(0)) done();
    this.#wake();
  };

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  #isIdle(): boolean {
    return this.#followers.values()
      .every(({ isIdle, trouble }) => isIdle || trouble);
  }

  /** Also follows the topics that only the cursor has, so that their reads report the gap. */
  async *#begin(): AsyncGenerator<ReadEvent> {
    const { options, lookups } = this.#parts, { signal } = this.#closing;
    const topics = await abortable(lookups.all(), signal);
    const stored = cursorsIn(this.#start.cursor);
    const single = stored.get(""), id = topicIdOf(single);
    if (id) {
      const topic = topics.find((each) => hasId(each, id));
      if (topic) stored.set(topic.name, single!);
      else if (!await abortable(lookups.hasTopicId(id), signal)) {
        yield deletedTopic(single!);
      }
    }
    const kept = [...stored].filter(([name]) =>
      name !== "" && readsTopic(options, name)
    );
    this.#cursors = new TopicCursors(new Map(kept));
    for (const [name] of kept) void this.#follow(name);
    this.#followAll(topics);
  }

  #followAll(topics: readonly Topic[]): void {
    for (const { name, leaders } of topics) {
      if (this.#start.partition >= leaders.length) continue;
      if (!this.#followers.has(name)) void this.#follow(name);
    }
  }

  /** Reads a topic until it is gone or at its end. After an error it continues behind its last event. */
  async #follow(name: string): Promise<void> {
    const follower: Follower = { isIdle: false };
    this.#followers.set(name, follower);
    while (!this.#isClosed) {
      const attempt = { hadEvent: false };
      try {
        await this.#read(name, follower, attempt);
        break;
      } catch (error) {
        if (this.#start.until) this.#failure ??= error;
        follower.isIdle = false;
        follower.trouble = attempt.hadEvent ? undefined : messageOf(error);
        this.#wake();
        await pause(kafkaTopicRetryMs, this.#closing.signal);
      }
    }
    this.#followers.delete(name);
    this.#wake();
  }

  async #read(
    name: string,
    follower: Follower,
    attempt: { hadEvent: boolean },
  ): Promise<void> {
    const read = new PartitionRead(
      { ...this.#parts, options: { ...this.#parts.options, topic: name } },
      {
        ...this.#start,
        cursor: this.#cursors!.get(name),
        signal: this.#closing.signal,
      },
    );
    for await (const event of read.events()) {
      if (event.kind === "end") return;
      // Each attempt repeats a gap, until a cursor follows it.
      attempt.hadEvent ||= event.kind !== "gap";
      follower.trouble = undefined;
      follower.isIdle = event.kind === "idle";
      if (follower.isIdle) this.#wake();
      else await this.#offer(name, event);
    }
    if (this.#cursors!.get(name)) await this.#offer(name, undefined);
  }

  /** Resolves when the host asks for the event after this one. */
  #offer(name: string, event: ReadEvent | undefined): Promise<void> {
    return new Promise((done) => {
      if (this.#isClosed) return done();
      this.#turns.push({ name, event, done });
      this.#wake();
    });
  }

  #withAllCursors({ name, event }: Turn): ReadEvent {
    const cursors = this.#cursors!, textWith = cursors.textWith(name);
    if (event?.kind === "records") {
      const { batch, cursorAfter } = event;
      cursors.set(name, cursorAfter(batch.count - 1));
      return { ...event, cursorAfter: composed(textWith, cursorAfter) };
    }
    if (event && event.kind !== "progress") return event;
    cursors.set(name, event?.cursor);
    return { kind: "progress", cursor: textWith(event?.cursor) };
  }
}

/** This closure is made here, so that it keeps no batch in memory. */
function composed(
  textWith: (cursor: string) => string,
  cursorAfter: (i: number) => string,
): (i: number) => string {
  return (i) => textWith(cursorAfter(i));
}
