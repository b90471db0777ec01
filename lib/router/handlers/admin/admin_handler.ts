/**
 * RouterAdmin: pipelines, and the status of the router and its cluster. A pipeline is fully checked
 * before it is proposed, so every pipeline in the state compiles. Refusals by the state (an id is
 * taken, a version is outdated) are in the response body, as existing clients expect. Unknown ids
 * and malformed requests are errors of the call.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  DisablePipelineResponse,
  PipelineConfig,
  PipelineStatus,
  RouterAdminMethods,
  StageStatus,
} from "../../../../proto/messages/router.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { invalidArgument } from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import { configOf, storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { ClusterLags } from "../../status/cluster_lags.ts";
import { hasTrouble, progressOf } from "../../status/pipeline_progress.ts";
import { mirrorStatuses } from "../../hosting/stages/copy_reports.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import { gapsByStage, openGaps } from "../../hosting/stages/open_gaps.ts";
import { sourceSchedules } from "../../hosting/stages/scheduled_sources.ts";
import { firstPage } from "./pipeline_page.ts";
import { withExclusions } from "../../hosting/placement/excluded_routers.ts";
import type { Reach } from "../../../core/net/access/reach.ts";
import { audit, authorOf } from "../audit.ts";
import { clusterView, type LeaderStatusPort } from "./cluster_view.ts";
import { domainRefusal } from "./domain_refusal.ts";
import { deletePipeline } from "./pipeline_deletion.ts";
import { checkedPlan, versionOf } from "./pipeline_checks.ts";
import {
  drained,
  needsCursors,
  pendingMessages,
  pendingNow,
  type PendingPort,
  pendingTotal,
} from "./pipeline_drain.ts";
import { nameFrom, requestIdOf } from "../request_id.ts";
import { shownStatus } from "../shown_calls.ts";
import { wayBack } from "./way_back.ts";
import manifest from "../../../../deno.json" with { type: "json" };
import { shownConfig } from "../../../pipelines/plan/shown_config.ts";
import { shownIds } from "../../../pipelines/plan/shown_ids.ts";
import { PipelineEdits } from "./edits/pipeline_edits.ts";
import { JointHandler } from "./joint_handler.ts";
import { noPipeline } from "../../hosting/stages/replicated_gaps.ts";
import { configFor } from "./shown_secrets.ts";

/** The pipelines that run on this node. */
export interface PipelineActivity {
  /** Status of a pipeline's stages, by stage id. */
  stageStatuses(pipelineId: string): Record<string, MessageInit<StageStatus>>;
  /** The stored ids of the pipeline's stages whose records on this node will not be settled soon. */
  holdingStages?(pipelineId: string): readonly string[];
  /** `stageStatuses`, summed over all sidecars. */
  sidecarStatuses(
    pipelineId: string,
    reach?: Reach,
  ): Promise<Record<string, MessageInit<StageStatus>>>;
  /** The lag of all sources in the whole cluster, and the reports of all processes. */
  lags(signal: AbortSignal): Promise<ClusterLags>;
  /** The number of dead letters that this node stores, by stage id. */
  deadLetters(pipelineId: string): Record<string, bigint>;
  /** The same for the whole cluster. */
  clusterLetters?(pipelineId: string): Promise<ReadonlyMap<string, number>>;
  /** The leases that this node has lost, and the partitions that it has taken over. */
  leaseCounts?(): Pick<PipelineStatus, "leasesLost" | "partitionsTakenOver">;
  /** All metrics of the node by name. */
  metrics(): ReadonlyMap<string, number>;
}

type AdminHandlers = Required<Handlers<RouterAdminMethods>>;

export class AdminHandler implements AdminHandlers {
  readonly edits: PipelineEdits;
  readonly joint: JointHandler;
  readonly pending: PendingPort;
  readonly hosted: HostedLifecycle;
  readonly #replicated: ReplicatedState;
  readonly #activity: PipelineActivity;
  readonly #leader: LeaderStatusPort | undefined;

  /** Without `leader`, a node that does not lead cannot report the health of the others. */
  constructor(
    replicated: ReplicatedState,
    activity: PipelineActivity,
    pending: PendingPort,
    hosted: HostedLifecycle,
    leader?: LeaderStatusPort,
  ) {
    this.#replicated = replicated;
    this.#activity = activity;
    this.pending = pending;
    this.hosted = hosted;
    this.#leader = leader;
    this.edits = new PipelineEdits(
      replicated,
      hosted,
      async (id) => await activity.clusterLetters?.(id) ?? new Map(),
      (id) => activity.holdingStages?.(id) ?? [],
    );
    this.joint = new JointHandler({
      replicated,
      edits: this.edits,
      recordsLeft: (...asked) => this.#recordsLeft(...asked),
    });
  }

