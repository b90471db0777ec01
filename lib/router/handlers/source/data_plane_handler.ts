/**
 * SidecarDataPlane: sources of the pod push their records here. A router also receives the records of
 * pulled stages from sidecars. A record is acked when every required sink has it. If it cannot be
 * accepted now, the answer asks to send it again. It is never dropped.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  DeadLetter,
  GetBlockedRequest,
  SetAsideRequest,
  SetAsideResult,
} from "../../../../proto/messages/dead_letters.ts";
import type {
  GetActivityRequest,
  GetActivityResponse,
  GetHeldPartitionsRequest,
  GetHeldPartitionsResponse,
  GetPendingRecordsRequest,
  GetPendingRecordsResponse,
  PushInit,
  PushRecordsRequest,
  SidecarDataPlaneMethods,
} from "../../../../proto/messages/sidecar.ts";
import { rawMethod, type Service } from "../../../../proto/service.ts";
import { sidecarDataService } from "../../../../proto/services.ts";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import type { InboundBatch } from "../../../core/flow/acks/inbound_batch.ts";
import { Rejection } from "../../../core/flow/acks/rejection.ts";
import { progressName } from "../../../core/flow/admission/progress_name.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import { blockedHere } from "../../dead_letters/blocked_here.ts";
import { setAsideHere } from "../../dead_letters/set_aside_here.ts";
import { audit } from "../audit.ts";
import { batchIn, readable } from "./batch_in.ts";
import {
  handoverIn,
  pushAckMessage,
  pushCreditsMessage,
  pushPressureMessage,
  pushTroubleMessage,
  receivedMessage,
} from "./data_plane_messages.ts";
import {
  type BatchRange,
  PushReceiver,
  type PushWire,
} from "./push_receiver.ts";
import { noPipelineReason, type RefusalPort } from "./source_refusal.ts";
import { type WaitingFlow, waitingReason } from "./waiting_source.ts";

/** Time between checks for waiting stages to tell producers of. */
const troubleLogMs = 2_000;

/** The parts that the handlers use. */
export interface DataPlaneParts {
  readonly flow:
    & WaitingFlow
    & Pick<
      Flow,
      "heldPartitions" | "openSource" | "receive" | "pipelineIds" | "usedRuns"
    >;
  /** Absent on a sidecar. */
  readonly producers?: ClusterProducers;
  /** Absent on a sidecar. */
  readonly pulls?: { reads(pipelineId: string): boolean };
  /** Loads the offsets of the source, so that settled records are not processed again. */
  readonly expectSource: (
    sourceId: string,
    signal: AbortSignal,
  ) => Promise<void>;
  readonly activity: (
    request: GetActivityRequest,
    call: CallContext,
  ) => MessageInit<GetActivityResponse> | Promise<GetActivityResponse>;
  /** Functions that only a sidecar has; absent on a router. */
  readonly pod?: PodParts;
}

/** Finds producers at other routers and at sidecars. */
export interface ClusterProducers {
  /** Like ProducersPort. The sidecar `asking` knows its own producers and is not asked. */
  heldElsewhere(
    source: string,
    partitions: readonly number[],
    producerId: string,
    asking: string,
  ): Promise<ReadonlySet<number>>;
}

type PushHandler = (
  requests: AsyncIterable<Uint8Array>,
  call: CallContext,
) => AsyncIterable<Uint8Array>;

/** Functions that only a sidecar has. */
export interface PodParts {
  readonly refusals: RefusalPort;
  /** Throws if the caller may be another user of the machine. */
  requireRouter?(call: CallContext): void;
  /** Gives a push stream to `own`, or to a router. */
  push?(
    requests: AsyncIterable<Uint8Array>,
    call: CallContext,
    own: PushHandler,
  ): AsyncIterable<Uint8Array>;
}

/** The methods. Messages with records stay bytes. */
interface DataPlaneMethods {
  readonly pushRecords: {
    readonly request: Uint8Array;
    readonly response: Uint8Array;
    readonly kind: "bidi";
  };
  readonly receiveRecords: {
    readonly request: Uint8Array;
    readonly response: Uint8Array;
    readonly kind: "unary";
  };
  readonly getPendingRecords: SidecarDataPlaneMethods["getPendingRecords"];
  readonly getHeldPartitions: SidecarDataPlaneMethods["getHeldPartitions"];
  readonly getActivity: SidecarDataPlaneMethods["getActivity"];
  readonly setAsideHere: SidecarDataPlaneMethods["setAsideHere"];
  readonly getBlockedHere: SidecarDataPlaneMethods["getBlockedHere"];
}

