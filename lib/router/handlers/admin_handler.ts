/**
 * RouterAdmin: pipelines, and the status of the router and its cluster. A pipeline is fully checked
 * before it is proposed, so every pipeline in the state compiles. Refusals by the state (an id is
 * taken, a version is outdated) are in the response body, as existing clients expect. Unknown ids
 * and malformed requests are errors of the call.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  PipelineStatus,
  RouterAdminMethods,
  StageStatus,
} from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { Code, hasCode, invalidArgument } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { commandLevel } from "../../metadata/state/command_levels.ts";
import type { CallContext, Handlers } from "../../net/rpc/handler.ts";
import { configOf, storedPlan } from "../../plan/stored_plan.ts";
import type { ClusterLags } from "../cluster_lags.ts";
import {
  copyWarnings,
  mirrorStatuses,
} from "../../hosting/stages/copy_reports.ts";
import { guardedStages } from "../../hosting/stages/guard_notes.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import { gapsByStage, openGaps } from "../../hosting/stages/open_gaps.ts";
import { pipelinePageBytes, pipelinesPerPage } from "../limits.ts";
import { withExclusions } from "../../hosting/placement/excluded_routers.ts";
import { audit, authorOf } from "./audit.ts";
import { clusterView, type LeaderStatusPort } from "./cluster_view.ts";
import { checkedPlan, checkHosted, versionOf } from "./pipeline_checks.ts";
import {
  drained,
  pendingMessages,
  pendingNow,
  type PendingPort,
  pendingTotal,
} from "./pipeline_drain.ts";
import { nameFrom, requestIdOf } from "./request_id.ts";

/** The pipelines that run on this node. */
export interface PipelineActivity {
  /** Status of a pipeline's stages, by stage id. */
  stageStatuses(pipelineId: string): Record<string, MessageInit<StageStatus>>;
  /** The same, summed over all sidecars. */
  sidecarStatuses(
    pipelineId: string,
  ): Promise<Record<string, MessageInit<StageStatus>>>;
  /** The lag of all sources in the whole cluster. */
  lags(signal: AbortSignal): Promise<ClusterLags>;
  /** The number of dead letters that this node stores, by stage id. */
  deadLetters(pipelineId: string): Record<string, bigint>;
  /** The leases that this node has lost, and the partitions that it has taken over. */
  leaseCounts?(): Pick<PipelineStatus, "leasesLost" | "partitionsTakenOver">;
  /** All metrics of the node by name. */
  metrics(): ReadonlyMap<string, number>;
}

type AdminHandlers = Required<Handlers<RouterAdminMethods>>;

