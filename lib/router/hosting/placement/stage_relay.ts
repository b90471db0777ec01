/**
 * Passes the calls of a stage that this router does not run to a router that runs it. Records that are
 * pushed here need that, and so do pipelines whose stages are on different routers.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CallStageRequest,
  CallStageResponse,
  StageError,
} from "../../../../proto/messages/placement.ts";
import { placementService } from "../../../../proto/services.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
  type NoAnswer,
  UnansweredError,
} from "../../../base/errors.ts";
import {
  hashPair,
  hashText,
} from "../../../core/cluster/registry/rendezvous.ts";
import { exclusionsOf } from "../../../core/cluster/state/exclusions.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import type { ChannelPool } from "../../../core/net/channel_pool.ts";
import { noAnswerOfHop } from "../../../core/net/hop_failure.ts";
import { isNamedFor } from "../../../pipelines/plan/placement.ts";
import type { CallLimits } from "../../../core/flow/ports.ts";
import type {
  CalledStage,
  HostedStages,
  Placement,
} from "../stages/hosted_stages.ts";
import type { ConnectorHost } from "../stages/remote_driver.ts";
import type { Peers } from "./peers.ts";
import { digestOf } from "./stage_digest.ts";
import type { PlacedStage, StagePlaces } from "./stage_places.ts";
import type { WrittenFiles } from "./written_files.ts";

export class StageRelay implements Placement {
  readonly #places: StagePlaces;
  readonly #peers: Peers;
  readonly #state: Pick<State, "nodes" | "pipelines">;
  readonly #channels: ChannelPool;
  readonly #written: WrittenFiles | undefined;

  constructor(
    places: StagePlaces,
    peers: Peers,
    state: Pick<State, "nodes" | "pipelines">,
    written?: WrittenFiles,
  ) {
    this.#written = written;
    this.#places = places;
    this.#peers = peers;
    this.#state = state;
    this.#channels = peers.newChannels();
  }

  isElsewhere(pipelineId: string, stageId: string): boolean {
    return this.#places.isElsewhere(pipelineId, stageId);
  }

  /** Calls `here`, unless another router must run the stage. */
  call(
    stage: CalledStage,
    request: Uint8Array,
    limits: CallLimits,
    here: () => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const placed = this.#places.versionOf(stage.selector);
    const look = this.#places.neededLook(placed);
    if (look) return look.then(() => this.call(stage, request, limits, here));
    const own = placed?.stages.get(stage.stageId);
    if (own === undefined) return here();
    if (own.exclusion === undefined) {
      return this.#noted(own)?.then(here) ?? here();
    }
    const runners = this.#runnersOf(own);
    if (runners.length > 0) return this.#send(runners, own, request, limits);
    // If all routers lack something, the stage itself says what. But a sink would begin new files.
    if (!own.isElsewhere && own.hasCopy !== false) return here();
    return Promise.reject(
      unsent(`No router runs the stage now: ${own.exclusion.reason}`),
    );
  }

  /** Runs a call for another router. It is never passed on again. */
  async answer(
    { pipelineId, stageId, settings, request, ...limits }: CallStageRequest,
    signal: AbortSignal,
    hosted: Pick<HostedStages, "callHere">,
    { leaseLeftMs = () => 0 }: Pick<ConnectorHost, "leaseLeftMs">,
  ): Promise<MessageInit<CallStageResponse>> {
    const late = { hasLostAnswer: false, hasGatewayFailure: false };
    try {
      const placed = this.#places.latest(pipelineId);
      await this.#places.neededLook(placed);
      const own = placed?.stages.get(stageId);
      if (
        !own || digestOf(own.stage, own.plan) !== settings ||
        own.placing.role === "source"
      ) {
        throw unsent(this.#whyUnknown(pipelineId));
      }
      if (own.exclusion) throw unsent(own.exclusion.reason);
      await this.#noted(own);
      const { selector, targetKey } = placed!.pipeline.stages.find(({ id }) =>
        id === stageId
      )!;
      const { records, timeoutMs, leaseId: id } = limits;
      // The stage frees the request, which is only a part of its message.
      const answer = await hosted.callHere(
        { pipelineId, stageId, selector },
        request.slice(),
        {
          records,
          timeoutMs,
          signal,
          hasReplacesBy: targetKey?.from === "stage",
          lostAnswer: (cause) => {
            if (cause === "gateway") late.hasGatewayFailure = true;
            else late.hasLostAnswer = true;
          },
          ...id && { lease: { id, leftMs: () => leaseLeftMs(id) } },
        },
      );
      return { answer, ...late };
    } catch (error) {
      return { error: stageError(asConveyorError(error)), ...late };
    }
  }

  close(): Promise<void> {
    return this.#channels.close();
  }

  /** A router does not place a pipeline that was disabled when the router started. */
  #whyUnknown(pipelineId: string): string {
    return this.#state.pipelines.get(pipelineId)?.enabled === false
      ? `the pipeline is disabled; to finish its records, run "conveyor enable ${pipelineId}"`
      : "it has another version of the stage";
  }

  #noted(own: PlacedStage): Promise<void> | undefined {
    return this.#written?.beforeWrite(own)
      ?.catch((error) => Promise.reject(unsent(messageOf(error))));
  }

  /** All routers have the same order, so they prefer the same router. */
  #runnersOf(
    { stage: { pipelineId, stageId }, placing }: PlacedStage,
  ): readonly number[] {
    const { live } = this.#peers;
    const scoreOf = (id: number) => hashPair(hashText(pipelineId), id);
    return this.#state.nodes.list().filter((node) =>
      live.includes(node.nodeId) && isNamedFor(placing, node.nodeId) &&
      !exclusionsOf(node, pipelineId)?.stages.some((each) =>
        each.stageId === stageId
      )
    ).map(({ nodeId }) => nodeId).sort((a, b) => scoreOf(b) - scoreOf(a));
  }

  /** A router whose report is still on its way does not run the call. Then the next one gets it. */
  async #send(
    runners: readonly number[],
    ...call: [PlacedStage, Uint8Array, CallLimits]
  ): Promise<Uint8Array> {
    try {
      return await this.#sendTo(runners[0]!, ...call);
    } catch (error) {
      const isUnsent = error instanceof UnansweredError &&
        error.reason === "unsent";
      if (!isUnsent || runners.length === 1) throw error;
      return await this.#send(runners.slice(1), ...call);
    }
  }

  async #sendTo(
    nodeId: number,
    own: PlacedStage,
    request: Uint8Array,
    { records, timeoutMs, signal, lease, lostAnswer }: CallLimits,
  ): Promise<Uint8Array> {
    const { pipelineId, stageId } = own.stage;
    const settings = digestOf(own.stage, own.plan);
    // The other router keeps the time, and pings show if that router is gone.
    const { answer, error, hasLostAnswer, hasGatewayFailure } = await this
      .#peers.call(
        nodeId,
        placementService.methods.callStage,
        {
          pipelineId,
          stageId,
          settings,
          request,
          records,
          timeoutMs,
          leaseId: lease?.id,
        },
        { timeoutMs: undefined, signal, channels: this.#channels },
      ).catch((thrown) => Promise.reject(notRelayed(nodeId, thrown)));
    if (hasLostAnswer) lostAnswer?.();
    if (hasGatewayFailure) lostAnswer?.("gateway");
    if (error) throw errorOf(nodeId, error);
    return answer.slice();
  }
}

function unsent(message: string): UnansweredError {
  return new UnansweredError("unsent", Code.Unavailable, message);
}

/** A failure between the routers says nothing about the records, unless they are too large. */
function notRelayed(nodeId: number, thrown: unknown): ConveyorError {
  const error = asConveyorError(thrown);
  if (error.code === Code.OutOfRange) return error;
  return new UnansweredError(
    noAnswerOfHop(error),
    Code.Unavailable,
    `Cannot reach the stage on router ${nodeId}: ${error.message}`,
  );
}

function stageError(error: ConveyorError): MessageInit<StageError> {
  const { code, message, retryDelayMs } = error;
  return {
    code,
    message,
    retryDelayMs,
    ...error instanceof UnansweredError && { noAnswer: error.reason },
  };
}

function errorOf(
  nodeId: number,
  { code, message, noAnswer, retryDelayMs }: StageError,
): ConveyorError {
  if (!noAnswer) return new ConveyorError(code, message, { retryDelayMs });
  const text = `On router ${nodeId}: ${message}`;
  return new UnansweredError(noAnswer as NoAnswer, code, text, {
    retryDelayMs,
  });
}
