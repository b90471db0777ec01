/**
 * The versions of one pipeline. Only the oldest version with records runs. Records for newer versions wait, so that
 * no record is overtaken.
 *
 * Records normally finish in the version in which they started. If a replaced version waits for a service or takes
 * too long, it stops making calls. Its records restart in the newest version, before all waiting records. So only
 * records in flight can be delivered twice.
 *
 * An edit of the failure policies alone makes no version, so the healthy branches get nothing twice.
 */
import { changesOnlyPolicies } from "../../pipeline/failure_policies.ts";
import { replacedVersionMs } from "../../limits.ts";
import type { CompiledPipeline } from "../../pipeline/types.ts";
import type { PipelineCounters } from "../counters.ts";
import type { FlowContext } from "../flow_context.ts";
import { PipelineRun } from "./pipeline_run.ts";
import { type Heirs, restartRecords } from "./record_restart.ts";

/** What a pipeline needs to know of the others when its records start again. */
export interface RestartScope {
  /** True while the heirs may not be known yet. */
  isHeld(): boolean;
  heirsOf(run: PipelineRun): Heirs | undefined;
}

export class PipelineVersions {
  readonly #context: FlowContext;
  readonly #counters: PipelineCounters;
  readonly #scope: RestartScope;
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
    scope: RestartScope,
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

  /** Adds a version that accepts all records from now on, unless the present one can take the edit. */
  set(pipeline: CompiledPipeline): void {
    if (this.#active && changesOnlyPolicies(this.#active.pipeline, pipeline)) {
      this.#active.takePolicies(pipeline);
    } else this.#take(pipeline);
    this.restartIfStuck();
  }

  /** Stops accepting records. */
  remove(): void {
    const replaced = this.#active;
    this.#active = undefined;
    if (replaced === undefined) return;
    if (replaced === this.#runs[0]) this.#startTime();
    replaced.endIntake(() => this.restartIfStuck());
    replaced.onEmpty(() => this.#emptied(replaced));
  }

  /** Rejects the records in all versions. If the pipeline is enabled, it still accepts new records. */
  abandonAll(): void {
    const runs = [...this.#runs];
    if (this.#active) this.#take(this.#active.pipeline);
    for (const run of runs) run.abandonAll();
  }

  /** Restarts the records of a replaced version that cannot finish them. Called periodically. */
  restartIfStuck(): void {
    const [first] = this.#runs;
    if (!first || !this.#active || first === this.#active) return;
    if (this.#scope.isHeld()) return;
    const { clock } = this.#context.ports;
    const isLate = clock.monotonicMs() - this.#replacedMs >= replacedVersionMs;
    if (first.isPaused || !isLate && !first.isWaiting) return;
    first.pause(() => this.#restart(first));
  }

  #take(pipeline: CompiledPipeline): void {
    this.remove();
    this.#active = new PipelineRun(this.#context, pipeline, this.#counters);
    this.#runs.push(this.#active);
    if (this.#runs.length === 1) this.#active.open();
  }

  /** Restarts all records in the newest version. The running version has no call in flight. */
  #restart(first: PipelineRun): void {
    const { isHeld, heirsOf } = this.#scope;
    if (this.#active === undefined || isHeld()) return first.resume();
    const replaced = this.#runs.slice(0, -1);
    restartRecords(this.#context, replaced, this.#active, heirsOf);
    this.#context.flushAcks();
  }

  /** Removes a version without records and starts the next one. */
  #emptied(run: PipelineRun): void {
    this.#runs = this.#runs.filter((other) => other !== run);
    const [first] = this.#runs;
    if (!first || first.isOpen) return;
    this.#startTime();
    first.open();
  }

  #startTime(): void {
    this.#replacedMs = this.#context.ports.clock.monotonicMs();
  }
}
