/** Sends records that have numbers, on one stream after another, until each is settled or rejected. */
import {
  asConveyorError,
  Code,
  type ConveyorError,
  hasCode,
} from "../lib/base/errors.ts";
import { log } from "../lib/base/log.ts";
import { inTime, pause } from "../lib/base/pause.ts";
import { isReset, mayReopen, Reopening } from "../lib/core/net/reopening.ts";
import { asOversized } from "../lib/core/net/runtime/oversized.ts";
import type { Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";
import type { AckWaits } from "./ack_waits.ts";
import type { PushKind, PushLedger, RecordOutcome } from "./push_ledger.ts";
import { PushStream } from "./push_stream.ts";
import type { PushAnswer, PushWire } from "./push_wire.ts";
import { StallNotice } from "./stall_notice.ts";
import { neverPasses, StreamQuota } from "./stream_quota.ts";
import type { RouterNotice } from "./wait_for_router.ts";

/** `SourceClient.close` waits this long for the router to store the offset. */
const pushCloseMs = 4_000;

export interface PushParts {
  readonly transport: Transport;
  readonly sourceId: string;
  readonly wire: PushWire;
  readonly ledger: PushLedger;
  readonly waits: AckWaits;
  readonly notice: RouterNotice;
  /** Aborts when the client closes, with a `ConveyorError`. */
  readonly signal: AbortSignal;
  /** Called when all open pushes fail. */
  readonly onFailure: (reason: ConveyorError) => void;
}

export class PushConnection {
  readonly #parts: PushParts;
  readonly #stall: StallNotice;
  #stream: PushStream | undefined;
  /** Undefined before the first push, and after a failure. */
  #pushing: Promise<void> | undefined;
  #isEnding = false;

  constructor(parts: PushParts) {
    const { sourceId, ledger, signal } = parts;
    this.#parts = parts;
    parts.waits.onWait = () => this.#stream?.wake();
    this.#stall = new StallNotice(() =>
      log.info("Waiting for acks", {
        source: sourceId,
        reason: ledger.refusal ??
          '"conveyor status" shows why the records wait',
      })
    );
    signal.addEventListener("abort", () => this.#fail(signal.reason));
  }

  push(
    records: readonly MessageInit<Record>[],
    kind?: PushKind,
    series?: number,
    outcomes?: RecordOutcome[],
  ): Promise<readonly RecordOutcome[]> {
    this.#parts.signal.throwIfAborted();
    return this.#sent(this.#parts.ledger.add(records, kind, series, outcomes));
  }

  giveUp(ids: readonly MessageInit<RecordId>[]): Promise<void> {
    this.#parts.signal.throwIfAborted();
    return this.#sent(this.#parts.ledger.giveUp(ids));
  }

  /** Opens no further stream. If all records are settled, it waits a while until their offset is stored. */
  async end(): Promise<void> {
    this.#isEnding = true;
    if (!this.#parts.ledger.isEmpty || !this.#stream?.summary.acked) return;
    this.#stream.end();
    await inTime(pushCloseMs, this.#pushing!);
  }

  /** Resolves when the last stream has ended. */
  async ended(): Promise<void> {
    await this.#pushing;
  }

  #sent<T>(added: Promise<T>): Promise<T> {
    if (!this.#parts.ledger.isEmpty) this.#stall.pushed();
    this.#pushing ??= this.#pushOn();
    this.#stream?.wake();
    return added;
  }

  #answered(answer: PushAnswer): void {
    const { notice, ledger } = this.#parts;
    notice.answered();
    if (
      answer?.kind === "acks" &&
      answer.acks.some(({ status }) => status !== "again")
    ) this.#stall.settled(!ledger.isEmpty);
  }

  #fail(reason: ConveyorError): void {
    this.#parts.ledger.fail(reason);
    this.#stall.settled(false);
    this.#parts.onFailure(reason);
  }

  /** Keeps a stream open, until the client closes or a retry cannot help. */
  async #pushOn(): Promise<void> {
    const { transport, wire, ledger, notice, signal } = this.#parts;
    const reopening = new Reopening();
    const quota = new StreamQuota();
    while (!signal.aborted) {
      const stream = new PushStream(
        transport,
        wire,
        ledger,
        quota,
        (answer) => this.#answered(answer),
        this.#parts.waits,
      );
      this.#stream = stream;
      const error = await stream.run(signal).then(
        () => undefined,
        (thrown) =>
          asConveyorError(isReset(thrown) ? thrown : asOversized(thrown)),
      );
      this.#stream = undefined;
      if (this.#isEnding || signal.aborted) return;
      const { acked, answered } = stream.summary;
      const end = isReset(error) ? "reset" : error ? "error" : "ok";
      const verdict = quota.ended(stream.summary, end);
      const hasShrunk = verdict === "too large"
        ? ledger.tooLarge(neverPasses(stream.summary))
        : hasCode(error, Code.OutOfRange) && ledger.tooLarge(error.message);
      if (hasShrunk) this.#stall.settled(!ledger.isEmpty);
      else if (error && !mayReopen(error)) {
        this.#pushing = undefined;
        return this.#fail(error);
      }
      ledger.sendAgain();
      const progressed = acked || hasShrunk || verdict === "narrowed";
      const pauseMs = reopening.ended({ progressed, answered });
      if (error && reopening.isFailing) notice.failed(error);
      if (verdict !== "used up" || !acked) await pause(pauseMs, signal);
    }
  }
}
