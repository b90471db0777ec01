/**
 * One push stream of a source. Sends only as many records as the router has granted, and pauses if
 * the router asks for it. Requests credit if it has none and no pending answer can bring any. Ends
 * its requests when it has used up its quota of bytes.
 */
import { systemClock } from "../lib/base/clock.ts";
import { AckWaits } from "./ack_waits.ts";
import { pushBatchBytes, pushBatchRecords } from "./limits.ts";
import { creditTtlMs } from "../lib/core/limits.ts";
import { timeoutMsMax } from "../lib/base/limits.ts";
import { backoffMs } from "../lib/base/retry.ts";
import { resolveRetryPolicy } from "../lib/base/retry_option.ts";
import { systemRandom } from "../lib/base/random.ts";
import { Credits } from "../lib/core/flow/admission/credits.ts";
import type { PushBatch, PushLedger } from "./push_ledger.ts";
import type { PushAnswer, PushCredit, PushWire } from "./push_wire.ts";
import { pushedBytes } from "./record_bytes.ts";
import type { StreamQuota, StreamSummary } from "./stream_quota.ts";
import type { Transport } from "../lib/core/net/transport.ts";
import { nextTurn } from "../lib/base/pause.ts";

/** Time without an answer after which a source client tells the router that its caller waits for acks. */
const waitNoteMs = 5;
/** Time without credit after which a source client requests some. */
export const creditRequestMs = 1_000;

const policy = resolveRetryPolicy();
/** Begins the id of an empty batch. Its ack comes at once, and proves that all bytes before it arrived. */
const receipt = "receipt-";
/** The id of an empty batch that says that no records follow before an ack. */
const waitNote = "wait";

export class PushStream {
  readonly #transport: Transport;
  readonly #wire: PushWire;
  readonly #ledger: PushLedger;
  readonly #quota: StreamQuota;
  readonly #openedMs = systemClock.monotonicMs();
  readonly #onAnswer: (answer: PushAnswer) => void;
  readonly #credit = new Credits();
  /** All times here are monotonic, as a change of the wall clock must not lengthen a pause. */
  #pausedUntilMs = 0;
  #batchRecords = pushBatchRecords;
  /** Pushes share only a batch that is known to fit, because later pushes would pass a refused batch. */
  #sharedBytes = 0;
  #wake: (() => void) | undefined;
  #over = false;
  #isEnding = false;
  #answered = false;
  #acked = false;
  #isUsedUp = false;
  #bytes = 0;
  /** Records that were sent, and those of them without an ack. */
  #records = 0;
  #unanswered = 0;
  /** The number of records that were sent before the last receipt that was requested, and received. */
  #asked = -1;
  #received = -1;
  /** The same number for the first receipt that was requested with nothing left to send. */
  #backlog = Infinity;
  /** Consecutive acks with records to send again. */
  #refusals = 0;
  /** Whether a batch was sent after the last ack. */
  #probing = false;
  /** True if the credit has ended by use, and not by time. */
  #isCreditSpent = false;
  readonly #waits: AckWaits;
  /** True from a note of a wait until the next records or their acks. */
  #hasNotedWait = false;

  /** `onAnswer` is called with each answer after it is applied. */
  constructor(
    transport: Transport,
    wire: PushWire,
    ledger: PushLedger,
    quota: StreamQuota,
    onAnswer: (answer: PushAnswer) => void,
    waits: AckWaits = new AckWaits(),
  ) {
    this.#waits = waits;
    this.#transport = transport;
    this.#wire = wire;
    this.#ledger = ledger;
    this.#quota = quota;
    this.#onAnswer = onAnswer;
  }

  get summary(): StreamSummary {
    return {
      answered: this.#answered,
      acked: this.#acked,
      bytes: this.#bytes,
      records: this.#records,
      lastedMs: systemClock.monotonicMs() - this.#openedMs,
      hasReceipt: this.#received >= 0,
      hasArrived: this.#unanswered === 0 || this.#received === this.#records,
      hasCaughtUp: this.#received >= this.#backlog,
      isUsedUp: this.#isUsedUp,
    };
  }

