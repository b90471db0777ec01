/** Starts the records of replaced versions again, in their own pipeline and in its heirs (`successions.ts`). */
import { log } from "../../../base/log.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import type { FlowContext } from "../flow_context.ts";
import type { PipelineRun } from "./pipeline_run.ts";
import type { WaitingBranch } from "./restart_repeats.ts";

/** The other readers that get the records of a replaced version. */
export interface Heirs {
  readonly runs: readonly PipelineRun[];
  /** As in `Succession`. */
  readonly served: ReadonlySet<string>;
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
export function restartRecords(
  context: FlowContext,
  runs: readonly PipelineRun[],
  next: PipelineRun,
  heirsOf: (run: PipelineRun) => Heirs | undefined,
): void {
  const branches: Branch[] = [];
  for (const run of runs) {
    run.takeUnfinished((slot, stage) => branches.push({ run, slot, stage }));
  }
  const byRun = Map.groupBy(branches, ({ run }) => run);
  // The oldest version knows best how far a record has come, so its note is the last one.
  for (const [run, own] of [...byRun].toReversed()) {
    next.repeats.note(run.pipeline, own, heirsOf(run)?.served);
  }
  const restarted = new Set(branches.map(({ slot }) => slot)).size;
  // A record can wait here and be inherited too. It enters once.
  next.takeInherited((slot, stage) =>
    branches.push({ run: next, slot, stage })
  );
  const slots = new Set(
    branches.filter((it) => !mayLackValues(context, it, next)).map(({ slot }) =>
      slot
    ),
  );
  const taken = new Set<number>();
  for (const [batch, slotsOf] of byBatch(context, slots)) {
    for (const slot of enter(context, batch, slotsOf, next, "begin")) {
      taken.add(slot);
    }
  }
  for (const [run, own] of byRun) {
    const heirs = heirsOf(run);
    // The source sends a rejected record again, to all its readers.
    const kept = own.filter(({ slot }) => taken.has(slot));
    if (heirs) bequeath(context, run, kept, heirs);
  }
  for (const { run, slot } of branches) {
    if (taken.has(slot)) run.settle(Uint32Array.of(slot));
    else run.abandon(slot);
  }
  if (restarted === 0) return;
  const { warn = log.warn } = context.ports;
  warn(
    "Records start again in the new version of their pipeline, so the stages that they had passed get them twice",
    { pipeline: next.pipeline.id, records: restarted },
  );
}

/** Gives each heir the records that have not yet started again there. */
function bequeath(
  context: FlowContext,
  left: PipelineRun,
  branches: readonly Branch[],
  { runs, served }: Heirs,
): void {
  const shared = branches.filter(({ slot }) => isForAllReaders(context, slot));
  for (const heir of runs) {
    const due = shared.filter(({ slot }) => !heir.repeats.knows(slot));
    heir.repeats.note(left.pipeline, due, served);
    const slots = due.map(({ slot }) => slot);
    for (const [batch, slotsOf] of byBatch(context, slots)) {
      enter(context, batch, slotsOf, heir, "inherit");
    }
  }
}

/** A record that was pushed for one pipeline counts under another name than that of its source. */
function isForAllReaders({ tracker }: FlowContext, slot: number): boolean {
  const { batch, place } = tracker.originOf(slot);
  return tracker.accountOf(slot).sourceId === batch.ids.sourceIds[place];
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
  way: "begin" | "inherit",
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
    for (const stage of stages) run[way](stage, buffer, records);
  }
  buffer.release();
  return taken;
}
