/**
 * The versions of one pipeline. Only the oldest version with records runs. Records for newer versions wait, so that
 * no record is overtaken.
 *
 * Records normally finish in the version in which they started. If a replaced version waits for a service or takes
 * too long, it is stuck. Its records then move to the newest version, before all waiting records (`record_moves.ts`).
 *
 * An edit of the failure policies alone makes no version, so its records keep their calls and their processes.
 */
import { changesOnlyPolicies } from "../../topology/failure_policies.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { PipelineCounters } from "../counters.ts";
import type { FlowContext } from "../flow_context.ts";
import { PipelineRun } from "./pipeline_run.ts";

/**
 * Time for a replaced version of a pipeline to finish its records. Then they move to the new
 * one.
 */
export const replacedVersionMs = 10_000;

/** What the versions of a pipeline need of the other pipelines. */
export interface VersionScope {
  /** False if older records may still come from another reader. `open` is then called again later. */
  mayOpen(pipelineId: string): boolean;
  moveIfStuck(pipelineId: string): void;
}

export class PipelineVersions {
  readonly #context: FlowContext;
  readonly #counters: PipelineCounters;
  readonly #scope: VersionScope;
  /** Versions that accept or have records, the oldest first. */
  #runs: PipelineRun[] = [];
  /** The version that accepts records. It is the last one. Undefined if the pipeline is disabled. */
  #active: PipelineRun | undefined;
  /** When the running version was replaced. */
  #replacedMs = 0;

  /** `counters` are shared by all versions. */
  constructor(
    context: FlowContext,
    counters: PipelineCounters,
    scope: VersionScope,
  ) {
    this.#context = context;
    this.#counters = counters;
    this.#scope = scope;
  }

  /** The version that accepts records. */
  get active(): PipelineRun | undefined {
    return this.#active;
  }

  /** All versions that accept or have records, the oldest first. */
  get runs(): readonly PipelineRun[] {
    return this.#runs;
  }

  /** The versions that only finish their records, the oldest first. */
  get replaced(): readonly PipelineRun[] {
    return this.#runs.filter((run) => run !== this.#active);
  }

  /** True if a replaced version cannot finish its records, and a newer one can take them. */
  get isStuck(): boolean {
    const [first] = this.#runs;
    if (!first || !this.#active || first === this.#active) return false;
    return first.isPaused || first.isWaiting || this.isLate;
  }

  /** True if the running version is replaced, and has had its time. */
  get isLate(): boolean {
    const { clock } = this.#context.ports;
    return this.#runs[0] !== this.#active &&
      clock.monotonicMs() - this.#replacedMs >= replacedVersionMs;
  }

  /** Adds a version that accepts all records from now on, unless the present one can take the edit. */
  set(pipeline: CompiledPipeline): void {
    if (this.#active && changesOnlyPolicies(this.#active.pipeline, pipeline)) {
      this.#active.takePolicies(pipeline);
    } else this.#take(pipeline);
    this.#scope.moveIfStuck(pipeline.id);
  }

  /** Stops accepting records. */
  remove(): void {
    const replaced = this.#active;
    this.#active = undefined;
    if (replaced === undefined) return;
    if (replaced === this.#runs[0]) this.#startTime();
    replaced.endIntake(() => this.#scope.moveIfStuck(replaced.pipeline.id));
    replaced.onEmpty(() => this.#emptied(replaced));
    this.open();
  }

  /** Rejects the records in all versions. If the pipeline is enabled, it still accepts new records. */
  abandonAll(): void {
    const runs = [...this.#runs];
    if (this.#active) this.#take(this.#active.pipeline);
    for (const run of runs) run.abandonAll();
  }

  /** Starts the oldest version, if it still waits. */
  open(): void {
    const [first] = this.#runs;
    if (!first || first.isOpen) return;
    if (first === this.#active && !this.#scope.mayOpen(first.pipeline.id)) {
      return;
    }
    this.#startTime();
    first.open();
  }

  #take(pipeline: CompiledPipeline): void {
    this.remove();
    this.#active = new PipelineRun(this.#context, pipeline, this.#counters);
    this.#runs.push(this.#active);
    this.open();
  }

  /** Removes a version without records and starts the next one. */
  #emptied(run: PipelineRun): void {
    this.#runs = this.#runs.filter((other) => other !== run);
    this.open();
  }

  #startTime(): void {
    this.#replacedMs = this.#context.ports.clock.monotonicMs();
  }
}