  createPipeline: AdminHandlers["createPipeline"] = async (
    { config, restoredVersion, replaces },
    context,
  ) => {
    const checked = checkedPlan(config);
    const requestId = requestIdOf(context);
    const pipelineId = checked.config.id || nameFrom(requestId);
    const propose = await this.edits.prepare({
      action: "create",
      pipelineId,
      written: checked.named(pipelineId),
      restoredVersion: versionOf("restored_version", restoredVersion),
      requestId,
      replaces,
    }, context);
    try {
      const { warnings } = await propose();
      return { success: true, pipelineId, warnings };
    } catch (error) {
      return { success: false, pipelineId, error: domainRefusal(error) };
    }
  };

  updatePipeline: AdminHandlers["updatePipeline"] = async (
    { pipelineId, config, restoredVersion, expectedVersion, replaces },
    context,
  ) => {
    requiredString("pipeline_id", pipelineId);
    const checked = checkedPlan(config);
    const { id, was } = checked.config;
    // A rename changes the id, and so does its rollback.
    if (id !== "" && ![id, was].includes(pipelineId) && !restoredVersion) {
      throw invalidArgument(
        "config.id",
        `must be "${pipelineId}", the pipeline to update, or be empty`,
        id,
      );
    }
    const propose = await this.edits.prepare({
      action: "update",
      pipelineId,
      written: checked.named(id || pipelineId),
      restoredVersion: versionOf("restored_version", restoredVersion),
      expectedVersion: versionOf("expected_version", expectedVersion),
      requestId: requestIdOf(context),
      replaces,
    }, context);
    try {
      return { success: true, ...await propose() };
    } catch (error) {
      return { success: false, error: domainRefusal(error) };
    }
  };

  deletePipeline: AdminHandlers["deletePipeline"] = async (
    { pipelineId: id, force },
    context,
  ) => {
    const pipelineId = await this.#storedId(id, context);
    const { edits, hosted, pending } = this;
    const parts = { replicated: this.#replicated, edits, hosted, pending };
    return await deletePipeline(parts, { id, pipelineId, force }, context);
  };

  getPipeline: AdminHandlers["getPipeline"] = async (
    { pipelineId, includeSidecars, includeLag },
    context,
  ) => {
    const { signal } = context;
    requiredString("pipeline_id", pipelineId);
    const state = await this.#replicated.upToDate(signal);
    const pipeline = state.pipelines.shownAs(pipelineId);
    const hostedBounds = {
      hostedStagesMax: BigInt(this.hosted.bounds.hostedStagesMax),
      functionsMax: BigInt(this.hosted.bounds.functionsMax),
    };
    if (pipeline === undefined) return { found: false, hostedBounds };
    const lags = includeLag ? await this.#activity.lags(signal) : undefined;
    return {
      found: true,
      hostedBounds,
      config: configFor(context, fileOf(pipeline)),
      status: await this.#statusOf(
        pipeline,
        includeSidecars,
        lags,
        context.reach,
      ),
    };
  };

  listPipelines: AdminHandlers["listPipelines"] = async (
    { includeDisabled, includeStatus, includeSidecars, includeLag, pageToken },
    context,
  ) => {
    const { signal, reach } = context;
    const shown = (pipeline: Readonly<Pipeline>): PipelineConfig =>
      configFor(context, fileOf(pipeline));
    const state = await this.#replicated.upToDate(signal);
    const wanted = Iterator.from(state.pipelines.from(pageToken))
      .filter(({ enabled }) => enabled || includeDisabled)
      .filter(({ pipelineId }) =>
        reach?.has(pipelineId, "storedPipeline") ?? true
      );
    if (!includeStatus) return { pipelines: Array.from(wanted, shown) };
    const { page, nextPageToken } = firstPage(wanted);
    const lags = includeLag ? await this.#activity.lags(signal) : undefined;
    const statuses = await Promise.all(
      page.map((pipeline) =>
        this.#statusOf(pipeline, includeSidecars, lags, reach)
      ),
    );
    return { pipelines: page.map(shown), statuses, nextPageToken };
  };

  enablePipeline: AdminHandlers["enablePipeline"] = async (
    { pipelineId: id },
    context,
  ) => {
    const pipelineId = await this.#switch(id, "enable", context);
    return {
      success: true,
      warnings: await this.edits.startWarnings(pipelineId),
    };
  };

