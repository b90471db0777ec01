/**
 * Holds the calls of `push` until the stream can take their records, so that a caller can leave.
 *
 * Example: the router is down, and 9,000 requests push a record each, with a timeout. The first 500
 * calls are released, and wait for the stream. The others wait here. At its timeout, a call that
 * waits here is forgotten, so the client keeps only 500 records.
 *
 * A call with sequence numbers is kept after its caller has left. Otherwise a higher number would
 * move the offset past its records, and the router would drop their retry as a duplicate.
 */
import { asConveyorError, Code, ConveyorError } from "../lib/base/errors.ts";
import { PassingMap } from "../lib/base/passing_map.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record } from "../proto/messages/common.ts";
import {
  abandonedBytesMax,
  abandonedRecordsMax,
  pushBatchBytes,
  pushBatchRecords,
} from "./limits.ts";
import type { RecordOutcome } from "./push_ledger.ts";
import { abortOf, limitWait, type PushOptions } from "./push_wait.ts";
import { pushedBytes } from "./record_bytes.ts";

type Outcomes = readonly RecordOutcome[];

/** The checked records of one call. */
export interface PushedRecords {
  readonly records: readonly MessageInit<Record>[];
  readonly areFresh: boolean;
  /** As in `BatchMarks`. Defined for the batches of `pushAll`. */
  readonly series?: number | undefined;
  /** Called if the caller leaves after the stream has got the records. Defined only for fresh events with their own keys. */
  readonly onLeft?: (sent: Promise<Outcomes>) => void;
  /** Defined with `onLeft`. It gets the outcome of each record when that comes. */
  readonly soFar?: RecordOutcome[];
}

interface Caller {
  readonly resolve: (outcomes: Outcomes) => void;
  readonly reject: (reason: unknown) => void;
  readonly endWait: () => void;
}

interface Call {
  readonly number: number;
  readonly pushed: PushedRecords;
  readonly bytes: number;
  /** Undefined once the call is answered or abandoned. */
  caller: Caller | undefined;
  /** Defined once the call is released. */
  sent?: Promise<Outcomes>;
}

export class PushQueue {
  /** The bytes of all calls so far. */
  addedBytes = 0;
  readonly #send: (pushed: PushedRecords) => Promise<Outcomes>;
  /** Both are in the order of the calls. */
  readonly #released = new PassingMap<number, Call>();
  readonly #waiting = new PassingMap<number, Call>();
  #count = 0;
  /** What was released since the stream last had nothing to send. */
  #unsent = { records: 0, bytes: 0 };
  /** The calls with numbers that are kept without a caller. */
  readonly #abandoned = { records: 0, bytes: 0 };

  /** `send` resolves when the records are settled or rejected. */
  constructor(send: (pushed: PushedRecords) => Promise<Outcomes>) {
    this.#send = send;
  }

  add(pushed: PushedRecords, options: PushOptions): Promise<Outcomes> {
    return new Promise((resolve, reject) => {
      if (!pushed.areFresh) this.#requireRoom();
      let bytes = 0;
      for (const record of pushed.records) bytes += pushedBytes(record);
      this.addedBytes += bytes;
      const early = abortOf(options);
      const endWait = limitWait(options, (why) => this.#abandon(call, why));
      const call: Call = {
        number: this.#count++,
        pushed,
        bytes,
        caller: { resolve, reject, endWait },
      };
      this.#waiting.set(call.number, call);
      if (early) this.#abandon(call, early);
      this.#release();
    });
  }

  /** The stream has nothing more to send. */
  allSent(): void {
    this.#unsent = { records: 0, bytes: 0 };
    this.#release();
  }

  /** The stream has failed, and has forgotten its records. Rejects all calls. */
  fail(reason: ConveyorError): void {
    const calls = [...this.#released.values(), ...this.#waiting.values()];
    for (const call of calls) this.#abandon(call, reason);
    const kept = calls.filter(({ pushed }) => !pushed.areFresh);
    this.#released.clear();
    this.#waiting.clear();
    // They are copied, so that the end of the failed attempt does not end the next one.
    for (const call of kept) this.#waiting.set(call.number, { ...call });
    this.#unsent = { records: 0, bytes: 0 };
  }

  #requireRoom(): void {
    const { records, bytes } = this.#abandoned;
    if (records < abandonedRecordsMax && bytes < abandonedBytesMax) return;
    // After a failed stream, only a call makes the client try again.
    this.#release();
    throw new ConveyorError(
      Code.ResourceExhausted,
      `Cannot push: ${records} records of failed pushes are still unsettled. ` +
        "Nothing was sent. Push these records again before any with higher numbers",
    );
  }

  #release(): void {
    while (this.#waiting.size > 0) {
      const call = this.#waiting.first!;
      const { records, bytes } = this.#unsent;
      if (records >= pushBatchRecords || bytes >= pushBatchBytes) return;
      this.#unsent.records += call.pushed.records.length;
      this.#unsent.bytes += call.bytes;
      this.#waiting.delete(call.number);
      this.#released.set(call.number, call);
      this.#settle(call);
    }
  }

  async #settle(call: Call): Promise<void> {
    try {
      call.sent = this.#send(call.pushed);
      const outcomes = await call.sent;
      if (this.#isReleased(call)) this.#end(call)?.resolve(outcomes);
    } catch (error) {
      if (!this.#isReleased(call)) return;
      this.#end(call)?.reject(asConveyorError(error));
      // The stream will never send these records, so it would not ask for more.
      queueMicrotask(() => this.allSent());
    }
  }

  #isReleased(call: Call): boolean {
    return this.#released.get(call.number) === call;
  }

  /** Forgets a released call. Returns its caller, if that still waits. */
  #end(call: Call): Caller | undefined {
    this.#released.delete(call.number);
    if (!call.caller && !call.pushed.areFresh) this.#countAbandoned(call, -1);
    return takeCaller(call);
  }

  #abandon(call: Call, reason: ConveyorError): void {
    if (call.caller && call.sent) call.pushed.onLeft?.(call.sent);
    if (call.pushed.areFresh) this.#waiting.delete(call.number);
    else if (call.caller) this.#countAbandoned(call, 1);
    takeCaller(call)?.reject(reason);
  }

  #countAbandoned({ pushed, bytes }: Call, sign: 1 | -1): void {
    this.#abandoned.records += sign * pushed.records.length;
    this.#abandoned.bytes += sign * bytes;
  }
}

function takeCaller(call: Call): Caller | undefined {
  const { caller } = call;
  call.caller = undefined;
  caller?.endWait();
  return caller;
}
