/**
 * Keeps this node in line with the replicated state. Enabled pipelines run in their present
 * version. The flow learns of changed services, and of offsets that other nodes commit.
 */
import { ServiceType } from "../../proto/messages/common.ts";
import type { Pipeline } from "../../proto/messages/state.ts";
import type { Clock } from "../base/clock.ts";
import { Code, hasCode } from "../base/errors.ts";
import { sameBytes } from "../base/same_bytes.ts";
import type { Scheduler } from "../base/scheduler.ts";
import type { ReplicatedState } from "../core/cluster/consensus/replicated_state.ts";
import { hostedCountIn } from "../core/cluster/state/pipeline_outline.ts";
import type { StateEvent } from "../core/cluster/state/types.ts";
import { runnable } from "../pipelines/plan/compile.ts";
import {
  type NeededEdit,
  neededEdits,
} from "../pipelines/plan/needed_edits.ts";
import { storedPlan } from "../pipelines/plan/stored_plan.ts";
import type { Flow } from "../core/flow/front/flow.ts";
import { runnablePipeline } from "../core/flow/pipelines/runnable_pipeline.ts";
import { warnOfDisabled } from "./hosting/stages/hosted_lifecycle.ts";
import { offsetLookupTimeoutMs } from "./limits.ts";
import {
  changedRegistrations,
  changedServiceNames,
} from "../core/cluster/state/changed_services.ts";

/** Time to prepare pipelines before other work gets its turn. */
export const pipelinesSliceMs = 5;

export interface PipelinesPort extends
  Pick<
    Flow,
    | "holdSources"
    | "setPipeline"
    | "removePipeline"
    | "giveUpPipeline"
    | "servicesChanged"
    | "positionChanged"
    | "positionsChanged"
    | "skipRefused"
  > {
  /** The sources to pull, or the nodes that pull them, may have changed. */
  pullsChanged(): void;
  /** An operator has reset offsets of the source. */
  sourceReset(sourceId: string): void;
  checkpointSaved(serviceId: string): void;
}

export class PipelineSupervisor {
  readonly #replicated: ReplicatedState;
  readonly #pipelines: PipelinesPort;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #closing = new AbortController();
  /** Running pipelines by id. */
  readonly #running: Map<string, Readonly<Pipeline>> = new Map();
  /** Ids of the enabled pipelines that this version cannot run. */
  readonly invalidIds: Set<string> = new Set();
  /** By the id of a running pipeline that needs some. */
  readonly neededEdits: Map<string, readonly NeededEdit[]> = new Map();
  /** Set while pipelines are being updated. */
  #taking: Promise<void> | undefined;
  #watching: Promise<void> | undefined;
  /** Service changes that the supervisor has not yet passed to the flow. */
  readonly #serviceEvents: StateEvent[] = [];

