/**
 * Fetches the partitions that one broker leads, on two connections. The long poll has the partitions
 * that are at their end. No partition can join a poll that the broker holds, and the broker's work
 * grows with the partitions of a poll. So the short poll has all others: partitions that are behind
 * or busy, and partitions that have missed the start of the long poll.
 *
 * While messages keep coming, a poll asks the broker to collect them. So the thread wakes once for a batch.
 */
import { returnBytes } from "../../base/byte_pool.ts";
import { systemClock } from "../../base/clock.ts";
import { pause } from "../../base/pause.ts";
import { threadCrowd } from "../shared/source/crowd.ts";
import { collectMessagesMs } from "../shared/source/limits.ts";
import { Pace } from "../shared/source/pace.ts";
import type { ByteBudget } from "./byte_budget.ts";
import type { SourceOptions } from "./definition.ts";
import {
  type Fetched,
  type FetchFrom,
  fetchPartitions,
  withheld,
} from "./fetch_request.ts";
import { kafkaBacklogPollMs, kafkaEmptyFetchesMax } from "./limits.ts";
import type { Position } from "./position.ts";
import { TopicClient } from "./topic_client.ts";

/** Time that a broker holds a fetch of idle partitions, and of the others. Then the next one starts. */
export const kafkaLongPollMs = 2_000;
const kafkaShortPollMs = 20;
/** Bytes of messages at which the broker ends the wait of a fetch early. */
const kafkaCollectedBytes = 512 * 1024;
/** Partitions of a fetch that waits at the broker, which checks all at each write. With more, the source waits. */
export const kafkaCollectingPartitionsMax = 64;
/** Time without messages after which a partition counts as idle while others are busy. */
const kafkaIdleMs = 1_000;
/** Least time between two fetches of a connection. It grows with their partitions, as the work does. */
const kafkaPollMsPerPartition = 0.02;
/** A partition that gets messages twice in this time, for each of its broker's partitions, is busy. */
const kafkaBusyMsPerPartition = 0.5;
/** Pause between two fetches after which a read of a topic without an id checks that it is the same topic. */
export const kafkaUnwatchedMs = 500;

export interface FetcherParts {
  readonly options: SourceOptions;
  readonly address: string;
  /** For the answers that are not finished. */
  readonly budget: ByteBudget;
  readonly fetchBytes: () => number;
  /** The last subscription has ended, and the fetcher has closed its connections. */
  readonly closed: () => void;
}

export interface Subscription {
  /** The oldest answer that is not finished. No answer follows `missing`, `damaged` or `failed`. */
  peek(): Fetched | undefined;
  /** Frees the memory of that answer. */
  finish(): void;
  /** True at the first call, and if the fetches have paused since the last call. So they can have missed a deletion. */
  hasPaused(): boolean;
  /** Idempotent. */
  close(): void;
}

/** The state of a subscription. */
interface Feed extends FetchFrom {
  position: Position;
  readonly answers: Fetched[];
  readonly wake: () => void;
  last: Fetched["kind"] | undefined;
  /** Also true before the first answer. */
  isBehind: boolean;
  /** Answers in a row that have withheld its messages. */
  emptyFetches: number;
  isInLongPoll: boolean;
  hasPaused: boolean;
  answeredMs: number;
  /** When messages last came, and when they came before that. */
  lastMs: number;
  previousMs: number;
}

interface Poll {
  readonly client: TopicClient;
  readonly waitMs: number;
  isRunning: boolean;
  startMs: number;
}

export class BrokerFetcher {
  readonly #parts: FetcherParts;
  readonly #long: Poll;
  readonly #short: Poll;
  /** A feed that gets messages moves to the end, so each has its turn at the start of a request. */
  readonly #feeds = new Set<Feed>();
  readonly #closing = new AbortController();
  readonly #pace: Pace;
  /** Set while messages collect at the broker. */
  #restEndMs: number | undefined;
  /** The messages that the pace has not got yet. */
  #messages = 0;
  #isScheduled = false;

