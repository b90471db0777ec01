/**
 * One stream of a pull. Its batches enter the flow while there is room, and the results of their
 * records go back as acks. The attempt ends when the stream has ended and all its records are
 * acked. It also ends when a record is rejected that can be accepted later. The next attempt then
 * requests that record again. A record that can never be accepted is skipped. But with
 * `waitsAtLargeRecord`, a record that is too large ends the attempt.
 */
import { rawMethod } from "../../../proto/service.ts";
import { sourceService } from "../../../proto/services.ts";
import { abortable } from "../../base/abortable.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, hasCode, quote } from "../../base/errors.ts";
import { callTimeoutMs, streamWorkedMs } from "../net/limits.ts";
import { isReset } from "../net/reopening.ts";
import { type InboundBatch, Outcome } from "../flow/acks/inbound_batch.ts";
import type { KnownOutcomes } from "../flow/acks/record_acks.ts";
import {
  isLasting,
  Rejection,
  rejectionMessage,
} from "../flow/acks/rejection.ts";
import type { SourceListener } from "../flow/admission/source_listener.ts";
import type { SourceSession } from "../flow/admission/source_session.ts";
import { waitsAtRecord } from "../large_record.ts";
import { pullBatchRecords, pullWatermarkTimeoutMs } from "../limits.ts";
import { PullAcks } from "./pull_acks.ts";
import type { Attempt, PullPorts, PullTarget } from "./source_pull.ts";

/** An earlier failure of a pull is past once its new stream has been open for this long. It outlasts a dial. */
const pullLastedMs = 15_000;

const { methods } = sourceService;
const pullRecords = rawMethod(methods.pullRecords);
const acknowledge = rawMethod(methods.acknowledge);
const getWatermark = rawMethod(methods.getWatermark);
const pullRequest = sourceService.methods.pullRecords.request;

/** Signals that end an attempt before its stream ends. */
export interface PullSignals {
  /** Stop reading, but finish the records that were read. */
  readonly draining: AbortSignal;
  /** Stop all work. */
  readonly closing: AbortSignal;
}

/** Takes the batches of an attempt. Only a source that renumbers needs `giveUp`. */
export type PullSession =
  & Pick<
    SourceSession,
    "accept" | "awaitsAcks" | "close" | "inFlight" | "mayRead"
  >
  & Partial<Pick<SourceSession, "expect" | "giveUp" | "hasPipeline">>;

/** Gets the results of a session in another process. */
export type PullListener = Pick<
  PullAttempt,
  "acked" | "failed" | "inFlightMax"
>;

type AckedBatch = KnownOutcomes & Pick<InboundBatch, "recordAt">;

/** One attempt at a pull. */
export class PullAttempt implements Attempt, SourceListener {
  settled = 0;
  hasReceived = false;
  wasReset = false;
  /** Why the first skipped record can never be accepted. */
  skipped: string | undefined;
  #openedMs = Infinity;
  readonly #target: PullTarget;
  readonly #ports: PullPorts;
  readonly #signals: PullSignals;
  readonly #session: PullSession;
  readonly #acks: PullAcks;
  /** Aborts with the error that ends this attempt. */
  readonly #failing = new AbortController();
  /** Aborts when the last record of a paused pipeline is settled. */
  readonly #emptied = new AbortController();
  /** The error of a record that is too large. The attempt reads nothing after that record. */
  #tooLarge: ConveyorError | undefined;
  /** True if the source no longer accepts acks. */
  #acksFailed = false;
  #wake: () => void = () => {};

