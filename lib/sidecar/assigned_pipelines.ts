/**
 * Runs the pipelines that the cluster assigns to a sidecar (`cluster_assignments.ts`). If only stages have moved, the pipeline
 * continues and its records follow the stages. A revoked pipeline takes nothing new and drains.
 * Records that do not settle in time return to their senders, which still have them. A disabled
 * pipeline drains without a time limit, as no other sidecar would finish it.
 */
import { type PipelineConfig, StageType } from "../../proto/messages/router.ts";
import type {
  DirectoryRequest,
  PipelineAssignment,
  PodDirectory,
  SidecarCommand,
} from "../../proto/messages/sidecar.ts";
import { configCodec } from "../../proto/shared_codecs.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { sameBytes } from "../base/same_bytes.ts";
import type { Scheduler } from "../base/scheduler.ts";
import { hasRouterWork } from "../pipelines/plan/pod_stages.ts";
import type { Flow } from "../core/flow/front/flow.ts";
import { runnablePipeline } from "../core/flow/pipelines/runnable_pipeline.ts";
import { assumedKey } from "../core/topology/assumed_key.ts";
import {
  compilePipeline,
  type PipelineResult,
  withStages,
} from "../core/topology/pipeline.ts";
import { placedPipeline } from "../core/topology/placed_pipeline.ts";
import type { CompiledStage } from "../core/topology/types.ts";
import type { NameFacts } from "../core/net/access/reach.ts";
import { factsOfPod } from "./pod_facts.ts";
import type { RoutingTable } from "./routing_table.ts";

/**
 * Disabled pipelines for which a sidecar still takes relayed records. With more, the oldest is
 * removed.
 */
const disabledPipelinesKeptMax = 1_000;

/** The parts of the flow that run pipelines. */
export type PipelineRunner = Pick<
  Flow,
  | "holdSources"
  | "setPipeline"
  | "finishPipeline"
  | "removePipeline"
  | "giveUpPipeline"
  | "forgetRetries"
  | "servicesChanged"
>;

export interface AssignedPipelinesParts {
  readonly flow: PipelineRunner;
  readonly table: RoutingTable;
  readonly scheduler: Scheduler;
  /** Drain timeout of a revoked pipeline. */
  readonly drainTimeoutMs: number;
}

interface RunningPipeline {
  readonly assignment: PipelineAssignment;
  /**
   * Its serialized configuration. A pipeline that was deleted and created again may have the
   * version number of the old one.
   */
  readonly config: Uint8Array;
  /** Names of the sources whose records it takes. */
  readonly sources: readonly string[];
}

export class AssignedPipelines {
  readonly #parts: AssignedPipelinesParts;
  readonly #running: Map<string, RunningPipeline> = new Map();
  /** Ids of the assigned pipelines that this version cannot run. */
  readonly invalidIds: Set<string> = new Set();
  /** Revoked pipelines that still drain, each with a function that cancels its timeout. */
  readonly #leaving: Map<string, () => void> = new Map();
  /** Disabled pipelines, the latest last. */
  readonly #disabled: Set<string> = new Set();
  /** The sources of the pod that a pipeline out of this sidecar's reach reads. Their records go to a router. */
  routerSources: readonly string[] = [];

  constructor(parts: AssignedPipelinesParts) {
    this.#parts = parts;
  }