  constructor(parts: FetcherParts) {
    const poll = (waitMs: number): Poll => ({
      client: new TopicClient(parts.options),
      waitMs,
      isRunning: false,
      startMs: -Infinity,
    });
    this.#parts = parts;
    this.#pace = new Pace(collectMessagesMs, threadCrowd, parts.options);
    this.#long = poll(kafkaLongPollMs);
    this.#short = poll(kafkaShortPollMs);
  }

  /** Fetches a partition from a position on, and calls `wake` after each answer. */
  subscribe(from: FetchFrom, wake: () => void): Subscription {
    const feed: Feed = {
      topic: from.topic,
      partition: from.partition,
      leaderEpoch: from.leaderEpoch,
      position: from.position,
      answers: [],
      wake,
      last: undefined,
      isBehind: true,
      emptyFetches: 0,
      isInLongPoll: false,
      hasPaused: false,
      answeredMs: -Infinity,
      lastMs: -Infinity,
      previousMs: -Infinity,
    };
    this.#feeds.add(feed);
    this.#schedule();
    return {
      peek: () => feed.answers[0],
      finish: () => this.#finish(feed),
      hasPaused: () => {
        const { hasPaused } = feed;
        feed.hasPaused = false;
        return hasPaused;
      },
      close: () => this.#remove(feed),
    };
  }

