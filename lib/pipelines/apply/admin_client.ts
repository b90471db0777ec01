/** Manages the pipelines of a router, and reads the status of pipelines and cluster. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import {
  callNames,
  type ConnectOptions,
} from "../../core/net/channel_options.ts";
import { callTimeoutMs } from "../../core/net/limits.ts";
import type { CallOptions } from "../../core/net/transport.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  GetClusterStatusResponse,
  PendingRecords,
  PipelineConfig,
  PipelineStatus,
  ProblemQuery,
  ProblemReport,
  StageGaps,
} from "../../../proto/messages/router.ts";
import type { RecordTrace } from "../../../proto/messages/trace.ts";
import type { Method } from "../../../proto/service.ts";
import {
  adminService,
  sourceAdminService,
  traceService,
} from "../../../proto/services.ts";
import { Client } from "../../../clients/client.ts";
import type { Pipeline } from "../../../clients/forms/pipeline.ts";
import {
  type Applied,
  type ChangePipelineOptions,
  type DisablePipelineOptions,
  type PipelineInit,
  pipelineMessage,
} from "../../../clients/pipeline_init.ts";
import { putPipeline } from "../../../clients/put_pipeline.ts";
import type { JointClient } from "./joint_client.ts";
import {
  describedPipeline,
  readableReport,
  throwReadable,
} from "../../../clients/readable_answers.ts";

const { methods } = adminService;

/** A pipeline with its status. */
export interface PipelineDescription {
  /** The configuration that the router runs. */
  readonly config: PipelineConfig;
  /** Its version, and the status of its stages on the router that answered. */
  readonly status: PipelineStatus;
}

/** Options of `AdminClient.getPipeline`. */
export interface GetPipelineOptions extends CallOptions {
  /** Also asks the sidecars for the status of their stages. @default false */
  readonly includeSidecars?: boolean;
  /** Also asks all routers for the lag of the sources. @default false */
  readonly includeLag?: boolean;
}

/**
 * Manages the pipelines of one router or of a cluster. If a router is lost, the call is repeated on
 * another one, and still takes effect once.
 *
 * Every method rejects with a `ConveyorError`. `InvalidArgument` names every fault of a pipeline.
 * `NotFound` means that there is no such pipeline. `FailedPrecondition` means that the current
 * state does not allow the call: an id is taken, say, or a pipeline is still enabled. Other
 * failures have the status of the call.
 *
 * @example
 * ```ts
 * import { AdminClient } from "@conveyor/grpc";
 *
 * async function passOn(url: string): Promise<void> {
 *   await using admin = await AdminClient.connect(url);
 *   await admin.apply({
 *     id: "orders",
 *     enabled: true,
 *     stages: [{ id: "in", source: "shop" }, { id: "out", connector: "log" }],
 *     edges: ["in -> out"],
 *   });
 * }
 * ```
 */
