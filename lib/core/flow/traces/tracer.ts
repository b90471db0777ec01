/**
 * Makes the spans of sampled records: one from arrival to ack, and below it one for each call of a stage. Records are
 * known by their slots, so their bytes never change, and a trace continues if a transform drops the metadata.
 */
import type { Clock } from "../../../base/clock.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import type { Random } from "../../../base/random.ts";
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";
import { rejectionMessage } from "../acks/rejection.ts";
import type { Failure } from "../failure.ts";
import { Sampler, type Sampling } from "./sampler.ts";
import {
  parseTraceparent,
  randomId,
  type TraceContext,
} from "./trace_context.ts";
import type { FailedRecord } from "../ports.ts";

/** Records in flight with spans. Further records have none. */
const tracedRecordsMax = 10_000;
/** Spans for the calls of one record. Further calls have none. */
export const recordSpansMax = 100;

/** A span of OpenTelemetry. */
export interface Span {
  readonly traceId: string;
  readonly spanId: string;
  /** Empty if the span starts its trace. */
  readonly parentId: string;
  readonly traceState: string;
  readonly name: string;
  readonly kind: "consumer" | "client";
  /** In ms since the epoch. */
  readonly startMs: number;
  endMs: number;
  readonly attributes: Record<string, string>;
  failure: Failure | undefined;
}

/** Takes the spans that have ended. */
export interface SpanPort {
  readonly sampling: Sampling;
  /** Must not throw or wait. */
  add(span: Span): void;
}

/** A `traceparent` for some places of a batch. */
export type Traceparents = ReadonlyMap<number, string>;

interface TracedRecord {
  readonly batch: InboundBatch;
  readonly place: number;
  readonly slot: number;
  readonly span: Span;
  /** Converts the monotonic clock to the time of day. It is read once, so that the spans of a record fit together. */
  readonly epochMs: number;
  calls: number;
}

/** The span of a call in flight. */
export interface CallSpan {
  readonly span: Span;
  end(outcome: string, failure?: Failure): void;
}

export class Tracer {
  readonly #port: SpanPort;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #sampler: Sampler;
  readonly #bySlot: PassingMap<number, TracedRecord> = new PassingMap();
  /** By the order of the batch. */
  readonly #byBatch: PassingMap<number, TracedRecord[]> = new PassingMap();

  constructor(
    port: SpanPort,
    { clock, random }: { readonly clock: Clock; readonly random: Random },
  ) {
    this.#port = port;
    this.#clock = clock;
    this.#random = random;
    this.#sampler = new Sampler(port.sampling, random);
  }

  /** True if no record in flight is sampled. */
  get isIdle(): boolean {
    return this.#bySlot.size === 0;
  }

