/**
 * Recognises the retry of a fresh event whose caller has left. The router cannot see that, because the stream stays open.
 *
 * Example: the sink is down, and a push of "order-17" times out after the client has sent it. The next push of that
 * event sends nothing, and waits for the ack of the first. If that ack has come meanwhile, the push sends the event
 * under its first number, also while other events of the first push are in flight. The router drops it, unless a reset, a restore or an edit has come between. Once a
 * caller has the ack, the next push is a new event.
 */
import { systemClock } from "../lib/base/clock.ts";
import { crc32c } from "../lib/base/crc32c.ts";
import { LeftKeys } from "../lib/base/left_keys.ts";
import { PassingMap } from "../lib/base/passing_map.ts";
import { retryDigest } from "../lib/base/retry_digest.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record } from "../proto/messages/common.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { recordCodec } from "../proto/shared_codecs.ts";
import { isRejected } from "./push_error.ts";
import type { RecordOutcome } from "./push_ledger.ts";
import type { PushQueue } from "./push_queue.ts";
import { abortOf, limitWait, type PushOptions } from "./push_wait.ts";

type Event = MessageInit<Record>;
type Outcomes = readonly RecordOutcome[];
type Waiter = PromiseWithResolvers<Outcomes>;

/** An event of a push that has lost its caller. The retries of that push share one set. */
interface OpenEvent {
  readonly waiters: Set<Waiter>;
  readonly place: number;
  /** The outcomes that its push has so far. */
  readonly soFar: readonly (RecordOutcome | undefined)[];
}

export class PushRetries {
  readonly #queue: Pick<PushQueue, "add">;
  /** By their digests. */
  readonly #open = new PassingMap<string, OpenEvent>();
  /** The numbers of settled events, by their digests. */
  readonly #settled = new LeftKeys<string, bigint>(systemClock);
  /** The hashes of the keys of both. They spare the digest for most events. */
  readonly #hashes = new LeftKeys<number>(systemClock);

  constructor(queue: Pick<PushQueue, "add">) {
    this.#queue = queue;
  }

  /** Pushes the events that are not in flight, and resolves with the outcomes of all. */
  push(
    events: readonly Event[],
    options: PushOptions,
    series?: number,
  ): Promise<Outcomes> {
    this.#settled.prune();
    const mayBeRetry = this.#hashes.prune() && !abortOf(options) &&
      events.some((event) => this.#hashes.has(hashOf(event)));
    return mayBeRetry
      ? this.#retry(events, options, series)
      : this.#send(events, options, series);
  }

  #send(
    records: readonly Event[],
    options: PushOptions,
    series?: number,
  ): Promise<Outcomes> {
    const soFar = new Array<RecordOutcome>(records.length);
    const onLeft = (sent: Promise<Outcomes>) =>
      this.#follow(records, sent, soFar);
    return this.#queue.add(
      { records, areFresh: true, series, onLeft, soFar },
      options,
    );
  }

  async #retry(
    events: readonly Event[],
    options: PushOptions,
    series?: number,
  ): Promise<Outcomes> {
    const digests = events.map(digestOf);
    const outcomes = new Array<RecordOutcome>(events.length);
    const waiters = new Map<Set<Waiter>, Waiter>();
    const waits: Promise<unknown>[] = [];
    const unsent: number[] = [];
    for (const [at, digest] of digests.entries()) {
      const open = this.#inFlight(digest);
      if (open) {
        const waiter = waiters.get(open.waiters) ?? Promise.withResolvers();
        waiters.set(open.waiters, waiter);
        open.waiters.add(waiter);
        waits.push(waiter.promise.then((all) => {
          outcomes[at] = all[open.place]!;
        }));
      } else unsent.push(at);
    }
    if (unsent.length > 0) {
      const numbered = unsent.map((at) =>
        withNumber(events[at]!, this.#settled.get(digests[at]!))
      );
      waits.push(
        this.#send(numbered, options, series).then((all) => {
          for (const [place, at] of unsent.entries()) {
            outcomes[at] = asRetry(all[place]!);
          }
        }),
      );
    }
    const endWait = limitWait(options, (reason) => {
      for (const { reject } of waiters.values()) reject(reason);
    });
    // Each wait ends by the same limit, so this sees the outcomes of all that were in time.
    const ends = await Promise.allSettled(waits);
    endWait();
    for (const [set, waiter] of waiters) set.delete(waiter);
    const failed = ends.find((end) => end.status === "rejected");
    if (failed === undefined) {
      // After a rejection, the caller can send all events again.
      if (outcomes.some(isRejected)) return outcomes;
      for (const digest of digests) this.#settled.delete(digest);
      return outcomes;
    }
    this.#remember(events.map(hashOf), digests, outcomes);
    throw failed.reason;
  }

  /** An event that has had its ack is moved to the settled ones. */
  #inFlight(digest: string): OpenEvent | undefined {
    const open = this.#open.get(digest), outcome = open?.soFar[open.place];
    if (outcome === undefined || isRejected(outcome)) return open;
    this.#open.delete(digest);
    this.#settled.add(digest, outcome.id.sequenceNumber);
    return undefined;
  }

  /** Waits for the outcomes in place of the caller that has left. */
  async #follow(
    events: readonly Event[],
    sent: Promise<Outcomes>,
    soFar: OpenEvent["soFar"],
  ): Promise<void> {
    const hashes = events.map(hashOf);
    const digests = events.map(digestOf);
    const waiters = new Set<Waiter>();
    for (const hash of hashes) this.#hashes.add(hash);
    for (const [place, digest] of digests.entries()) {
      this.#open.set(digest, { waiters, place, soFar });
    }
    const isOwn = (digest: string): boolean =>
      this.#open.get(digest)?.waiters === waiters;
    try {
      const outcomes = await sent;
      const own = outcomes.map((it, at) =>
        isOwn(digests[at]!) ? it : undefined
      );
      this.#remember(hashes, digests, own);
      for (const { resolve } of waiters) resolve(outcomes);
    } catch (error) {
      for (const { reject } of waiters) reject(error);
    }
    for (const digest of digests.filter(isOwn)) this.#open.delete(digest);
  }

  /** An event without an outcome is still open, was never sent, or has gone to a retry. */
  #remember(
    hashes: readonly number[],
    digests: readonly string[],
    outcomes: readonly (RecordOutcome | undefined)[],
  ): void {
    for (const [at, outcome] of outcomes.entries()) {
      this.#hashes.add(hashes[at]!);
      if (outcome && !isRejected(outcome)) {
        this.#settled.add(digests[at]!, outcome.id.sequenceNumber);
      }
    }
  }
}

/** A retry is accepted, whether the router knows it by its number or by its key. */
function asRetry(outcome: RecordOutcome): RecordOutcome {
  if (isRejected(outcome)) return outcome;
  return { ...outcome, status: AckStatus.Accepted };
}

function withNumber(event: Event, sequenceNumber: bigint | undefined): Event {
  return { ...event, id: { ...event.id, sequenceNumber } };
}

function hashOf({ id }: Event): number {
  return crc32c(id!.idempotencyKey!) | 0;
}

function digestOf(event: Event): string {
  const { id, recordType, key, payload, metadata, eventTime } = event;
  return retryDigest({
    idempotencyKey: id!.idempotencyKey,
    recordType,
    key,
    payload,
    eventTime: recordCodec.encode({ eventTime }),
    metadata: Object.entries(metadata ?? {}),
  });
}