export class AdminClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "onWarning",
    "replaces",
    "leave",
    "includeSidecars",
    "includeLag",
  ];

  /** An error gets its related names into its message. */
  protected override call<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options?: CallOptions,
  ): Promise<O> {
    return super.call(method, request, options).catch(throwReadable);
  }

  /**
   * Connects to a router, or to the first of several that answers. Rejects with Unavailable if none
   * answers in time.
   */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<AdminClient> {
    const { RouterChannel } = await import(
      "../../../clients/router_channel.ts"
    );
    return new AdminClient(await RouterChannel.connect(routers, options));
  }

  /**
   * Creates or replaces a pipeline, as `conveyor apply` does. It takes the values of a pipeline file,
   * or its text. The other methods take the message that routers store.
   */
  async apply(
    pipeline: Pipeline | string,
    options: ChangePipelineOptions = {},
  ): Promise<Applied> {
    const { loadGiven } = await import("../files/pipeline_file.ts");
    const { applied } = await import("./applied.ts");
    // Connectors ask their servers during a change, so the call waits for one router.
    const patient = { timeoutMs: callTimeoutMs, ...options };
    return await applied(this, await loadGiven(pipeline), patient);
  }

  /**
   * As `apply`, for a list of pipelines or a text with several. Pipelines that share a source change between the
   * same two records. Resolves with the outcomes by id. If the router refuses a pipeline, the call applies the
   * others, and then rejects.
   */
  async applyAll(
    pipelines: readonly (Pipeline | string)[] | string,
    options: ChangePipelineOptions = {},
  ): Promise<{ readonly [pipelineId: string]: Applied }> {
    const { loadAllGiven } = await import("../files/given_pipelines.ts");
    const { appliedAll } = await import("./applied.ts");
    const patient = { timeoutMs: callTimeoutMs, ...options };
    const files = await loadAllGiven(pipelines);
    return await appliedAll(this, await this.#joint(), files, patient);
  }

  /** Adds a pipeline and resolves with its id. If `config` has no id, the router makes one. */
  async createPipeline(
    config: PipelineInit,
    { onWarning, replaces, ...options }: ChangePipelineOptions = {},
  ): Promise<string> {
    const message = await this.call(
      methods.createPipeline,
      { config: pipelineMessage(config), replaces },
      options,
    );
    refuseUnless(message);
    for (const warning of message.warnings) onWarning?.(warning);
    return message.pipelineId;
  }

  /**
   * Replaces a pipeline and resolves with its new version. Records in flight finish on the old
   * version before the new one takes any, so each partition keeps its order. If they cannot finish
   * within 10 s, or a service does not answer, they restart on the new version. Its sinks may then
   * get records that the old version had already written.
   */
  async updatePipeline(
    pipelineId: string,
    config: PipelineInit,
    { onWarning, replaces, ...options }: ChangePipelineOptions = {},
  ): Promise<bigint> {
    const message = await this.call(
      methods.updatePipeline,
      {
        pipelineId: requiredString("pipelineId", pipelineId),
        config: pipelineMessage(config),
        replaces,
      },
      options,
    );
    refuseUnless(message);
    for (const warning of message.warnings) onWarning?.(warning);
    return message.version;
  }

  /**
   * Creates or replaces the pipeline with the id of `config`, which is required. Resolves with its
   * version. A pipeline is replaced as by `updatePipeline`. With `was`, it is renamed.
   */
  async putPipeline(
    config: PipelineInit,
    options?: ChangePipelineOptions,
  ): Promise<bigint> {
    const id = requiredString("config.id", config.id);
    const isStored = await this.getPipeline(id, options) !== undefined;
    return await putPipeline(this, { id, isStored }, config, options);
  }

  /** Deletes a pipeline. With `force` it may be enabled or have records in flight. */
  async deletePipeline(
    pipelineId: string,
    force = false,
    { onWarning, ...options }: ChangePipelineOptions = {},
  ): Promise<void> {
    const message = await this.call(
      methods.deletePipeline,
      { pipelineId: requiredString("pipelineId", pipelineId), force },
      options,
    );
    refuseUnless(message);
    for (const warning of message.warnings) onWarning?.(warning);
  }

  /** As `deletePipeline`. Pipelines that share a source stop between the same two records. */
  async deletePipelines(
    pipelineIds: readonly string[],
    force = false,
    options: ChangePipelineOptions = {},
  ): Promise<void> {
    const joint = await this.#joint();
    await joint.prepareDeletion(pipelineIds, force, options);
    for (const id of pipelineIds) await this.deletePipeline(id, force, options);
  }

  /** A pipeline with its status, or undefined if there is none with that id. */
  async getPipeline(
    pipelineId: string,
    { includeSidecars = false, includeLag = false, ...options }:
      GetPipelineOptions = {},
  ): Promise<PipelineDescription | undefined> {
    const { found, config, status } = await this.call(
      methods.getPipeline,
      {
        pipelineId: requiredString("pipelineId", pipelineId),
        includeSidecars,
        includeLag,
      },
      options,
    );
    return found && config && status
      ? describedPipeline(config, status)
      : undefined;
  }

  /** The `--max-hosted-stages` and `--max-functions` of the answering router. */
  async hostedBounds(
    options?: CallOptions,
  ): Promise<
    { readonly hostedStagesMax: number; readonly functionsMax: number }
  > {
    const request = { pipelineId: "any" };
    const { hostedBounds } = await this.call(
      methods.getPipeline,
      request,
      options,
    );
    return {
      hostedStagesMax: Number(hostedBounds!.hostedStagesMax),
      functionsMax: Number(hostedBounds!.functionsMax),
    };
  }

  /** The enabled pipelines; with `includeDisabled` all of them. */
  async listPipelines(
    includeDisabled = false,
    options?: CallOptions,
  ): Promise<readonly PipelineConfig[]> {
    const { pipelines } = await this.call(
      methods.listPipelines,
      { includeDisabled },
      options,
    );
    return pipelines;
  }

  /** All pipelines with their status, disabled ones too, in order of their id. */
  async describePipelines(
    options: GetPipelineOptions = {},
  ): Promise<readonly PipelineDescription[]> {
    const { includeSidecars = false, includeLag = false, ...callOptions } =
      options;
    const found: PipelineDescription[] = [];
    let pageToken = "";
    do {
      const page = await this.call(methods.listPipelines, {
        includeDisabled: true,
        includeStatus: true,
        includeSidecars,
        includeLag,
        pageToken,
      }, callOptions);
      for (const [at, config] of page.pipelines.entries()) {
        found.push(describedPipeline(config, page.statuses[at]!));
      }
      pageToken = page.nextPageToken;
    } while (pageToken !== "");
    return found;
  }

  /** Enables a pipeline: it takes records. Rejects if a paused reader of its source would miss them. */
  async enablePipeline(
    pipelineId: string,
    { onWarning, ...options }: ChangePipelineOptions = {},
  ): Promise<void> {
    const message = await this.call(
      methods.enablePipeline,
      { pipelineId: requiredString("pipelineId", pipelineId) },
      options,
    );
    refuseUnless(message);
    for (const warning of message.warnings) onWarning?.(warning);
  }

  /** Enables pipelines. Pipelines that share a source start between the same two records. */
  async enablePipelines(
    pipelineIds: readonly string[],
    options: ChangePipelineOptions = {},
  ): Promise<void> {
    const joint = await this.#joint();
    await joint.enableAll(pipelineIds, options);
  }

  /**
   * Disables a pipeline: it no longer takes records. Resolves with the number of records in flight
   * on all routers and sidecars. With `drain` it waits until there are none. If some are left when
   * the time is up, it rejects with DeadlineExceeded, and `drainPipeline` says where they are.
   * If other pipelines go on with its source, it rejects: disable all readers together, or set `leave`.
   */
  async disablePipeline(
    pipelineId: string,
    drain = false,
    options?: DisablePipelineOptions,
  ): Promise<bigint> {
    return await this.disablePipelines([pipelineId], drain, options);
  }

  /** As `disablePipeline`. Pipelines that share a source stop between the same two records. */
  async disablePipelines(
    pipelineIds: readonly string[],
    drain = false,
    options: DisablePipelineOptions = {},
  ): Promise<bigint> {
    const joint = await this.#joint();
    const results = await joint.disableAll(pipelineIds, drain, options);
    const counts = results.map(({ pendingRecords }) => pendingRecords);
    const at = counts.findIndex((count) => count > 0n);
    if (!drain || at < 0) return counts.reduce((a, b) => a + b, 0n);
    throw new ConveyorError(
      Code.DeadlineExceeded,
      `Drain timeout reached: pipeline "${pipelineIds[at]}" is disabled, but ` +
        `${counts[at]} records are in flight`,
    );
  }

  /**
   * Disables a pipeline, and waits until no router and no sidecar has records of it in flight.
   * Resolves shortly before the call's timeout at the latest. The result lists the routers and
   * sidecars that still have records or did not answer. If it is empty, the sinks get nothing more.
   */
  async drainPipeline(
    pipelineId: string,
    options: DisablePipelineOptions = {},
  ): Promise<readonly PendingRecords[]> {
    const joint = await this.#joint();
    const [result] = await joint.disableAll([pipelineId], true, options);
    return result!.pending;
  }

  async #joint(): Promise<JointClient> {
    const { JointClient } = await import("./joint_client.ts");
    return new JointClient(this.transport);
  }

  /**
   * Accepts the loss in the gaps that `status.gaps` of a pipeline lists, for all stages or for one.
   * A source that waits at these gaps reads on. Resolves with the accepted gaps, by stage id.
   */
  async acceptGaps(
    pipelineId: string,
    stageId = "",
    options?: CallOptions,
  ): Promise<{ readonly [stageId: string]: StageGaps }> {
    const { accepted } = await this.call(
      sourceAdminService.methods.acceptGaps,
      { pipelineId: requiredString("pipelineId", pipelineId), stageId },
      options,
    );
    return accepted;
  }

  /**
   * Starts a run of the sources with `every` or `cron`, or of one. Resolves with their stage ids when the
   * cluster has stored the request. The source finishes its current run first.
   */
  async trigger(
    pipelineId: string,
    stageId = "",
    options?: CallOptions,
  ): Promise<readonly string[]> {
    const { stageIds } = await this.call(
      sourceAdminService.methods.trigger,
      { pipelineId: requiredString("pipelineId", pipelineId), stageId },
      options,
    );
    return stageIds;
  }

  /** Copies these tables of a mirror again, or all. Resolves with their names before the copy begins. */
  async recopy(
    pipelineId: string,
    tables: readonly string[] = [],
    options?: CallOptions,
  ): Promise<readonly string[]> {
    const answer = await this.call(
      sourceAdminService.methods.recopy,
      { pipelineId: requiredString("pipelineId", pipelineId), tables },
      options,
    );
    return answer.tables;
  }

  /**
   * Says where a record is in the whole cluster: at which stages, which dead letters it became, or
   * that it is settled. The partition is 0 by default.
   */
  async traceRecord({ sourceId, partition = 0, sequenceNumber }: {
    readonly sourceId: string;
    readonly partition?: number;
    readonly sequenceNumber: bigint;
  }, options?: CallOptions): Promise<RecordTrace> {
    requiredString("sourceId", sourceId);
    const request = { sourceId, partition, sequenceNumber };
    return await this.call(traceService.methods.traceRecord, request, {
      timeoutMs: callTimeoutMs,
      ...options,
    });
  }

  /** The cluster as the answering router sees it. */
  async clusterStatus(
    options?: CallOptions,
  ): Promise<GetClusterStatusResponse> {
    return await this.call(methods.getClusterStatus, {}, options);
  }

  /** The problems of all routers and sidecars. It needs no leader. */
  async problems(
    query: Partial<ProblemQuery> = {},
    options?: CallOptions,
  ): Promise<ProblemReport> {
    const request = { problems: query };
    const answer = await this.call(methods.getClusterStatus, request, options);
    return readableReport(answer.problems!);
  }

  /** Metrics of the answering router by name: the named ones, or all. */
  async metrics(
    metricNames: readonly string[] = [],
    options?: CallOptions,
  ): Promise<{ readonly [name: string]: number }> {
    const { metrics } = await this.call(
      methods.getMetrics,
      { metricNames },
      options,
    );
    return metrics;
  }
}

/** A router reports such refusals in the body of its answer, not as a gRPC error. */
function refuseUnless(
  { success, error }: { readonly success: boolean; readonly error: string },
): void {
  if (!success) throw new ConveyorError(Code.FailedPrecondition, error);
}