  constructor(target: PullTarget, ports: PullPorts, signals: PullSignals) {
    this.#target = target;
    this.#ports = ports;
    this.#signals = signals;
    this.#acks = new PullAcks({
      send: (request) => this.#sendAcks(request),
      sourceId: target.sourceId,
      consumerId: target.consumerId,
      scheduler: ports.scheduler,
      changed: (failure) => this.#acksChanged(failure),
    });
    const { sourceId } = target;
    this.#session = target.openSession?.(this) ??
      ports.intake.openSource(this, {
        pulled: {
          sourceId,
          batchRecords: this.#batchRecords,
          inFlightMax: target.inFlightMax,
          fence: target.ownership?.fence,
        },
      });
  }

  get inFlightMax(): number {
    return this.#target.inFlightMax;
  }

  get hasLasted(): boolean {
    return systemClock.monotonicMs() - this.#openedMs > pullLastedMs;
  }

  get hasRecords(): boolean {
    return this.#session.inFlight > 0;
  }

  get acksSent(): Promise<void> {
    return this.#acks.sent;
  }

  get isPaused(): boolean {
    return this.hasRecords && this.#session.hasPipeline === false;
  }

  async run(): Promise<void> {
    const { draining, closing } = this.#signals;
    const { signal: failing } = this.#failing;
    const startMs = systemClock.monotonicMs();
    const ends = [draining, failing, this.#emptied.signal];
    try {
      await this.#read(AbortSignal.any([...ends, closing]));
    } catch (error) {
      // If this node ended the stream, the records that were read are still finished.
      if (!ends.some(({ aborted }) => aborted)) {
        this.wasReset = await this.#isOnlyReset(error, startMs);
        if (!this.wasReset) throw error;
      }
    }
    // The next stream waits for all acks. After less than a batch, the source is a trickle, and keeps its linger.
    const isBacklog =
      this.settled + this.#session.inFlight >= this.#batchRecords;
    while (this.#session.inFlight > 0 || this.#acks.waiting > 0) {
      if (failing.aborted) break;
      if (isBacklog) this.#session.awaitsAcks(this.#session.inFlight);
      await this.#nextChange(closing);
    }
    if (this.#tooLarge) this.#failing.abort(this.#tooLarge);
    if (!failing.aborted) return;
    // The source gets the acks of rejected records before the attempt ends.
    while (this.#acks.waiting > 0 && !this.#acksFailed) {
      await this.#nextChange(closing);
    }
    throw failing.reason;
  }

  close(): void {
    this.#session.close();
    this.#acks.close();
  }

  acked(intake: AckedBatch): void {
    const { fresh, freshCount, outcomes } = intake;
    for (let n = 0; n < freshCount; n++) {
      const outcome = outcomes[fresh[n]!];
      if (outcome === Outcome.Accepted) this.settled++;
      else if (outcome === Outcome.Rejected) this.#rejected(intake, fresh[n]!);
    }
    this.#acks.add(intake);
    if (!this.hasRecords && this.#session.hasPipeline === false) {
      this.#emptied.abort();
    }
    this.#wake();
  }

  failed(error: unknown): void {
    this.#failing.abort(error);
    this.#wake();
  }

  granted(): void {}

  pressed(): void {}

  readable(): void {
    this.#wake();
  }

  /**
   * True if a proxy has ended a stream that worked, and the source still answers. The error alone does
   * not tell: for an idle source as for a dead one, nginx answers 504, and HAProxy closes the connection.
   */
  async #isOnlyReset(error: unknown, startMs: number): Promise<boolean> {
    const lastedMs = systemClock.monotonicMs() - startMs;
    const hasWorked = this.hasReceived || lastedMs >= streamWorkedMs;
    if (!isReset(error) || !hasWorked) return false;
    return await this.#ports.channels.call(
      this.#target.url,
      getWatermark,
      new Uint8Array(0),
      {
        timeoutMs: pullWatermarkTimeoutMs,
        signal: this.#signals.draining,
      },
    ).then(() => true, (error) => hasCode(error, Code.Unimplemented));
  }

  #rejected(batch: AckedBatch, place: number): void {
    const target = this.#target;
    const reason = batch.reasons[place]!;
    if (!isLasting(reason)) this.#failing.abort(rejected(target, reason));
    else if (reason === Rejection.RecordTooLarge && target.waitsAtLargeRecord) {
      this.#tooLarge = new ConveyorError(
        Code.OutOfRange,
        `The next record of partition ${
          batch.ids.partitions[place]
        } is too large for the buffer: ` +
          `it has ${batch.recordAt(place).length} bytes. ` +
          waitsAtRecord,
      );
    } else {
      const { ids } = batch;
      this.skipped ??= `record ${ids.sequence(place)} of partition ${
        ids.partitions[place]
      }: ${rejectionMessage(reason)}`;
    }
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { url, inFlightMax } = this.#target;
    const { channels } = this.#ports;
    const request = await this.#request(signal);
    await this.#waitForRoom(signal);
    const batches = channels.stream(url, pullRecords, request, signal);
    this.#openedMs = systemClock.monotonicMs();
    for await (const batch of batches) {
      // The room can have shrunk since the last batch, and a rejection would end the stream.
      this.#session.expect?.(this.#batchRecords, batch.length);
      // No turn may pass between this check and `accept`.
      while (this.#lacksRoom) await this.#nextChange(signal);
      if (signal.aborted) return;
      this.#session.accept(batch);
      // A pulled batch never waits in the session, so its rejections are known here.
      if (this.#tooLarge) return;
      this.hasReceived = true;
      await this.#waitForRoom(signal);
      // Stops reading while the source exceeds its limit of records in flight.
      while (this.#session.inFlight + this.#acks.waiting > inFlightMax) {
        await this.#nextChange(signal);
      }
    }
  }

  /**
   * Requests the records after the committed offsets. The read of the offsets sees every commit
   * that was answered.
   */
  async #request(signal: AbortSignal): Promise<Uint8Array> {
    const { sourceId, consumerId, partition, inFlightMax } = this.#target;
    const { channels, progress, intake } = this.#ports;
    const positions = new Map(await progress.positions(sourceId, signal));
    if (this.#target.renumbers) {
      const own = partition ?? 0;
      const next = freshPosition(
        this.#target,
        intake,
        this.#session,
        positions.get(own) ?? 0n,
      );
      if (next > 0n) positions.set(own, next);
    }
    return pullRequest.encode({
      sourceId,
      consumerId,
      start: [...positions]
        .filter(([each]) => partition === undefined || each === partition)
        .map(([each, nextSequence]) => ({ partition: each, nextSequence })),
      maxInFlight: inFlightMax,
      maxBatchRecords: this.#batchRecords,
      partitions: partition === undefined ? [] : [partition],
      maxMessageBytes: BigInt(channels.messageBytesMax),
      acceptsAwaitedAcks: true,
    });
  }

  get #batchRecords(): number {
    return Math.min(pullBatchRecords, this.#target.inFlightMax);
  }

  get #lacksRoom(): boolean {
    return this.isPaused || !this.#session.mayRead;
  }

  async #waitForRoom(signal: AbortSignal): Promise<void> {
    while (this.#lacksRoom) await this.#nextChange(signal);
  }

  async #sendAcks(request: Uint8Array): Promise<Uint8Array> {
    const { fence } = this.#target.ownership ?? {};
    const stored = fence && new Promise<void>((go) => fence.whenStored(go));
    if (stored) await abortable(stored, this.#signals.closing);
    return await this.#ports.channels.call(
      this.#target.url,
      acknowledge,
      request,
      {
        timeoutMs: callTimeoutMs,
        signal: this.#signals.closing,
      },
    );
  }

  #acksChanged(failure: ConveyorError | undefined): void {
    if (failure) {
      this.#acksFailed = true;
      this.#failing.abort(failure);
    }
    this.#wake();
  }

  async #nextChange(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    await abortable(promise, signal);
  }
}

/**
 * Prepares the partition of a source that gives new numbers to repeated records. Returns the first
 * number that it may use. `next` follows the committed offset.
 */
export function freshPosition(
  { sourceId, partition = 0 }: PullTarget,
  intake: PullPorts["intake"],
  session: PullSession,
  next: bigint,
): bigint {
  // After a restore, this router knows numbers above the offset and above the checkpoint.
  const lastNumber = intake.lastNumber(sourceId, partition);
  // Rejected numbers never come again, so they must not hold the offset back.
  session.giveUp?.({ sourceId, partition, first: 0n, last: 2n ** 64n - 1n });
  return lastNumber < next ? next : lastNumber + 1n;
}

function rejected({ sourceId }: PullTarget, reason: Rejection): ConveyorError {
  return new ConveyorError(
    Code.ResourceExhausted,
    `Cannot take records of source ${quote(sourceId)}: ${
      rejectionMessage(reason)
    }`,
  );
}
