/**
 * CheckpointService: offsets of sources and groups, watermarks, and checkpoints of services.
 * Offsets and watermarks only rise. A lower one changes nothing and is answered with success=false.
 * Reads are linearizable, so a source that asks any node where to resume misses no confirmed
 * commit.
 */
import type {
  CheckpointServiceMethods,
  SkipRefusedRecordsRequest,
} from "../../../../proto/messages/checkpoint.ts";
import type { Watermark } from "../../../../proto/messages/common.ts";
import { abortable } from "../../../base/abortable.ts";
import { type Clock, systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
} from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import { CommandBatcher } from "../../../core/cluster/consensus/command_batcher.ts";
import { duringRestore } from "../../../core/flow/restored_offsets.ts";
import {
  commitOffsets,
  type OffsetCommit,
  type OffsetOutcome,
  raiseWatermarks,
} from "../../../core/cluster/consensus/offset_changes.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { Handlers } from "../../../core/net/rpc/handler.ts";
import { progressName } from "../../../core/flow/admission/progress_name.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import type { Reach } from "../../../core/net/access/reach.ts";
import { audit } from "../audit.ts";
import { GlobalWatermark } from "./global_watermark.ts";
import { bySource, holdsIn } from "./offset_maps.ts";
import { requestIdOf } from "../request_id.ts";
import {
  answerForPartition,
  answerForSource,
  type OffsetQuestion,
} from "./source_offsets_answer.ts";
import {
  deleteCheckpoint,
  getCheckpoint,
  listCheckpoints,
  saveCheckpoint,
} from "./service_checkpoints.ts";
import { SourceResets } from "./source_resets.ts";
import { isHostedName, routersState } from "./routers_state.ts";

/** The flow that has the offsets. */
export type OffsetsPort = Pick<Flow, "commitOffsets" | "resumesAt">;

/** The sidecars of the cluster, which can also hold offsets back. */
export interface HoldingSidecars {
  /** Makes all sidecars skip refused records. Unavailable if one does not answer. */
  skipRefused(request: SkipRefusedRecordsRequest, reach?: Reach): Promise<void>;
}

type CheckpointHandlers = Required<
  Handlers<Omit<CheckpointServiceMethods, "noteTurn">>
>;

export class CheckpointHandler implements CheckpointHandlers {
  readonly #replicated: ReplicatedState;
  readonly #offsets: CommandBatcher<OffsetCommit, OffsetOutcome>;
  readonly #watermarks: CommandBatcher<Watermark, boolean>;
  readonly #global: GlobalWatermark;
  readonly #flow: OffsetsPort;
  readonly #sidecars: HoldingSidecars | undefined;
  readonly #resets: SourceResets;