  /** Ids of the pipelines that take records. */
  get pipelineIds(): readonly string[] {
    return [...this.#running.keys()];
  }

  /** Names of the sources whose records a pipeline takes. */
  get sourceNames(): ReadonlySet<string> {
    return new Set([
      ...this.#running.values().flatMap(({ sources }) => sources),
      ...this.routerSources,
    ]);
  }

  /** What this sidecar knows about names, for the limits of its callers. */
  get facts(): NameFacts {
    return factsOfPod(() =>
      Array.from(this.#running.values(), ({ assignment }) => assignment)
    );
  }

  /** Ids of the pipelines that take the records of a source. */
  pipelinesOf(sourceId: string): readonly string[] {
    return [...this.#running]
      .filter(([, { sources }]) => sources.includes(sourceId))
      .map(([id]) => id);
  }

  /** True if a pipeline has a connector, a function or a url, so that its sources go to a router. */
  hasRouterWork(pipelineId: string): boolean {
    const running = this.#running.get(pipelineId);
    return running !== undefined &&
      hasRouterWork(configCodec.decode(running.config));
  }

  /** True if the cluster knows the source as a service of this pod. It then assigns all its pipelines to this sidecar. */
  hasOwnSource(sourceId: string): boolean {
    return this.#running.values().some(({ assignment }) =>
      assignment.stages.some(({ stageType, serviceName, localEndpoint }) =>
        stageType === StageType.Source && serviceName === sourceId &&
        localEndpoint !== undefined
      )
    );
  }

  /** No record enters a pipeline during `change`. */
  inOneStep(change: () => void): void {
    const release = this.#parts.flow.holdSources();
    try {
      change();
    } finally {
      release();
    }
  }

  get directoryRequest(): DirectoryRequest {
    return this.#parts.table.request;
  }

  /** Takes the services of pods together with the assignments of the same answer, which `assign` applies. */
  withPods(pods: PodDirectory | undefined, assign: () => void): void {
    const hasChanged = this.#parts.table.setPods(pods);
    assign();
    if (hasChanged) this.#parts.flow.servicesChanged();
  }

  /** Notes that no router has answered a heartbeat. */
  missRouters(leaseMs: number): void {
    const { table, flow } = this.#parts;
    if (table.missRouters(leaseMs)) flow.servicesChanged();
  }

  /** True if no other stage, in any pipeline, can have got a record that waits at this one. */
  isEntrance(pipelineId: string, stageId: string): boolean {
    const { assignment, sources } = this.#running.get(pipelineId)!;
    const firstStages = assignment.stages
      .filter(({ stageType }) => stageType === StageType.Source)
      .flatMap(({ nextStages }) => nextStages);
    return firstStages.every((id) => id === stageId) &&
      sources.every((source) => this.pipelinesOf(source).length === 1);
  }

  /** Applies a command of the cluster. */
  apply({ assign, revoke, drain }: SidecarCommand): void {
    if (assign) this.assign(assign);
    if (revoke?.disabled) this.#finish(revoke.pipelineId);
    else if (revoke) this.revoke(revoke.pipelineId, revoke.drainFirst);
    for (const pipelineId of drain?.pipelineIds ?? []) {
      this.revoke(pipelineId, true);
    }
  }

  /** Applies the full list of assignments: all other pipelines are revoked. */
  replaceAll(assignments: readonly PipelineAssignment[]): void {
    const kept = new Set(assignments.map(({ pipelineId }) => pipelineId));
    for (const pipelineId of [...this.pipelineIds, ...this.invalidIds]) {
      if (!kept.has(pipelineId)) this.revoke(pipelineId, true);
    }
    for (const assignment of assignments) this.#assign(assignment);
    this.#parts.flow.servicesChanged();
  }

  /** Starts a pipeline, or updates it. */
  assign(assignment: PipelineAssignment): void {
    this.#assign(assignment);
    this.#parts.flow.servicesChanged();
  }

  #assign(assignment: PipelineAssignment): void {
    const { pipelineId } = assignment;
    const compiled = runnablePipeline(
      pipelineId,
      () => compileWithKeys(configIn(assignment)),
    );
    if (compiled === undefined) {
      this.revoke(pipelineId, true);
      this.invalidIds.add(pipelineId);
      return;
    }
    this.invalidIds.delete(pipelineId);
    this.#cancelTimeout(pipelineId);
    this.#disabled.delete(pipelineId);
    const sources = compiled.sources.map(({ selector }) =>
      selector.serviceName
    );
    const config = configCodec.encode(configIn(assignment));
    const before = this.#running.get(pipelineId);
    this.#parts.table.set(assignment);
    this.#running.set(pipelineId, { assignment, config, sources });
    if (
      before?.assignment.pipelineVersion !== assignment.pipelineVersion ||
      !sameBytes(before.config, config)
    ) this.#parts.flow.setPipeline(placedPipeline(compiled, isPulled));
  }

  /** Stops taking records for a pipeline. With `drainFirst`, its records get time to settle. */
  revoke(pipelineId: string, drainFirst: boolean): void {
    const { flow, table, scheduler, drainTimeoutMs } = this.#parts;
    this.invalidIds.delete(pipelineId);
    flow.forgetRetries(pipelineId);
    if (!this.#running.delete(pipelineId)) return;
    const settled = flow.removePipeline(pipelineId);
    if (!drainFirst) flow.giveUpPipeline(pipelineId);
    const cancel = scheduler.after(drainTimeoutMs, () => {
      log.warn(
        "Drain timeout reached: returning records of a revoked pipeline",
        {
          pipeline: pipelineId,
        },
      );
      flow.giveUpPipeline(pipelineId);
    });
    this.#leaving.set(pipelineId, cancel);
    // The routes stay until the last record is settled.
    settled.then(() => {
      if (this.#leaving.get(pipelineId) !== cancel) return;
      this.#cancelTimeout(pipelineId);
      table.delete(pipelineId);
    });
  }

  /** Drains a disabled pipeline without a time limit. */
  #finish(pipelineId: string): void {
    this.invalidIds.delete(pipelineId);
    if (!this.#running.delete(pipelineId)) return;
    const { flow, table } = this.#parts;
    flow.finishPipeline(pipelineId);
    this.#disabled.add(pipelineId);
    const [oldest] = this.#disabled;
    if (this.#disabled.size <= disabledPipelinesKeptMax || !oldest) return;
    this.#disabled.delete(oldest);
    flow.removePipeline(oldest).then(() => {
      if (!this.#running.has(oldest)) table.delete(oldest);
    });
  }

  /** Cancels all drain timeouts. */
  close(): void {
    for (const pipelineId of [...this.#leaving.keys()]) {
      this.#cancelTimeout(pipelineId);
    }
  }

  /** Cancels the drain timeout of a pipeline. */
  #cancelTimeout(pipelineId: string): void {
    this.#leaving.get(pipelineId)?.();
    this.#leaving.delete(pipelineId);
  }
}

/** Consumers pull from routers, so the records of such a stage are relayed to one. */
function isPulled(stage: CompiledStage): boolean {
  return stage.kind === "sink" && stage.delivery === "pull";
}

/** The configuration in an assignment. */
function configIn({ config }: PipelineAssignment): PipelineConfig {
  if (config !== undefined) return config;
  throw new ConveyorError(
    Code.FailedPrecondition,
    "its assignment has no configuration; check that all routers run this package",
  );
}

/** With the keys of their targets, stages warn of a write that has got no answer. */
function compileWithKeys(config: PipelineConfig): PipelineResult {
  const result = compilePipeline(config, true);
  if (result.kind === "invalid") return result;
  const pipeline = withStages(result.pipeline, (stage) => ({
    ...stage,
    targetKey: assumedKey(stage, config.stages[stage.index]!),
  }));
  return { kind: "valid", pipeline };
}