export class AdminHandler implements AdminHandlers {
  readonly #replicated: ReplicatedState;
  readonly #activity: PipelineActivity;
  readonly #pending: PendingPort;
  readonly #hosted: HostedLifecycle;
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
    this.#pending = pending;
    this.#hosted = hosted;
    this.#leader = leader;
  }

  createPipeline: AdminHandlers["createPipeline"] = async (
    { config, restoredVersion },
    context,
  ) => {
    const checked = checkedPlan(config);
    const requestId = requestIdOf(context);
    const pipelineId = checked.config.id || nameFrom(requestId);
    const named = checked.named(pipelineId);
    const { pipelines } = this.#replicated.state;
    const { bytes, level, homes, warnings } = await checkHosted(
      named,
      pipelines,
      this.#hosted,
    );
    try {
      await this.#replicated.change(
        `create pipeline "${pipelineId}"`,
        {
          createPipeline: {
            pipelineId,
            config: bytes,
            enabled: named.config.enabled,
            leastLevel: level,
            homes,
            author: authorOf(context),
            restoredVersion: versionOf("restored_version", restoredVersion),
          },
        },
        context.signal,
        requestId,
      );
      audit(context, restoredVersion ? "rollback" : "create", {
        pipeline: pipelineId,
        version: 1,
      });
      const late = await this.#hosted.kept(named);
      return { success: true, pipelineId, warnings: [...warnings, ...late] };
    } catch (error) {
      return { success: false, pipelineId, error: domainRefusal(error) };
    }
  };

  updatePipeline: AdminHandlers["updatePipeline"] = async (
    { pipelineId, config, restoredVersion, expectedVersion },
    context,
  ) => {
    requiredString("pipeline_id", pipelineId);
    const checked = checkedPlan(config);
    if (checked.config.id !== "" && checked.config.id !== pipelineId) {
      throw invalidArgument(
        "config.id",
        `must be "${pipelineId}", the pipeline to update, or be empty`,
        checked.config.id,
      );
    }
    const named = checked.named(pipelineId);
    const { pipelines } = await this.#replicated.upToDate(context.signal);
    const { bytes, level, homes, warnings } = await checkHosted(
      named,
      pipelines,
      this.#hosted,
    );
    const before = pipelines.get(pipelineId);
    if (before) await this.#hosted.update(named, storedPlan(before));
    try {
      const { pipeline } = await this.#replicated.change(
        `update pipeline "${pipelineId}"`,
        {
          updatePipeline: {
            pipelineId,
            config: bytes,
            enabled: named.config.enabled,
            leastLevel: level,
            homes,
            author: authorOf(context),
            restoredVersion: versionOf("restored_version", restoredVersion),
            expectedVersion: versionOf("expected_version", expectedVersion),
          },
        },
        context.signal,
        requestIdOf(context),
      );
      audit(context, restoredVersion ? "rollback" : "update", {
        pipeline: pipelineId,
        version: pipeline?.version,
      });
      return {
        success: true,
        version: BigInt(pipeline?.version ?? 0),
        warnings: [...warnings, ...await this.#hosted.kept(named)],
      };
    } catch (error) {
      return { success: false, error: domainRefusal(error) };
    }
  };

  deletePipeline: AdminHandlers["deletePipeline"] = async (
    { pipelineId, force },
    context,
  ) => {
    requiredString("pipeline_id", pipelineId);
    const { pipelines } = await this.#replicated.upToDate(context.signal);
    const stored = pipelines.get(pipelineId);
    const plan = stored && storedPlan(stored);
    if (!force) {
      await using search = this.#pending.search(pipelineId);
      const found = await pendingNow(search, context);
      const holders = found.filter(({ records }) => records > 0);
      if (holders.length > 0) {
        const error = `Cannot delete pipeline "${pipelineId}": ` +
          `${pendingTotal(holders)} records are in flight ` +
          `(${
            holders.map(({ place, records }) => `${records} at ${place}`)
              .join(", ")
          }); ` +
          'disable it with "drain" first, or use "force"';
        return { success: false, error };
      }
      const held = plan && !plan.config.enabled
        ? await this.#hosted.holds(plan)
        : [];
      if (held.length > 0) {
        const error =
          `Cannot delete pipeline "${pipelineId}": ${held.join("; ")}; ` +
          'enable it until they are delivered, or use "force"';
        return { success: false, error };
      }
    }
    const copies = copyWarnings(this.#replicated.state, pipelineId);
    const guarded = plan ? guardedStages(this.#replicated.state, plan) : [];
    try {
      await this.#replicated.change(
        `delete pipeline "${pipelineId}"`,
        { deletePipeline: { pipelineId, force, author: authorOf(context) } },
        context.signal,
        requestIdOf(context),
      );
      audit(context, "delete", { pipeline: pipelineId });
      await this.#hosted.gaps.remove(pipelineId, context.signal);
      const left = plan
        ? [this.#hosted.remove(plan), this.#hosted.shortfalls(plan, guarded)]
        : [];
      const warnings = [copies, ...await Promise.all(left)].flat();
      return { success: true, warnings };
    } catch (error) {
      return { success: false, error: domainRefusal(error) };
    }
  };

  getPipeline: AdminHandlers["getPipeline"] = async (
    { pipelineId, includeSidecars, includeLag },
    { signal },
  ) => {
    requiredString("pipeline_id", pipelineId);
    const state = await this.#replicated.upToDate(signal);
    const pipeline = state.pipelines.get(pipelineId);
    const known = { hostsStages: true, level: commandLevel };
    if (pipeline === undefined) return { found: false, ...known };
    const lags = includeLag ? await this.#activity.lags(signal) : undefined;
    return {
      found: true,
      ...known,
      config: configOf(pipeline),
      status: await this.#statusOf(pipeline, includeSidecars, lags),
    };
  };

  listPipelines: AdminHandlers["listPipelines"] = async (
    { includeDisabled, includeStatus, includeSidecars, includeLag, pageToken },
    { signal },
  ) => {
    const state = await this.#replicated.upToDate(signal);
    const wanted = Iterator.from(state.pipelines.from(pageToken)).filter((
      { enabled },
    ) => enabled || includeDisabled);
    if (!includeStatus) return { pipelines: Array.from(wanted, configOf) };
    const { page, nextPageToken } = firstPage(wanted);
    const lags = includeLag ? await this.#activity.lags(signal) : undefined;
    const statuses = await Promise.all(
      page.map((pipeline) => this.#statusOf(pipeline, includeSidecars, lags)),
    );
    return { pipelines: page.map(configOf), statuses, nextPageToken };
  };

  enablePipeline: AdminHandlers["enablePipeline"] = async (
    { pipelineId },
    context,
  ) => {
    await this.#setEnabled(pipelineId, true, context);
    const stored = this.#replicated.state.pipelines.get(pipelineId);
    const warnings = stored && await this.#hosted.kept(storedPlan(stored));
    return { success: true, warnings };
  };

  disablePipeline: AdminHandlers["disablePipeline"] = async (
    { pipelineId, drain },
    context,
  ) => {
    await this.#setEnabled(pipelineId, false, context);
    await using search = this.#pending.search(pipelineId);
    const { pipelines } = this.#replicated.state;
    const isEnabled = () => pipelines.get(pipelineId)?.enabled === true;
    const found = drain
      ? await drained(search, context, isEnabled)
      : await pendingNow(search, context);
    if (isEnabled()) {
      const error =
        `Cannot disable pipeline "${pipelineId}": it was enabled again meanwhile`;
      return { success: false, error };
    }
    return {
      success: true,
      pendingRecords: BigInt(pendingTotal(found)),
      pending: pendingMessages(found),
    };
  };

  getClusterStatus: AdminHandlers["getClusterStatus"] = (
    _request,
    { signal },
  ) => clusterView(this.#replicated.metadata, this.#leader, signal);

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
  ): Promise<MessageInit<PipelineStatus>> {
    const { pipelineId } = pipeline;
    return {
      enabled: pipeline.enabled,
      version: BigInt(pipeline.version),
      createdAt: timestampOf(pipeline.createdAtMs),
      updatedAt: timestampOf(pipeline.updatedAtMs),
      ...withExclusions(
        this.#activity.stageStatuses(pipelineId),
        pipeline.enabled ? this.#replicated.state.nodes.list() : [],
        pipelineId,
      ),
      mirrors: mirrorStatuses(this.#replicated.state, pipelineId),
      gaps: gapsByStage(openGaps(this.#replicated.state, pipelineId)),
      deadLetters: this.#activity.deadLetters(pipelineId),
      ...this.#activity.leaseCounts?.(),
      lags: Object.fromEntries(cluster?.lags.get(pipelineId) ?? []),
      lagWarnings: cluster?.warnings,
      ...includeSidecars && {
        sidecarStatuses: await this.#activity.sidecarStatuses(pipelineId),
      },
    };
  }

  async #setEnabled(
    pipelineId: string,
    enabled: boolean,
    context: CallContext,
  ): Promise<void> {
    requiredString("pipeline_id", pipelineId);
    const action = enabled ? "enable" : "disable";
    const author = authorOf(context);
    await this.#replicated.change(
      `${action} pipeline "${pipelineId}"`,
      { setPipelineEnabled: { pipelineId, enabled, author } },
      context.signal,
    );
    audit(context, action, { pipeline: pipelineId });
  }
}

function firstPage(
  pipelines: Iterable<Readonly<Pipeline>>,
): { page: Readonly<Pipeline>[]; nextPageToken: string } {
  const page = [];
  let bytes = 0;
  for (const pipeline of pipelines) {
    if (page.length === pipelinesPerPage || bytes >= pipelinePageBytes) {
      return { page, nextPageToken: pipeline.pipelineId };
    }
    page.push(pipeline);
    bytes += pipeline.config.length;
  }
  return { page, nextPageToken: "" };
}

/** Converts a refusal to the text for the response body. Other errors are thrown. */
function domainRefusal(error: unknown): string {
  if (
    !hasCode(error, Code.AlreadyExists, Code.Aborted, Code.FailedPrecondition)
  ) throw error;
  return error.message;
}