/** SidecarDataPlane, for the gRPC server. */
export const dataPlaneService: Service<DataPlaneMethods> = {
  name: sidecarDataService.name,
  methods: {
    pushRecords: rawMethod(sidecarDataService.methods.pushRecords),
    receiveRecords: rawMethod(sidecarDataService.methods.receiveRecords),
    getPendingRecords: sidecarDataService.methods.getPendingRecords,
    getHeldPartitions: sidecarDataService.methods.getHeldPartitions,
    getActivity: sidecarDataService.methods.getActivity,
    setAsideHere: sidecarDataService.methods.setAsideHere,
    getBlockedHere: sidecarDataService.methods.getBlockedHere,
  },
};

const pushRequest = sidecarDataService.methods.pushRecords.request;
const receiveResponse = sidecarDataService.methods.receiveRecords.response;
const initTag = 0x0a;
const batchTag = 0x12;
const heartbeatTag = 0x1a;

/** The last reason sent to a source for refused or waiting records; empty if all is well. */
interface LastReason {
  reason: string;
}

/**
 * The messages of one stream. They tell the source why no pipeline takes its records, and keep the
 * reason in `last`.
 */
function wireOf(
  { sourceId, pipelineId }: PushInit,
  refusals: RefusalPort | undefined,
  last: LastReason,
): PushWire {
  return {
    batchIn: pushedBatchIn,
    notesIn: (message) => {
      const { givenUp, traits } = readable(() => pushRequest.decode(message));
      return { producerId: "", givenUp, traits };
    },
    acked: (intake) => {
      if (!isRefused(intake)) {
        refusals?.ended(sourceId);
        return pushAckMessage(intake);
      }
      const reason = refusals?.refused(sourceId, pipelineId) ??
        noPipelineReason(sourceId, pipelineId);
      last.reason = reason;
      return pushAckMessage(intake, reason);
    },
    granted: (records, _untilMs, bufferBytes) =>
      pushCreditsMessage(records, bufferBytes),
    pressed: pushPressureMessage,
  };
}

/** Whether some of the answered records were refused because no pipeline takes them. */
function isRefused({ fresh, freshCount, reasons }: InboundBatch): boolean {
  for (let n = 0; n < freshCount; n++) {
    if (reasons[fresh[n]!] === Rejection.NoPipeline) return true;
  }
  return false;
}

function pushedBatchIn(message: Uint8Array): BatchRange | undefined {
  if (batchIn(message, initTag, batchTag, heartbeatTag) === undefined) {
    return batchIn(message, batchTag, heartbeatTag);
  }
  throw invalidArgument("init", "must be set once, in the first message", {
    init: "again",
  });
}

export class DataPlaneHandler implements Required<Handlers<DataPlaneMethods>> {
  readonly #parts: DataPlaneParts;

  constructor(parts: DataPlaneParts) {
    this.#parts = parts;
  }

  pushRecords(
    requests: AsyncIterable<Uint8Array>,
    call: CallContext,
  ): AsyncIterable<Uint8Array> {
    const own: PushHandler = (...stream) => this.#push(...stream);
    return this.#parts.pod?.push?.(requests, call, own) ?? own(requests, call);
  }

