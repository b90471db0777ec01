/**
 * RecordTraces for a cluster. Each router and sidecar knows only its own records, so the called
 * router asks all others. It looks at flows first and at dead letters last. So a record that
 * becomes a dead letter meanwhile is never reported as just settled.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import {
  RecordState,
  type RecordTrace,
  type RecordTracesMethods,
  type TraceRecordRequest,
} from "../../../proto/messages/trace.ts";
import { rawMethod } from "../../../proto/service.ts";
import { traceService } from "../../../proto/services.ts";
import { ConveyorError } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import {
  type RouterPlace,
  sidecarCallee,
} from "../../core/cluster/consensus/other_routers.ts";
import type { CallContext, Handlers } from "../../core/net/rpc/handler.ts";
import { configOf } from "../../pipelines/plan/stored_plan.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import { progressName } from "../../core/flow/admission/progress_name.ts";
import type { Places } from "../../core/flow/admission/record_places.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import { mergedPlaces } from "../../core/traces/merged_places.ts";
import { TraceHandler } from "../../core/traces/trace_handler.ts";
import { askRouters } from "../ask_routers.ts";
import { sidecarsToAsk } from "../../core/cluster/state/sidecar_reach.ts";
import { askSidecars, type SidecarQuestion } from "../ask_sidecars.ts";

/** Time for another router or a sidecar to find a record. Then it is named as not answering. */
const timeoutMs = 5_000;

const { traceRecord } = traceService.methods;
const method = rawMethod(traceRecord);

export interface ClusterTracesParts extends RouterPlace {
  readonly flow: Pick<Flow, "find">;
  readonly letters: KvDeadLetters;
  readonly dial: SidecarQuestion["dial"];
}

type Answer = readonly [process: string, answer: Uint8Array | ConveyorError];

export class ClusterTraces implements Handlers<RecordTracesMethods> {
  readonly #parts: ClusterTracesParts;
  readonly #own: TraceHandler;

  constructor(parts: ClusterTracesParts) {
    const { nodeId, flow, letters } = this.#parts = parts;
    this.#own = new TraceHandler(`router ${nodeId}`, flow, letters);
  }

  async traceRecord(
    name: TraceRecordRequest,
    call: CallContext,
  ): Promise<MessageInit<RecordTrace>> {
    if (name.local) return await this.#own.traceRecord(name, call);
    requiredString("source_id", name.sourceId);
    const places = [...this.#held(name)];
    const request = traceRecord.request.encode({ ...name, local: true });
    const answers = [
      ...await this.#askSidecars(name.sourceId, request),
      ...await this.#askRouters(request, call.signal),
    ];
    places.push(...(await this.#own.traceRecord(name, call)).places);
    const unanswered: Record<string, string> = {};
    for (const [process, answer] of answers) {
      if (answer instanceof ConveyorError) {
        unanswered[process] = answer.message;
      } else places.push(...traceRecord.response.decode(answer).places);
    }
    const buffered = this.#bufferedPipelines(name.sourceId);
    return { places: mergedPlaces(places, buffered), unanswered };
  }

  #bufferedPipelines(sourceId: string): readonly string[] {
    const { state } = this.#parts.replicated;
    return state.pipelines.list().filter((pipeline) =>
      state.sourceIdsOf(pipeline).includes(sourceId) &&
      configOf(pipeline).buffer
    ).map(({ pipelineId }) => pipelineId);
  }

  /** An offset proves nothing about one number, because numbers can have gaps. */
  #held(
    { sourceId, partition, sequenceNumber: number }: TraceRecordRequest,
  ): Places {
    const { state } = this.#parts.replicated;
    const ids = state.pipelines.list().map(({ pipelineId }) => pipelineId);
    return ["", ...ids].flatMap((pipelineId): Places => {
      const { hold } =
        state.position(progressName(sourceId, pipelineId), partition) ?? {};
      const isHeld = hold && hold.first <= number && number <= hold.last;
      return isHeld ? [{ state: RecordState.Refused, pipelineId }] : [];
    });
  }

  async #askSidecars(
    sourceId: string,
    request: Uint8Array,
  ): Promise<readonly Answer[]> {
    const { replicated: { state }, dial } = this.#parts;
    const question = { method, request, timeoutMs, dial };
    const sidecars = sidecarsToAsk(state, sourceId)
      .map((it) => sidecarCallee(this.#parts, it));
    const answers = await askSidecars(sidecars, question);
    return answers.map((
      { sidecarId, answer },
    ) => [`sidecar ${sidecarId}`, answer]);
  }

  async #askRouters(
    request: Uint8Array,
    signal: AbortSignal,
  ): Promise<readonly Answer[]> {
    const question = { method, request, timeoutMs, dial: this.#parts.dial };
    const answers = await askRouters(this.#parts, question, signal);
    return answers.map(({ nodeId, answer }) => [`router ${nodeId}`, answer]);
  }
}