  constructor(
    replicated: ReplicatedState,
    pipelines: PipelinesPort,
    clock: Clock,
    scheduler: Scheduler,
  ) {
    this.#replicated = replicated;
    this.#pipelines = pipelines;
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** Follows the state from now on. Resolves when all enabled pipelines run. */
  async start(): Promise<void> {
    this.#watching = this.#follow();
    await this.#taking;
  }

  /**
   * Resolves when this node runs what the cluster had confirmed before the call, on whatever node.
   * Without a majority it resolves after a limited time, as records flow without one.
   */
  async caughtUp(): Promise<void> {
    const late = new AbortController();
    const cancel = this.#scheduler.after(
      offsetLookupTimeoutMs,
      () => late.abort(),
    );
    try {
      await this.#replicated.upToDate(late.signal);
    } catch {
      return;
    } finally {
      cancel();
    }
    do {
      await this.#taking;
      // The new state is available. The next turn applies it, and notifies services.
      for (let turns = 0; turns < 2; turns++) await this.#turn();
    } while (this.#taking);
  }

  /** Stops following the state. Pipelines continue to run. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#watching;
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing;
    const { metadata } = this.#replicated;
    while (!signal.aborted) {
      const { appliedIndex } = metadata;
      this.#takeAll();
      try {
        for await (const { event } of metadata.watch(appliedIndex, signal)) {
          this.#take(event);
        }
        return;
      } catch (error) {
        if (!isBehind(error)) return;
      }
    }
  }

  /** Updates all pipelines to the state, unless stopped. */
  #takeAll(): void {
    const release = this.#pipelines.holdSources();
    const taking = this.#takeInTurns().finally(() => {
      this.#scheduler.soon(release);
      if (this.#taking === taking) this.#taking = undefined;
    });
    this.#taking = taking;
  }

  /**
   * In slices: with thousands of pipelines at once, the node would miss its heartbeats, and the
   * others would elect a new leader.
   */
  async #takeInTurns(): Promise<void> {
    const { state } = this.#replicated;
    const ids = state.pipelines.list().map(({ pipelineId }) => pipelineId);
    const known = new Set(ids);
    for (const id of [...this.#running.keys(), ...this.invalidIds]) {
      if (!known.has(id)) this.#delete(id);
    }
    this.#pipelines.servicesChanged();
    this.#pipelines.positionsChanged();
    let sliceEndMs = this.#clock.monotonicMs() + pipelinesSliceMs;
    for (const id of ids) {
      if (this.#clock.monotonicMs() >= sliceEndMs) {
        await this.#turn();
        sliceEndMs = this.#clock.monotonicMs() + pipelinesSliceMs;
      }
      if (this.#closing.signal.aborted) break;
      this.#setPresent(id);
    }
    this.#pipelines.pullsChanged();
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#scheduler.soon(resolve));
  }

  #take(event: StateEvent): void {
    switch (event.kind) {
      case "pipelineChanged":
        // All events of a command arrive in one turn, and no record may come between them.
        this.#scheduler.soon(this.#pipelines.holdSources());
        if (event.change === "deleted") this.#delete(event.pipelineId);
        this.#setPresent(event.pipelineId);
        return this.#pipelines.pullsChanged();
      case "serviceAdded":
      case "serviceModified":
      case "serviceHealthChanged":
      case "serviceRemoved":
      case "sidecarChanged":
      case "groupMembersChanged":
        return this.#tellOfServices(event);
      case "pullOwnersChanged":
      case "partitionsAssigned":
      case "partitionsRevoked":
        return this.#pipelines.pullsChanged();
      case "offsetsCommitted":
      case "holdsChanged":
        return this.#tellOfPositions(event);
      case "offsetsReset":
        this.#tellOfPositions(event);
        return this.#pipelines.sourceReset(event.sourceId);
      case "checkpointSaved":
        return this.#pipelines.checkpointSaved(event.serviceId);
      case "refusedSkipped":
        for (const partition of event.partitions) {
          this.#pipelines.skipRefused(event.sourceId, partition);
        }
        return;
      default:
    }
  }

  /** Once for all changes of a turn, as each notification goes through all replicas of a service. */
  #tellOfServices(event: StateEvent): void {
    this.#serviceEvents.push(event);
    if (this.#serviceEvents.length > 1) return;
    this.#scheduler.soon(() => {
      const events = this.#serviceEvents.splice(0);
      if (this.#closing.signal.aborted) return;
      const names = new Set(events.flatMap(changedServiceNames));
      this.#pipelines.servicesChanged(names);
      const hasSource = events.flatMap(changedRegistrations)
        .some(({ identity }) => identity.serviceType === ServiceType.Source);
      if (hasSource) this.#pipelines.pullsChanged();
    });
  }

  #tellOfPositions(
    { sourceId, partitions }: {
      readonly sourceId: string;
      readonly partitions: readonly number[];
    },
  ): void {
    for (const partition of partitions) {
      this.#pipelines.positionChanged(sourceId, partition);
    }
  }

  /**
   * Reads the current state. If the pipeline was deleted meanwhile, its caller may already know
   * that it has stopped.
   */
  #setPresent(pipelineId: string): void {
    const pipeline = this.#replicated.state.pipelines.get(pipelineId);
    if (pipeline) this.#set(pipeline);
  }

  #set(pipeline: Readonly<Pipeline>): void {
    const { pipelineId, enabled } = pipeline;
    if (!enabled) {
      if (!pipeline.isCutOver && hostedCountIn(pipeline.config) > 0) {
        warnOfDisabled(storedPlan(pipeline));
      }
      return this.#stop(pipelineId);
    }
    const before = this.#running.get(pipelineId);
    if (before && isSame(before, pipeline)) return;
    let edits: readonly NeededEdit[] = [];
    const compiled = runnablePipeline(pipelineId, () => {
      const plan = storedPlan(pipeline);
      edits = neededEdits(plan);
      return runnable(plan);
    });
    if (compiled === undefined) {
      this.#stop(pipelineId);
      this.invalidIds.add(pipelineId);
      return;
    }
    this.invalidIds.delete(pipelineId);
    if (edits.length > 0) this.neededEdits.set(pipelineId, edits);
    else this.neededEdits.delete(pipelineId);
    this.#running.set(pipelineId, pipeline);
    this.#pipelines.setPipeline(compiled);
  }

  /** The old version finishes its records. */
  #stop(pipelineId: string): void {
    this.invalidIds.delete(pipelineId);
    this.neededEdits.delete(pipelineId);
    if (!this.#running.delete(pipelineId)) return;
    void this.#pipelines.removePipeline(pipelineId);
  }

  /** The sources send these records again, as their pipeline no longer exists. */
  #delete(pipelineId: string): void {
    this.#stop(pipelineId);
    this.#pipelines.giveUpPipeline(pipelineId);
  }
}

/**
 * A pipeline that was deleted and created again, or restored, may have the version number of the
 * old one.
 */
function isSame(a: Readonly<Pipeline>, b: Readonly<Pipeline>): boolean {
  return a.version === b.version && sameBytes(a.config, b.config);
}

export function isBehind(error: unknown): boolean {
  return hasCode(error, Code.Aborted);
}
