/** Adds spans to the calls of a stage: one for each sampled record of a call, with the result of that record. */
import { asConveyorError } from "../../../base/errors.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";
import type { CallResult, PlanCall, StageCall } from "../calls/stage_call.ts";
import { failureOf } from "../failure.ts";
import type { ServedKind } from "../ports.ts";
import { traceparentOf } from "../traces/trace_context.ts";
import type { CallSpan } from "../traces/tracer.ts";
import type { StageScope } from "./stage_scope.ts";

/** ReceiveRecordsRequest.traceparents */
const traceparentsTag = 22 << 3 | 2;

/** Returns `planCall` itself if tracing is off. */
export function withSpans<Kind extends ServedKind>(
  stage: StageScope,
  planCall: PlanCall<Kind>,
): PlanCall<Kind> {
  const { tracer } = stage.run.context;
  if (tracer === undefined) return planCall;
  return (batch, positions, instance) => {
    const call = planCall(batch, positions, instance);
    return tracer.isIdle
      ? call
      : new TracedCall(call, stage, batch, instance.id);
  };
}

class TracedCall implements StageCall {
  readonly #call: StageCall;
  readonly #stage: StageScope;
  readonly #batch: LaneBatch;
  readonly #instanceId: string;
  /** By the index in `positions`. */
  readonly #spans: Map<number, CallSpan> = new Map();

  constructor(
    call: StageCall,
    stage: StageScope,
    batch: LaneBatch,
    instanceId: string,
  ) {
    this.#call = call;
    this.#stage = stage;
    this.#batch = batch;
    this.#instanceId = instanceId;
  }

  get positions(): Uint32Array {
    return this.#call.positions;
  }

  get sent(): Uint32Array {
    return this.#call.sent;
  }

  encode(batchId: string, nowMs: number): Uint8Array | undefined {
    const request = this.#call.encode(batchId, nowMs);
    const { run: { context, pipeline }, settings: { kind, id } } = this.#stage;
    const name = `${kind} ${id}`;
    const attributes = {
      "conveyor.pipeline": pipeline.id,
      "conveyor.stage": id,
      "conveyor.instance": this.#instanceId,
      "conveyor.batch": batchId,
    };
    this.positions.forEach((position, n) => {
      const slot = this.#batch.slots[position]!;
      const span = context.tracer!.called(slot, name, attributes);
      if (span) this.#spans.set(n, span);
    });
    return kind === "relay" && this.#spans.size > 0
      ? this.#withTraceparents(request!)
      : request;
  }

  decode(answer: Uint8Array | undefined, nowMs: number): CallResult {
    let result: CallResult;
    try {
      result = this.#call.decode(answer, nowMs);
    } catch (error) {
      this.failed(error);
      throw error;
    }
    for (const [n, span] of this.#spans) {
      span.end(...outcomeOf(result, this.#batch, this.positions[n]!));
    }
    return result;
  }

  failed(error: unknown): void {
    const failure = failureOf(asConveyorError(error));
    for (const span of this.#spans.values()) span.end("failed", failure);
  }

  /** Lets the router continue the traces. */
  #withTraceparents(request: Uint8Array): Uint8Array {
    const writer = new WireWriter().raw(request);
    for (const [n, { span }] of this.#spans) {
      writer.uint32(traceparentsTag).fork().uint32(0x08).uint32(n)
        .uint32(0x12).string(traceparentOf(span)).ldelim();
    }
    return writer.finish();
  }
}

function outcomeOf(
  result: CallResult,
  batch: LaneBatch,
  position: number,
): Parameters<CallSpan["end"]> {
  const isMade = result.kind === "made";
  if (isMade && result.filtered.includes(position)) return ["filtered"];
  if (isMade && result.dropped.includes(position)) return ["dropped"];
  switch (batch.statuses[position]) {
    case RecordStatus.Done:
      return ["done"];
    case RecordStatus.NotTried:
    case RecordStatus.Unclear:
      return ["not_tried"];
    default:
      return [
        "failed",
        batch.failures.get(position) ?? (isMade ? undefined : result.left),
      ];
  }
}