  disablePipeline: AdminHandlers["disablePipeline"] = async (
    { pipelineId: id, drain, leave },
    context,
  ) => {
    const pipelineId = await this.#switch(
      id,
      leave ? "leave" : "disable",
      context,
    );
    return await this.#recordsLeft(pipelineId, drain, context);
  };

  async #recordsLeft(
    pipelineId: string,
    drain: boolean,
    context: CallContext,
  ): Promise<MessageInit<DisablePipelineResponse>> {
    await using search = this.pending.search(pipelineId);
    const { state } = this.#replicated, { pipelines } = state;
    const isEnabled = () => pipelines.get(pipelineId)?.enabled === true;
    const found = drain
      ? await drained(
        search,
        context,
        isEnabled,
        needsCursors(state, pipelineId),
      )
      : await pendingNow(search, context);
    if (isEnabled()) {
      const id = shownIds(pipelines, pipelineId).pipelineId;
      const error =
        `Cannot disable pipeline "${id}": it was enabled again meanwhile`;
      return { success: false, error };
    }
    return {
      success: true,
      pendingRecords: BigInt(pendingTotal(found)),
      pending: pendingMessages(found),
    };
  }

  getClusterStatus: AdminHandlers["getClusterStatus"] = async (
    { problems: query },
    { signal, reach },
  ) => {
    const [view, problems] = await Promise.all([
      clusterView(this.#replicated.metadata, this.#leader, signal),
      query && this.#leader?.problems?.(query, signal, { reach }),
    ]);
    return {
      ...view,
      problems,
      wayBack: wayBack(this.#replicated),
      version: manifest.version,
    };
  };

  getMetrics: AdminHandlers["getMetrics"] = ({ metricNames }) => {
    const metrics = this.#activity.metrics();
    if (metricNames.length === 0) {
      return { metrics: Object.fromEntries(metrics) };
    }
    const chosen = metricNames.flatMap((name) => {
      const value = metrics.get(name);
      return value === undefined ? [] : [[name, value] as const];
    });
    return { metrics: Object.fromEntries(chosen) };
  };

  async #statusOf(
    pipeline: Readonly<Pipeline>,
    includeSidecars: boolean,
    cluster: ClusterLags | undefined,
    reach: Reach | undefined,
  ): Promise<MessageInit<PipelineStatus>> {
    const { pipelineId } = pipeline;
    const isRenamed = this.#replicated.state.pipelines.withRenames.has(
      pipelineId,
    );
    const status = {
      enabled: pipeline.enabled,
      version: BigInt(pipeline.version),
      createdAt: timestampOf(pipeline.createdAtMs),
      updatedAt: timestampOf(pipeline.updatedAtMs),
      ...withExclusions(
        this.#activity.stageStatuses(pipelineId),
        pipeline.enabled ? this.#replicated.state.nodes.list() : [],
        pipelineId,
      ),
      schedules: sourceSchedules(this.#replicated.state, pipeline),
      mirrors: mirrorStatuses(
        this.#replicated.state,
        pipelineId,
        (stageId) => !!cluster && hasTrouble(pipelineId, stageId, cluster),
      ),
      gaps: gapsByStage(openGaps(this.#replicated.state, pipelineId)),
      deadLetters: this.#activity.deadLetters(pipelineId),
      ...this.#activity.leaseCounts?.(),
      lags: Object.fromEntries(cluster?.lags.get(pipelineId) ?? []),
      lagWarnings: cluster?.warnings,
      ...cluster &&
        {
          progress: progressOf(pipeline, cluster, cluster.lags.get(pipelineId)),
        },
      ...includeSidecars && {
        sidecarStatuses: await this.#activity.sidecarStatuses(
          pipelineId,
          reach,
        ),
      },
    };
    return isRenamed ? shownStatus(storedPlan(pipeline), status) : status;
  }

  /** The earlier id of a renamed pipeline names nothing, so that nobody deletes the pipeline as a leftover. */
  async #storedId(id: string, { signal }: CallContext): Promise<string> {
    requiredString("pipeline_id", id);
    const { pipelines } = await this.#replicated.upToDate(signal);
    return pipelines.shownAs(id)?.pipelineId ??
      (pipelines.get(id) ? noPipeline(id) : id);
  }

  /** Returns the stored id. */
  async #switch(
    id: string,
    kind: "enable" | "disable" | "leave",
    context: CallContext,
  ): Promise<string> {
    const pipelineId = await this.#storedId(id, context);
    const enabled = kind === "enable";
    const action = enabled ? "enable" : "disable";
    const author = authorOf(context);
    const step = { setPipelineEnabled: { pipelineId, enabled, author } };
    const leavingIds = new Set(kind === "leave" ? [pipelineId] : []);
    const change = { steps: [step], leavingIds };
    this.edits.readers.require(change);
    await this.#replicated.change(
      `${action} pipeline "${id}"`,
      step,
      context.signal,
    );
    audit(context, action, { pipeline: id });
    await this.edits.readers.stored(change, context.signal);
    return pipelineId;
  }
}

function fileOf(pipeline: Readonly<Pipeline>): PipelineConfig {
  return shownConfig(configOf(pipeline));
}