  #finish({ answers }: Feed): void {
    const answer = answers.shift();
    if (answer?.kind === "messages") {
      this.#parts.budget.free(answer.bytes.length);
      returnBytes(answer.bytes);
    }
    this.#schedule();
  }

  #remove(feed: Feed): void {
    if (!this.#feeds.delete(feed)) return;
    while (feed.answers.length > 0) this.#finish(feed);
    if (this.#feeds.size > 0) return;
    this.#closing.abort();
    this.#long.client.close();
    this.#short.client.close();
    this.#parts.budget.cancel(this.#startPolls);
    this.#parts.closed();
  }

  /** Feeds that become ready together share a request. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    Promise.resolve().then(this.#whenFree);
  }

  readonly #whenFree = (): void => {
    this.#isScheduled = false;
    if (this.#feeds.size > 0) this.#parts.budget.whenFree(this.#startPolls);
  };

  readonly #startPolls = (): void => {
    if (this.#long.isRunning && this.#short.isRunning) return;
    // While memory is plentiful, the next fetch runs before the last answer is finished.
    const answersMax = this.#parts.budget.isHalfFull ? 1 : 2;
    const nowMs = systemClock.monotonicMs();
    const busyAfterMs = nowMs -
      this.#feeds.size * kafkaBusyMsPerPartition;
    const quiet: Feed[] = [], others: Feed[] = [];
    for (const feed of this.#feeds) {
      if (feed.isInLongPoll || feed.answers.length >= answersMax) continue;
      if (hasEnded(feed)) continue;
      feed.isInLongPoll = !this.#long.isRunning && !feed.isBehind &&
        feed.previousMs < busyAfterMs;
      (feed.isInLongPoll ? quiet : others).push(feed);
    }
    if (quiet.length > 0) this.#run(this.#long, quiet, nowMs);
    if (others.length > 0 && !this.#short.isRunning) {
      this.#run(this.#short, others, nowMs);
    }
  };

  async #run(
    poll: Poll,
    feeds: readonly Feed[],
    readyMs: number,
  ): Promise<void> {
    poll.isRunning = true;
    const asked = feeds.map(({ topic, partition, leaderEpoch, position }) => (
      { topic, partition, leaderEpoch, position }
    ));
    // The broker answers as soon as it has read a backlog. It cancels a read from tiered storage after the wait.
    const hasBacklog = feeds.some((feed) =>
      feed.isBehind && feed.answeredMs > -Infinity
    );
    const waitMs = hasBacklog ? kafkaBacklogPollMs : poll.waitMs;
    const restMs = hasBacklog ? 0 : Math.ceil((this.#restEndMs ?? 0) - readyMs);
    const answerFor = await this.#fetch(poll, asked, readyMs, restMs, waitMs);
    const nowMs = systemClock.monotonicMs();
    let messages = 0;
    feeds.forEach((feed, i) => {
      if (poll === this.#long) feed.isInLongPoll = false;
      const answer = answerFor(asked[i]!);
      // A feed that moves to the long poll is in both polls for a moment. The first answer counts.
      const isCurrent = feed.position === asked[i]!.position &&
        this.#feeds.has(feed) && !hasEnded(feed);
      if (!answer || !isCurrent) return;
      feed.hasPaused ||= poll.startMs - feed.answeredMs > kafkaUnwatchedMs;
      feed.answeredMs = nowMs;
      this.#accept(feed, answer, restMs > 0);
      messages += feed.position.offset - asked[i]!.position.offset;
    });
    poll.isRunning = false;
    if (messages > 0) this.#rest(messages, nowMs);
    this.#schedule();
  }

  #rest(messages: number, nowMs: number): void {
    this.#restEndMs = undefined;
    if (!this.#parts.options.collect) return;
    this.#messages += messages;
    for (const { isBehind } of this.#feeds) if (isBehind) return;
    this.#restEndMs = nowMs + this.#pace.restMsAfter(this.#messages, nowMs);
    this.#messages = 0;
  }

  async #fetch(
    poll: Poll,
    asked: readonly FetchFrom[],
    nowMs: number,
    restMs: number,
    waitMs: number,
  ): Promise<(from: FetchFrom) => Fetched | undefined> {
    const { address, fetchBytes } = this.#parts, { client } = poll;
    const collects = restMs > 0 && asked.length <= kafkaCollectingPartitionsMax;
    const earlyMs = collects ? 0 : Math.max(
      restMs,
      poll.startMs + asked.length * kafkaPollMsPerPartition - nowMs,
    );
    if (earlyMs >= 1) await pause(earlyMs, this.#closing.signal);
    poll.startMs = systemClock.monotonicMs();
    try {
      const connection = client.readyConnection(address) ??
        await client.connectionTo(address);
      return await fetchPartitions(connection, {
        waitMs: collects ? restMs : waitMs,
        bytesMin: collects ? kafkaCollectedBytes : 1,
        bytesMax: fetchBytes(),
        partitions: asked,
      });
    } catch (error) {
      return () => ({ kind: "failed", error });
    }
  }

  #accept(feed: Feed, answer: Fetched, hasRested: boolean): void {
    const isWithheld = answer.kind === "nothing" && answer.isWithheld;
    feed.emptyFetches = isWithheld ? feed.emptyFetches + 1 : 0;
    if (feed.emptyFetches >= kafkaEmptyFetchesMax) {
      answer = { kind: "failed", error: withheld(feed) };
    } else if (answer.kind === "messages") {
      this.#parts.budget.add(answer.bytes.length);
      feed.position = answer.next;
      feed.isBehind = answer.next.offset < answer.endOffset;
      feed.previousMs = feed.lastMs;
      feed.lastMs = feed.answeredMs;
      this.#feeds.delete(feed);
      this.#feeds.add(feed);
    } else if (answer.kind === "nothing") {
      feed.isBehind = feed.position.offset < answer.endOffset;
      // Thousands of idle reads must not wake after each poll.
      if (feed.isBehind || feed.last === "nothing") return;
      if (hasRested && feed.answeredMs - feed.lastMs < kafkaIdleMs) return;
    }
    feed.last = answer.kind;
    feed.answers.push(answer);
    feed.wake();
  }
}

function hasEnded({ last }: Feed): boolean {
  return last === "missing" || last === "damaged" || last === "failed";
}
