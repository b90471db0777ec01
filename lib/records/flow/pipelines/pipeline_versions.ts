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
import { log } from "../../../base/log.ts";
import { changesOnlyPolicies } from "../../pipeline/failure_policies.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import { replacedVersionMs } from "../../limits.ts";
import type { CompiledPipeline } from "../../pipeline/types.ts";
import type { PipelineCounters } from "../counters.ts";
import type { FlowContext } from "../flow_context.ts";
import { PipelineRun } from "./pipeline_run.ts";
import type { WaitingBranch } from "./restart_repeats.ts";

export class PipelineVersions {
  readonly #context: FlowContext;
  readonly #counters: PipelineCounters;
  /** Versions that accept or have records, the oldest first. */
  #runs: PipelineRun[] = [];
  /** The version that accepts records. It is the last one. Undefined if the pipeline is disabled. */
  #active: PipelineRun | undefined;
  /** When the running version was replaced. */
  #replacedMs = 0;

  /** `counters` are shared by all versions. */
  constructor(context: FlowContext, counters: PipelineCounters) {
    this.#context = context;
    this.#counters = counters;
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
    if (this.#active === undefined) return first.resume();
    restartRecords(this.#context, this.#runs.slice(0, -1), this.#active);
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

/** A branch of a record in a version. */
interface Branch extends WaitingBranch {
  readonly run: PipelineRun;
}

/**
 * Moves all records of `runs` to the start of `next`, in their original order. The runs must have no call in flight.
 * The sources still wait for the same acks. Records that did not come from a source, that `next` does not accept, or
 * that may lack values which it needs, are rejected.
 */
function restartRecords(
  context: FlowContext,
  runs: readonly PipelineRun[],
  next: PipelineRun,
): void {
  const branches: Branch[] = [];
  for (const run of runs) {
    run.takeUnfinished((slot, stage) => branches.push({ run, slot, stage }));
    next.repeats.note(run.pipeline, branches.filter((it) => it.run === run));
  }
  const slots = new Set(
    branches.filter((it) => !mayLackValues(context, it, next)).map(({ slot }) =>
      slot
    ),
  );
  const taken = new Set<number>();
  for (const [batch, slotsOf] of byBatch(context, slots)) {
    for (const slot of enter(context, batch, slotsOf, next)) taken.add(slot);
  }
  for (const { run, slot } of branches) {
    if (taken.has(slot)) run.settle(Uint32Array.of(slot));
    else run.abandon(slot);
  }
  if (branches.length === 0) return;
  const { warn = log.warn } = context.ports;
  warn(
    "Records start again in the new version of their pipeline, so the stages that they had passed get them twice",
    {
      pipeline: next.pipeline.id,
      records: new Set(branches.map(({ slot }) => slot)).size,
    },
  );
}

function mayLackValues(
  { tracker }: FlowContext,
  { run, slot }: Branch,
  next: PipelineRun,
): boolean {
  const { batch, place } = tracker.originOf(slot);
  const getsWholeRows = ({ pipeline }: PipelineRun) =>
    pipeline.sources.some(({ selector, sendsWholeRows }) =>
      sendsWholeRows && selector.serviceName === batch.ids.sourceIds[place]
    );
  return getsWholeRows(next) && !getsWholeRows(run);
}

/**
 * Groups the slots by the batches in which the records arrived, in order. Skips records that did not come from a
 * source.
 */
function byBatch(
  { tracker }: FlowContext,
  slots: Iterable<number>,
): readonly (readonly [InboundBatch, Uint32Array])[] {
  const batches = new Map<InboundBatch, Uint32Array>();
  for (const slot of slots) {
    const { batch, place, window } = tracker.originOf(slot);
    if (window === undefined) continue;
    let slotsOf = batches.get(batch);
    if (slotsOf === undefined) {
      slotsOf = new Uint32Array(batch.count);
      batches.set(batch, slotsOf);
    }
    slotsOf[place] = slot;
  }
  return [...batches].sort(([a], [b]) => a.order - b.order);
}

/** Sends the records of a batch that have a slot to `run`. Returns the slots of the accepted records. */
function enter(
  { tracker }: FlowContext,
  batch: InboundBatch,
  slots: Uint32Array,
  run: PipelineRun,
): readonly number[] {
  const places = new Map<string, number[]>();
  for (const [place, slot] of slots.entries()) {
    if (slot === 0) continue;
    const sourceId = batch.ids.sourceIds[place]!;
    const placesOf = places.get(sourceId);
    if (placesOf) placesOf.push(place);
    else places.set(sourceId, [place]);
  }
  const buffer = batch.bufferOf(slots);
  const taken: number[] = [];
  for (const [sourceId, placesOf] of places) {
    const stages = run.entriesOf(sourceId);
    if (stages.length === 0) continue;
    for (const place of placesOf) {
      tracker.addBranches(slots[place]!, stages.length);
      taken.push(slots[place]!);
    }
    const records = Uint32Array.from(placesOf);
    for (const stage of stages) run.begin(stage, buffer, records);
  }
  buffer.release();
  return taken;
}