  async *#push(
    requests: AsyncIterable<Uint8Array>,
    call: CallContext,
  ): AsyncGenerator<Uint8Array, void, void> {
    const { flow, expectSource, pod } = this.#parts;
    const messages = requests[Symbol.asyncIterator]();
    const first = await messages.next();
    if (first.done) return;
    const { init, traits } = initIn(first.value);
    const { sourceId, pipelineId, producerId } = init;
    await expectSource(progressName(sourceId, pipelineId), call.signal);
    const last: LastReason = { reason: "" };
    const stream = new PushReceiver(
      wireOf(init, pod?.refusals, last),
      (listener) =>
        flow.openSource(listener, { pipelineId, producerId, resends: true }),
      { [Symbol.asyncIterator]: () => messages },
      call,
    );
    const tell = (): void => {
      const reason = waitingReason(flow, init, call);
      // While no pipeline takes the records, each ack has the reason.
      if (stream.unclaimed || reason === last.reason) return;
      last.reason = reason;
      pod?.refusals.ended(sourceId);
      stream.answers.put(pushTroubleMessage(reason));
    };
    const telling = setInterval(tell, troubleLogMs);
    try {
      tell();
      if (traits) stream.declare(traits);
      yield* stream.answers;
    } finally {
      clearInterval(telling);
      pod?.refusals.ended(sourceId);
      stream.close();
    }
  }

  async receiveRecords(
    bytes: Uint8Array,
    { signal }: CallContext,
  ): Promise<Uint8Array> {
    if (this.#parts.pod) {
      throw new ConveyorError(
        Code.Unimplemented,
        "Only a router receives the records of a stage, and this is a sidecar",
      );
    }
    const handover = handoverIn(bytes);
    requiredString("pipeline_id", handover.pipelineId);
    requiredString("stage_id", handover.stageId);
    return await new Promise((resolve, reject) => {
      try {
        this.#parts.flow.receive(
          { ...handover, signal },
          (intake) => {
            if (intake !== undefined) resolve(receivedMessage(intake));
            else reject(stopping());
          },
        );
      } catch (error) {
        if (isRefusal(error)) resolve(refusedMessage(error.message));
        else reject(error);
      }
    });
  }

  getPendingRecords(
    { pipelineId }: GetPendingRecordsRequest,
  ): MessageInit<GetPendingRecordsResponse> {
    requiredString("pipeline_id", pipelineId);
    const { flow, pulls } = this.#parts;
    return {
      reads: pulls?.reads(pipelineId),
      records: BigInt(flow.report(pipelineId)?.branches ?? 0),
      takesRecords: flow.pipelineIds.includes(pipelineId),
    };
  }

  async getHeldPartitions(
    { sourceId, producerId, partitions, sidecarId }: GetHeldPartitionsRequest,
  ): Promise<MessageInit<GetHeldPartitionsResponse>> {
    requiredString("source_id", sourceId);
    const { flow, producers } = this.#parts;
    const claim = [sourceId, partitions, producerId] as const;
    const [here, elsewhere = []] = await Promise.all([
      flow.heldPartitions(...claim),
      sidecarId === ""
        ? undefined
        : producers?.heldElsewhere(...claim, sidecarId),
    ]);
    return { partitions: [...new Set([...here, ...elsewhere])] };
  }

  async getActivity(
    request: GetActivityRequest,
    call: CallContext,
  ): Promise<MessageInit<GetActivityResponse>> {
    return await this.#parts.activity(request, call);
  }

  getBlockedHere(request: GetBlockedRequest, call: CallContext): DeadLetter {
    this.#parts.pod?.requireRouter?.(call);
    const name = requiredString("record_name", request.recordName);
    return blockedHere(this.#parts.flow, name);
  }

  async setAsideHere(
    request: SetAsideRequest,
    call: CallContext,
  ): Promise<SetAsideResult> {
    this.#parts.pod?.requireRouter?.(call);
    const pipeline = requiredString("pipeline_id", request.pipelineId);
    const record = requiredString("record_name", request.recordName);
    const result = await setAsideHere(this.#parts.flow, request);
    const { stageId: stage, isRepeat } = result;
    if (stage && !isRepeat) {
      audit(call, "letters set-aside", { pipeline, stage, record });
    }
    return result;
  }
}

/** Reads the first message of a stream. Any other message is InvalidArgument. */
export function initIn(
  message: Uint8Array,
): PushRecordsRequest & { init: PushInit } {
  const request = readable(() => pushRequest.decode(message));
  if (request.init === undefined) {
    throw invalidArgument(
      "init",
      "must be set in the first message of a stream",
      undefined,
    );
  }
  requiredString("init.source_id", request.init.sourceId);
  return { ...request, init: request.init };
}

function stopping(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "The status of the records is unknown: the sidecar has stopped",
  );
}

/**
 * Whether the records themselves are fine, and there is only no room or no pipeline for them now.
 */
function isRefusal(error: unknown): error is ConveyorError {
  return error instanceof ConveyorError &&
    error.code !== Code.InvalidArgument;
}

/** An answer that accepts none of the records. */
function refusedMessage(error: string): Uint8Array {
  return receiveResponse.encode({ success: false, error });
}