  /**
   * Pushes until the stream ends or `signal` aborts. Rejects with the reason if the stream breaks.
   */
  async run(signal: AbortSignal): Promise<void> {
    const onAbort = (): void => this.wake();
    signal.addEventListener("abort", onAbort);
    try {
      const batches = this.#batches(signal);
      const answers = this.#wire.open(this.#transport, batches, signal);
      for await (const answer of answers) {
        this.#take(answer);
        this.#onAnswer(answer);
        this.wake();
      }
    } finally {
      this.#over = true;
      this.wake();
      signal.removeEventListener("abort", onAbort);
    }
  }

  /** Ends the requests. The router ends the stream when it has stored the offset. */
  end(): void {
    this.#isEnding = true;
    this.wake();
  }

  /** Checks again what can be sent. */
  wake(): void {
    this.#wake?.();
  }

  async *#batches(
    signal: AbortSignal,
  ): AsyncGenerator<PushBatch, void, void> {
    const quota = this.#quota;
    if (quota.suspectsRecord) yield this.#askForReceipt();
    while (!this.#over && !signal.aborted) {
      const nowMs = systemClock.monotonicMs();
      // After a refusal, batches are sent one at a time: a later one must not be accepted before an
      // earlier one.
      const isProbing = this.#refusals > 0 && this.#probing;
      const waits = quota.suspectsRecord && this.#received < 0;
      const isFull = this.#isFull;
      const room = isProbing || waits || isFull || nowMs < this.#pausedUntilMs
        ? 0
        : Math.min(this.#credit.available(nowMs), this.#batchRecords);
      const batch = this.#ledger.next(
        room,
        Math.min(pushBatchBytes, quota.bytes - this.#bytes),
        this.#sharedBytes,
      );
      if (batch !== undefined) {
        this.#credit.spend(batch.records.length, nowMs);
        this.#isCreditSpent = batch.records.length > 0 &&
          this.#credit.available(nowMs) === 0;
        this.#probing = true;
        for (const each of batch.records) this.#bytes += pushedBytes(each);
        this.#records += batch.records.length;
        this.#unanswered += batch.records.length;
        this.#hasNotedWait = false;
        yield batch;
        continue;
      }
      if (this.#isEnding) return;
      // An accepted batch gets its acks late if a sink is down, but a refusal comes before the receipt.
      const isUnproven = !this.#acked || this.#backlog === Infinity;
      const wantsReceipt = isProbing && this.#ledger.hasUnsent ||
        quota.wantsReceipts && isUnproven && this.#unanswered > 0;
      if (wantsReceipt && this.#asked < this.#records) {
        yield this.#askForReceipt();
        continue;
      }
      // The router ends the stream when it has answered every record.
      this.#isUsedUp = isFull;
      if (isFull && this.#unanswered > 0) yield this.#noteWait();
      if (isFull) return;
      if (this.#mustNoteWait) {
        const isQuiet = !await this.#change(waitNoteMs);
        if (isQuiet && this.#mustNoteWait) yield this.#noteWait();
        continue;
      }
      const woken = await this.#change(this.#patienceMs(nowMs));
      if (!this.#ledger.hasUnsent) continue;
      // The pushes of one turn share a batch. The socket would not write before the turn's end either.
      await (woken ? nextTurn() : this.#askForCredits(signal));
    }
  }

  /** True if the next record exceeds the quota. The first record of a stream is always sent. */
  get #isFull(): boolean {
    const { bytes } = this.#quota;
    if (bytes === Infinity || this.#records === 0) return false;
    const next = this.#ledger.nextUnsent;
    return next !== undefined && this.#bytes + pushedBytes(next) > bytes;
  }

  /** The router cannot see the limit of a caller. It does see a lack of credit for unsent records. */
  get #mustNoteWait(): boolean {
    return this.#waits.isWaiting && !this.#hasNotedWait &&
      this.#unanswered > 0 && !this.#ledger.hasUnsent;
  }

  #noteWait(): PushBatch {
    this.#hasNotedWait = true;
    return { batchId: waitNote, records: [], awaitedAcks: this.#unanswered };
  }

  #askForReceipt(): PushBatch {
    this.#asked = this.#records;
    if (this.#records > 0 && !this.#ledger.hasUnsent) {
      this.#backlog = Math.min(this.#backlog, this.#records);
    }
    return { batchId: `${receipt}${this.#records}`, records: [] };
  }

  #take(answer: PushAnswer): void {
    this.#answered = true;
    switch (answer?.kind) {
      case "acks": {
        if (answer.batchId === waitNote) return;
        if (answer.batchId.startsWith(receipt)) {
          this.#received = Number(answer.batchId.slice(receipt.length));
          const isAccepted = this.#probing && this.#received === this.#records;
          if (isAccepted) this.#refusals = 0;
          return;
        }
        this.#unanswered -= answer.acks.length;
        this.#hasNotedWait = false;
        const again = this.#ledger.ack(answer.batchId, answer.acks);
        this.#probing = false;
        this.#acked ||= again < answer.acks.length;
        this.#refusals = again === 0 ? 0 : this.#refusals + 1;
        // Refused records are sent again after a pause only.
        if (again > 0) {
          this.#pause(backoffMs(policy, this.#refusals, systemRandom));
        }
        return;
      }
      case "credit":
        return this.#takeCredit(answer);
      case "pressure":
        this.#pausedUntilMs = 0;
        this.#pause(answer.pauseMs);
        this.#batchRecords = answer.batchRecords ?? pushBatchRecords;
        return;
      case "trouble":
        return this.#ledger.wait(answer.reason);
      case undefined:
        return;
      default:
        return answer satisfies never;
    }
  }

  #pause(ms: number): void {
    const untilMs = systemClock.monotonicMs() + ms;
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, untilMs);
  }

  /** How long to wait for the router before the next action. */
  #patienceMs(nowMs: number): number {
    if (!this.#ledger.hasUnsent) return Infinity;
    if (nowMs < this.#pausedUntilMs) return this.#pausedUntilMs - nowMs;
    return creditRequestMs;
  }

  async #askForCredits(signal: AbortSignal): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    if (nowMs < this.#pausedUntilMs || this.#credit.available(nowMs) > 0) {
      return;
    }
    // An ack brings new credit. A request could reach another router, whose credit does not count here.
    if (this.#isCreditSpent && this.#unanswered > 0) return;
    const credit = await this.#wire.askForCredit?.(
      this.#transport,
      this.#batchRecords,
      signal,
    );
    if (credit) this.#takeCredit(credit);
  }

  #takeCredit({ credits, expiresAtMs, bufferBytes }: PushCredit): void {
    // The client only estimates the size of a record, so it leaves a margin.
    if (bufferBytes) this.#sharedBytes = Number(bufferBytes) / 2;
    const leftMs = expiresAtMs === 0n
      ? Infinity
      : Number(expiresAtMs) - systemClock.nowMs();
    // A new grant counts as valid even if its time is over: the clocks of the two machines differ.
    const lastsMs = leftMs > 0 ? leftMs : creditTtlMs;
    const untilMs = systemClock.monotonicMs() + lastsMs;
    this.#credit.grant(Number(credits), untilMs);
    this.#isCreditSpent = false;
  }

  /** Waits for `wake()`, at most `ms`. Resolves with false after a timeout. */
  async #change(ms: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#wake = () => resolve(true);
    const timer = ms === Infinity
      ? undefined
      : setTimeout(() => resolve(false), Math.min(ms, timeoutMsMax));
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#wake = undefined;
    }
  }
}
