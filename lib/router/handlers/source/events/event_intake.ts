/**
 * Serves SourceRouter.Push. The process acts as one producer of fresh events for all callers: it has one fresh
 * partition, and numbers the events itself. So a call needs no answer of the cluster, and stores nothing.
 */
import type { PushEventsResponse } from "../../../../../proto/messages/source.ts";
import { systemClock } from "../../../../base/clock.ts";
import { releaseBytes } from "../../../../core/net/runtime/release_bytes.ts";
import { Rejection } from "../../../../core/flow/acks/rejection.ts";
import { stopping } from "../../../../core/flow/failure.ts";
import type { Flow } from "../../../../core/flow/front/flow.ts";
import { freshPartitionMin } from "../../../../core/limits.ts";
import { batchOfEvents } from "./event_batch.ts";
import { EventCalls, rejectedEvents } from "./event_calls.ts";
import type { EventRequest } from "./event_request.ts";
import { WaitingRoom } from "./waiting_room.ts";

export type EventFlow = Pick<
  Flow,
  "openSource" | "entriesOfSource" | "counters" | "isDraining" | "bounds"
>;

export class EventIntake {
  readonly #flow: EventFlow;
  readonly #caughtUp: () => Promise<void>;
  readonly #room = new WaitingRoom();
  /** The sources with open calls or records in flight. */
  readonly #sources: Map<string, EventCalls> = new Map();
  readonly #producerId = crypto.randomUUID();
  readonly #partition = freshPartitionMin +
    crypto.getRandomValues(new Uint32Array(1))[0]! % freshPartitionMin;
  /** Begins at the time in µs, so ids differ even if an earlier process has drawn the same partition. */
  #next = Math.floor(systemClock.nowMs()) * 1000;
  #hasCaughtUp = false;

  /** `caughtUp` resolves when this process knows every pipeline that was confirmed. */
  constructor(flow: EventFlow, caughtUp = () => Promise.resolve()) {
    this.#flow = flow;
    this.#caughtUp = caughtUp;
  }

  /** Resolves when all events are settled, and rejects otherwise. It frees the bytes of the request. */
  async push(
    request: EventRequest,
    signal: AbortSignal,
  ): Promise<PushEventsResponse> {
    const { sourceId, count, message, canonical } = request;
    if (!this.#hasCaughtUp || !this.#hasPipeline(sourceId)) {
      await this.#requirePipeline(request);
    }
    signal.throwIfAborted();
    if (count === 0) return { settled: 0 };
    this.#requireFit(request);
    const batch = batchOfEvents(request, this.#partition, this.#next);
    this.#next += count;
    releaseBytes(message);
    if (canonical !== message) releaseBytes(canonical);
    // An `await` would keep the request in memory for the whole call.
    return this.#callsOf(sourceId).push(batch, signal);
  }

  /** The flow would refuse the events too, but only after they are copied twice. */
  #requireFit({ sourceId, count, message, canonical }: EventRequest): void {
    const { recordBytesMax, bytesMax } = this.#flow.bounds;
    if (canonical.length <= (count === 1 ? recordBytesMax : bytesMax)) return;
    releaseBytes(message);
    this.#flow.counters.rejected += count;
    const reason = count === 1 ? Rejection.RecordTooLarge : Rejection.TooLarge;
    throw rejectedEvents(sourceId, reason);
  }

  /** Open calls know the answer without a search. */
  #hasPipeline(sourceId: string): boolean {
    return this.#sources.get(sourceId)?.hasPipeline ||
      this.#flow.entriesOfSource(sourceId).length > 0;
  }

  /** The flow would refuse the events too, but it would remember each wrong name of a source. */
  async #requirePipeline(
    { sourceId, count, message }: EventRequest,
  ): Promise<void> {
    const leave = this.#room.enter(sourceId, message.length);
    await this.#caughtUp().finally(leave);
    this.#hasCaughtUp = true;
    if (this.#flow.isDraining) throw stopping("accept records");
    if (this.#hasPipeline(sourceId)) return;
    this.#flow.counters.rejected += count;
    this.#flow.counters.untaken.add(sourceId, count);
    throw rejectedEvents(sourceId, Rejection.NoPipeline);
  }

  #callsOf(sourceId: string): EventCalls {
    const calls = this.#sources.get(sourceId) ?? new EventCalls({
      flow: this.#flow,
      room: this.#room,
      sourceId,
      producerId: this.#producerId,
      partition: this.#partition,
      onClosed: () => this.#sources.delete(sourceId),
    });
    this.#sources.set(sourceId, calls);
    return calls;
  }
}
