/**
 * The open Push calls of one source. They share a session, which closes after its last record.
 *
 * For example, a stream may have 3 records in flight, and the sink is down. Call A brings 3 events, which enter the
 * flow. Calls B and C wait here. The deadlines of A and B pass. The events of B are dropped, and those of A stay in
 * flight. When the sink is back, they settle without an answer. C then enters, and is answered when it has settled.
 */
import type { RecordRange } from "../../../../../proto/messages/common.ts";
import type { PushEventsResponse } from "../../../../../proto/messages/source.ts";
import { abortable } from "../../../../base/abortable.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type { InboundBatch } from "../../../../core/flow/acks/inbound_batch.ts";
import {
  isLasting,
  Rejection,
  rejectionMessage,
} from "../../../../core/flow/acks/rejection.ts";
import type { SourceSession } from "../../../../core/flow/admission/source_session.ts";
import type { Flow } from "../../../../core/flow/front/flow.ts";
import type { EventBatch } from "./event_batch.ts";
import type { WaitingRoom } from "./waiting_room.ts";

export interface EventCallsParts {
  readonly flow: Pick<Flow, "openSource">;
  readonly room: WaitingRoom;
  readonly sourceId: string;
  readonly producerId: string;
  readonly partition: number;
  readonly onClosed: () => void;
}

interface Call {
  readonly batch: EventBatch;
  readonly answer: PromiseWithResolvers<void>;
  unsettled: number;
  /** The batch in the flow, while only some of its events are settled. */
  partial?: InboundBatch | undefined;
}

export class EventCalls {
  readonly #parts: EventCallsParts;
  readonly #session: SourceSession;
  /** By the id of their batch. */
  readonly #calls: Map<string, Call> = new Map();
  /** The calls that wait for room, oldest first, each with the function that leaves the waiting room. */
  readonly #waiting: Map<Call, () => void> = new Map();
  /** A retry gets new numbers, so the partition must not wait for these. */
  readonly #rejected: RecordRange[] = [];
  #willUpdate = false;

  /** Throws Unavailable while the flow drains. */
  constructor(parts: EventCallsParts) {
    const { flow, producerId, partition } = parts;
    this.#parts = parts;
    this.#session = flow.openSource(
      {
        acked: (batch) => this.#acked(batch),
        readable: () => this.#updateSoon(),
        hasDrawnKeys: (id) => this.#calls.get(id)?.batch.hasOwnKeys === false,
        hasLeft: (id) => !this.#calls.has(id),
        granted: () => {},
        pressed: () => {},
      },
      { producerId, isUnary: true },
    );
    this.#session.traits = { freshPartition: partition };
  }

  /** False before the first call has entered the flow. */
  get hasPipeline(): boolean {
    return this.#session.hasPipeline;
  }

  async push(
    batch: EventBatch,
    signal: AbortSignal,
  ): Promise<PushEventsResponse> {
    const { room, sourceId } = this.#parts;
    const answer = Promise.withResolvers<void>();
    const call: Call = { batch, answer, unsettled: batch.count };
    this.#calls.set(batch.batchId, call);
    try {
      if (this.#waiting.size === 0 && this.#hasRoom()) this.#admit(call);
      else this.#waiting.set(call, room.enter(sourceId, batch.bytes.length));
      await abortable(answer.promise, signal);
      return { settled: batch.count };
    } finally {
      // The retry of a failed call also has the events that are settled.
      call.partial?.retries?.rememberSettled();
      this.#calls.delete(batch.batchId);
      this.#endWait(call);
      this.#updateSoon();
    }
  }

  /** Asks for the least room. A larger batch then waits in the session, or is refused there. */
  #hasRoom(): boolean {
    this.#session.expect(1, 1);
    return this.#session.mayRead;
  }

  #admit({ batch, answer }: Call): void {
    this.#session.holdCalls();
    try {
      this.#session.accept(batch.bytes);
    } catch (error) {
      answer.reject(error);
    }
  }

  #endWait(call: Call): void {
    this.#waiting.get(call)?.();
    this.#waiting.delete(call);
  }

  #acked(batch: InboundBatch): void {
    const { sourceId, partition } = this.#parts;
    const { count, refused } = batch.freshRanges();
    const call = this.#calls.get(batch.batchId);
    if (call) call.partial = batch.open > 0 ? batch : undefined;
    if (refused !== undefined) {
      if (call) batch.retries?.rememberSettled();
      const first = batch.ids.sequence(0);
      const last = batch.ids.sequence(batch.count - 1);
      this.#rejected.push({ sourceId, partition, first, last });
      call?.answer.reject(rejectedEvents(sourceId, refused));
    } else if (call) {
      call.unsettled -= count;
      if (call.unsettled === 0) call.answer.resolve();
    }
    this.#updateSoon();
  }

  /** A listener must not call its session. */
  #updateSoon(): void {
    if (this.#willUpdate) return;
    this.#willUpdate = true;
    queueMicrotask(() => {
      this.#willUpdate = false;
      if (!this.#session.closed) this.#update();
    });
  }

  #update(): void {
    const session = this.#session;
    for (const call of this.#waiting.keys()) {
      if (!this.#hasRoom()) break;
      this.#endWait(call);
      this.#admit(call);
    }
    for (const records of this.#rejected.splice(0)) session.giveUp(records);
    if (this.#calls.size + session.inFlight + this.#rejected.length > 0) return;
    session.close();
    this.#parts.onClosed();
  }
}

/** The error of a call with a rejected event. Its code says whether the same call can succeed later. */
export function rejectedEvents(
  sourceId: string,
  reason: Rejection,
): ConveyorError {
  return new ConveyorError(
    codeOf(reason),
    `Cannot push an event of source ${quote(sourceId)}: ${
      rejectionMessage(reason)
    }`,
  );
}

function codeOf(reason: Rejection): Code {
  if (reason === Rejection.NoPipeline) return Code.FailedPrecondition;
  const isFinal = isLasting(reason) || reason === Rejection.TooLarge;
  return isFinal ? Code.InvalidArgument : Code.Unavailable;
}