  /** Samples the accepted records of a batch. If the sending sidecar has sampled them, `chosen` has its choice. */
  accepted(
    batch: InboundBatch,
    slots: Uint32Array,
    chosen?: Traceparents,
  ): void {
    const nowMs = this.#clock.monotonicMs();
    const epochMs = this.#clock.nowMs() - nowMs;
    const startMs = epochMs + (batch.arrival?.atMs ?? nowMs);
    const room = tracedRecordsMax - this.#bySlot.size;
    const records: TracedRecord[] = [];
    for (let place = 0; place < batch.count && records.length < room; place++) {
      if (!chosen && !this.#sampler.hasRoom(nowMs)) break;
      const slot = slots[place]!;
      if (slot === 0) continue;
      const isTaken = chosen?.has(place) ??
        this.#sampler.samples(batch.view.metadataBytes(place, "traceparent"));
      if (!isTaken) continue;
      const parent = parseTraceparent(
        chosen?.get(place) ?? batch.view.metadataValue(place, "traceparent"),
      );
      const span = this.#spanOf(batch, place, parent, startMs);
      records.push({ batch, place, slot, span, epochMs, calls: 0 });
    }
    for (const record of records) this.#bySlot.set(record.slot, record);
    if (records.length > 0) this.#byBatch.set(batch.order, records);
  }

  /** Starts the span of a call for the record in `slot`. Undefined if it gets none. */
  called(
    slot: number,
    name: string,
    attributes: Readonly<Span["attributes"]>,
  ): CallSpan | undefined {
    const record = this.#inFlight(slot);
    if (!record || record.calls++ >= recordSpansMax) return undefined;
    const span: Span = {
      ...record.span,
      spanId: randomId(this.#random),
      parentId: record.span.spanId,
      name,
      kind: "client",
      startMs: record.epochMs + this.#clock.monotonicMs(),
      attributes: { ...attributes },
      failure: undefined,
    };
    return { span, end: (...result) => this.#end(record, span, ...result) };
  }

  /** Notes that the record in `slot`, or an output of it, is stored as a dead letter. */
  deadLettered(slot: number, { errorCode, errorMessage }: FailedRecord): void {
    const record = this.#inFlight(slot);
    if (record) {
      record.span.failure = { code: errorCode, message: errorMessage };
    }
  }

  /** Ends the spans of the records that have an outcome. */
  acked({ order, outcomes, reasons }: InboundBatch): void {
    const records = this.#byBatch.get(order);
    if (records === undefined) return;
    const open: TracedRecord[] = [];
    for (const record of records) {
      const { place, slot, span } = record;
      if (outcomes[place] === Outcome.Open) {
        open.push(record);
        continue;
      }
      if (this.#bySlot.get(slot) === record) this.#bySlot.delete(slot);
      if (outcomes[place] === Outcome.Rejected) {
        const message = rejectionMessage(reasons[place]!);
        this.#end(record, span, "rejected", { code: "ABORTED", message });
      } else this.#end(record, span, span.failure ? "dead_letter" : "settled");
    }
    if (open.length > 0) this.#byBatch.set(order, open);
    else this.#byBatch.delete(order);
  }

  /** Undefined if the record in `slot` is not sampled. */
  traceIdOf(slot: number): string | undefined {
    return this.#inFlight(slot)?.span.traceId;
  }

  /** Ends the spans of the records in flight. */
  close(): void {
    const failure = { code: "UNAVAILABLE", message: "the process has stopped" };
    for (const record of this.#bySlot.values()) {
      this.#bySlot.delete(record.slot);
      this.#byBatch.delete(record.batch.order);
      this.#end(record, record.span, "unsettled", failure);
    }
  }

  /** Between the settlement of a record and its ack, another record may have its slot. */
  #inFlight(slot: number): TracedRecord | undefined {
    const record = this.#bySlot.get(slot);
    return record?.batch.outcomes[record.place] === Outcome.Open
      ? record
      : undefined;
  }

  #spanOf(
    { ids, view }: InboundBatch,
    place: number,
    parent: TraceContext | undefined,
    startMs: number,
  ): Span {
    const random = this.#random;
    const sourceId = ids.sourceIds[place]!;
    return {
      traceId: parent?.traceId ?? randomId(random) + randomId(random),
      spanId: randomId(random),
      parentId: parent?.spanId ?? "",
      traceState: (parent && view.metadataValue(place, "tracestate")) ?? "",
      name: `route ${sourceId}`,
      kind: "consumer",
      startMs,
      endMs: startMs,
      attributes: {
        "conveyor.source": sourceId,
        "conveyor.partition": `${ids.partitions[place]}`,
        "conveyor.sequence_number": `${ids.sequence(place)}`,
      },
      failure: undefined,
    };
  }

  #end(
    { epochMs }: TracedRecord,
    span: Span,
    outcome: string,
    failure?: Failure,
  ): void {
    span.endMs = epochMs + this.#clock.monotonicMs();
    span.attributes["conveyor.outcome"] = outcome;
    span.failure = failure ?? span.failure;
    this.#port.add(span);
  }
}