  /** `flow` is the flow of this node. */
  constructor(
    replicated: ReplicatedState,
    flow: OffsetsPort,
    clock: Clock = systemClock,
    sidecars?: HoldingSidecars,
    resets: SourceResets = new SourceResets(replicated),
  ) {
    this.#resets = resets;
    this.#replicated = replicated;
    this.#flow = flow;
    this.#sidecars = sidecars;
    this.#offsets = new CommandBatcher((commits) =>
      commitOffsets(replicated, commits)
    );
    this.#watermarks = new CommandBatcher((watermarks) =>
      raiseWatermarks(replicated, watermarks)
    );
    this.#global = new GlobalWatermark(clock);
  }

  commitOffset: CheckpointHandlers["commitOffset"] = async (
    { sourceId, partition, offset, hold, epoch, restoredAt },
    { signal, role },
  ) => {
    requiredString("source_id", sourceId);
    const isWorker = role === "source" || role === "service";
    if (isWorker && isHostedName(this.#replicated.state, sourceId)) {
      const rule =
        "must not name a connector or a function, whose offsets routers commit";
      throw invalidArgument("source_id", rule, sourceId);
    }
    if (restoredAt !== undefined) {
      const { state } = this.#replicated;
      if (state.isRestoring) throw duringRestore();
      if (restoredAt < state.restoredAt) return { success: false };
    }
    const commit = {
      sourceId,
      partition,
      offset,
      ...epoch !== undefined && { hold, epoch: Number(epoch) },
    };
    const outcome = await this.#offsets.add(commit, signal);
    return { success: outcome === "committed" };
  };

  holdOffset: CheckpointHandlers["holdOffset"] = async (
    { sourceId, partition, hold, epoch },
    { signal },
  ) => {
    requiredString("source_id", sourceId);
    const offset = undefined;
    await this.#offsets.add(
      { sourceId, partition, offset, hold, epoch: Number(epoch) },
      signal,
    );
    return {};
  };

  getSourceOffset: CheckpointHandlers["getSourceOffset"] = async (
    { sourceId, partition, pipelineId, includeCursors },
    { signal },
  ) => {
    requiredString("source_id", sourceId);
    const name = progressName(sourceId, pipelineId);
    const state = await this.#stateWithAcks(name, signal);
    const question: OffsetQuestion = {
      state,
      name,
      includeCursors,
      resumesAt: (each, next) => this.#flow.resumesAt(name, each, next),
    };
    return partition === undefined
      ? answerForSource(question, signal)
      : answerForPartition(question, partition);
  };

  resetSourceOffset: CheckpointHandlers["resetSourceOffset"] = async (
    request,
    context,
  ) => {
    const sourceId = requiredString("source_id", request.sourceId);
    await this.#stateWithAcks(sourceId, context.signal);
    return await this.#resets.toNumber(request, context);
  };

  resetSourceToTime: CheckpointHandlers["resetSourceToTime"] = async (
    request,
    context,
  ) => {
    const sourceId = requiredString("source_id", request.sourceId);
    await this.#stateWithAcks(sourceId, context.signal);
    return await this.#resets.toTime(request, context);
  };

  resetSourceForSinks: CheckpointHandlers["resetSourceForSinks"] = async (
    request,
    context,
  ) => {
    requiredString("source_id", request.sourceId);
    await this.#replicated.upToDate(context.signal);
    return await this.#resets.forSinks(request, context);
  };

  skipRefusedRecords: CheckpointHandlers["skipRefusedRecords"] = async (
    request,
    context,
  ) => {
    const { sourceId, partition } = request;
    requiredString("source_id", sourceId);
    const state = await this.#stateWithAcks(sourceId, context.signal);
    const { holds } = holdsIn(state, sourceId, partition);
    await this.#replicated.change(
      `skip refused records of source "${sourceId}"`,
      {
        skipRefused: {
          sourceId,
          partitions: partition === undefined ? [] : [partition],
        },
      },
      context.signal,
      requestIdOf(context),
    );
    audit(context, "offsets skip", { source: sourceId });
    // A sidecar that does not know would commit its hold again.
    await this.#sidecars?.skipRefused(request, context.reach);
    return { skipped: holds };
  };

  reportWatermark: CheckpointHandlers["reportWatermark"] = async (
    { watermark },
    { signal, reach },
  ) => {
    if (watermark === undefined) {
      throw invalidArgument("watermark", "must be set", watermark);
    }
    requiredString("watermark.source_id", watermark.sourceId);
    const accepted = await this.#watermarks.add(watermark, signal);
    const { watermarks } = this.#replicated.state;
    const currentGlobalWatermark = this.#global.of(watermarks, reach);
    return { accepted, currentGlobalWatermark };
  };

  getWatermark: CheckpointHandlers["getWatermark"] = async (
    { sourceId, partition },
    { signal, reach },
  ) => {
    const { watermarks } = await this.#replicated.upToDate(signal);
    const found = sourceId === ""
      ? watermarks.all()
      : watermarks.list(sourceId);
    const wanted = partition === undefined
      ? found
      : found.filter((each) => each.partition === partition);
    return {
      watermarks: wanted,
      globalWatermark: this.#global.of(watermarks, reach),
    };
  };

  saveCheckpoint: CheckpointHandlers["saveCheckpoint"] = async (
    request,
    context,
  ) => {
    requiredString("service_id", request.serviceId);
    return await saveCheckpoint(this.#replicated, request, context);
  };

  getCheckpoint: CheckpointHandlers["getCheckpoint"] = async (
    { serviceId },
    context,
  ) => {
    requiredString("service_id", serviceId);
    return await getCheckpoint(this.#replicated, serviceId, context);
  };

  listCheckpoints: CheckpointHandlers["listCheckpoints"] = (_, context) =>
    listCheckpoints(this.#replicated, context);

  deleteCheckpoint: CheckpointHandlers["deleteCheckpoint"] = (
    request,
    context,
  ) =>
    deleteCheckpoint(
      this.#replicated,
      requiredString("service_id", request.serviceId),
      context,
    );

  getGroupOffsets: CheckpointHandlers["getGroupOffsets"] = async (
    { groupId, sourceId },
    { signal },
  ) => {
    requiredString("group_id", groupId);
    const { groupOffsets } = await this.#replicated.upToDate(signal);
    const found = sourceId === undefined
      ? groupOffsets.list(groupId)
      : new Map([[sourceId, groupOffsets.listOf(groupId, sourceId)]]);
    return { sourceOffsets: bySource(found) };
  };

  commitGroupOffset: CheckpointHandlers["commitGroupOffset"] = async (
    { groupId, sourceId, partition, offset, serviceId, generation },
    context,
  ) => {
    requiredString("group_id", groupId);
    requiredString("source_id", sourceId);
    const requestId = requestIdOf(context);
    try {
      const { offsets } = await this.#replicated.change(
        `commit an offset of group "${groupId}"`,
        {
          commitGroupOffsets: {
            groupId,
            memberId: serviceId,
            generation: Number(generation),
            sources: [{ sourceId, partitions: [partition], offsets: [offset] }],
          },
        },
        context.signal,
        requestId,
      );
      return { success: offsets?.lower.length === 0 };
    } catch (error) {
      // The generation of the member is outdated, or it has left the group.
      const fenced = hasCode(error, Code.FailedPrecondition);
      if (!fenced) throw error;
      return { success: false };
    }
  };

  getPipelineCheckpoints: CheckpointHandlers["getPipelineCheckpoints"] = async (
    { pipelineId },
    { signal },
  ) => {
    requiredString("pipeline_id", pipelineId);
    const state = await this.#replicated.upToDate(signal);
    const pipeline = state.pipelines.get(pipelineId);
    if (pipeline === undefined) {
      throw new ConveyorError(
        Code.NotFound,
        `Cannot list the checkpoints of pipeline "${pipelineId}": there is no such pipeline`,
      );
    }
    const sourceIds = state.sourceIdsOf(pipeline);
    const offsets = sourceIds.map((id) =>
      [id, state.offsets.list(id)] as const
    );
    const ofServices = state.checkpointsOf(pipeline)
      .filter(({ serviceId }) => !routersState(state, serviceId));
    return {
      serviceCheckpoints: ofServices.map(
        ({ serviceId, checkpointId, data, createdAtMs }) => ({
          serviceId,
          checkpointId,
          data,
          createdAt: timestampOf(createdAtMs),
        }),
      ),
      sourceOffsets: bySource(offsets),
      watermarks: sourceIds.flatMap((id) => state.watermarks.list(id)),
    };
  };

  /** Acked records count as settled, so this node first commits their offsets. */
  async #stateWithAcks(
    source: string,
    signal: AbortSignal,
  ): Promise<ReplicatedState["state"]> {
    await abortable(this.#flow.commitOffsets(source), signal);
    return await this.#replicated.upToDate(signal);
  }
}
