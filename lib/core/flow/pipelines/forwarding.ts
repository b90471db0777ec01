/** Sends the records that have passed a stage to the next stages, unless their dues close the edge. */
import { type Routed, targetsOf } from "../../topology/route.ts";
import { Mark } from "../acks/receipts.ts";
import { firstPositions } from "../calls/lane_batch.ts";
import { letterTest, skipTest } from "./due_records.ts";
import { outside } from "../dues/dues.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { StageRun } from "../stages/stage_run.ts";
import { forEach } from "./each_record.ts";
import type { PipelineRun } from "./pipeline_run.ts";
import { unreadableFailure } from "./source_failures.ts";
import { endUnrouted, replayRoutes } from "./unrouted_records.ts";

/** `found` are the routes of the records. */
export function forwardRouted(
  run: PipelineRun,
  from: StageRun,
  buffer: RecordBuffer,
  records: Records,
  found: Routed,
): void {
  const { counters, deadLetters, settings } = from;
  const hasReplays = run.context.replays.size > 0;
  const routed = hasReplays ? replayRoutes(from, buffer, found) : found;
  const { targets, unrouted, unreadable } = routed;
  const loose = buffer.countOf(unrouted), hasDues = run.dues.mayExist;
  if (targets.length > 1 || targets.length === 1 && loose > 0) {
    addBranches(run, buffer, records, routed);
  }
  if (buffer.parts && settings.routes.kind !== "fixed") {
    noteKeptParts(run, from, buffer, records, routed);
  }
  if (hasDues && from.dedupe) forgetKeys(from, buffer, records);
  if (unreadable) {
    forEach(
      buffer,
      unlettered(run, from, buffer, unreadable),
      (i) => deadLetters.add(buffer, i, unreadableFailure(buffer.view, i)),
    );
  }
  for (const target of targets) {
    const next = run.stages[target.stage]!;
    const sent = hasDues
      ? without(
        run,
        buffer,
        target.records,
        skipTest(run.dues, settings.id, next, buffer),
      )
      : target.records;
    counters.countSent(next.settings.id, buffer.countOf(sent));
    if (next.settings.kind === "sink") tap(next, buffer, sent);
    next.add(buffer, sent);
  }
  if (loose === 0) return;
  endUnrouted(from, buffer, unlettered(run, from, buffer, unrouted), found);
}

/** Returns the records that owe something behind a source stage, and settles the branches of the others. */
export function dueAtSource(
  run: PipelineRun,
  stage: number,
  buffer: RecordBuffer,
  records: Records,
): Records {
  const { id } = run.pipeline.stages[stage]!;
  if (!run.dues.mayExist) return records;
  const isDone = (i: number) =>
    run.dues.of(buffer.slots[i]!).some((it) => it.closed.get(outside)?.has(id));
  return without(run, buffer, records, isDone);
}

/** Offers the records to the operators who look at this stage. */
export function tap(
  { run: { context: { taps }, pipeline }, settings }: StageRun,
  { view }: RecordBuffer,
  records: Records,
): void {
  if (taps.size === 0) return;
  for (const each of taps) {
    const isIt = each.pipelineId === pipeline.id &&
      each.stageId === settings.id;
    if (isIt) each.offer(view, records);
  }
}

/** A record that comes again does not become the same dead letter twice. */
function unlettered(
  run: PipelineRun,
  from: StageRun,
  buffer: RecordBuffer,
  records: Records,
): Records {
  if (!run.dues.mayExist) return records;
  return without(
    run,
    buffer,
    records,
    letterTest(run.dues, from.settings.id, buffer),
  );
}

function without(
  run: PipelineRun,
  { view, slots }: RecordBuffer,
  records: Records,
  isSkipped: (index: number) => boolean,
): Records {
  const all = records === "all" ? firstPositions(view.count) : records;
  const skipped = new Set(all.filter(isSkipped));
  if (skipped.size === 0) return records;
  run.settle(Uint32Array.from(skipped, (i) => slots[i]!));
  return all.filter((i) => !skipped.has(i));
}

/** A dedupe stage that is done with a record has its key already, or must not get it, as the record did not arrive. */
function forgetKeys(
  { run, settings: { id, index } }: StageRun,
  buffer: RecordBuffer,
  records: Records,
): void {
  forEach(buffer, records, (i) => {
    const slot = buffer.slots[i]!;
    if (!run.duesOf(slot).some(({ deduped }) => deduped?.has(id))) return;
    run.context.tracker.watched.missed(slot, run.pipeline.stages[index]!);
  });
}

/** Notes the parts that a condition keeps from a next stage. */
function noteKeptParts(
  run: PipelineRun,
  { settings }: StageRun,
  buffer: RecordBuffer,
  records: Records,
  { targets }: Routed,
): void {
  const all = records === "all" ? firstPositions(buffer.view.count) : records;
  for (const index of targetsOf(settings.routes)) {
    const sent = targets.find(({ stage }) => stage === index)?.records ?? [];
    if (sent === "all" || sent.length === all.length) continue;
    const isSent = new Uint8Array(buffer.view.count);
    for (const i of sent) isSent[i] = 1;
    const kept = all.filter((i) => buffer.isPart(i) && !isSent[i]);
    const slots = kept.map((i) => buffer.slots[i]!);
    run.context.tracker.receiptWriter.note(
      run.stages[index]!.giver,
      slots,
      Mark.Kept,
    );
  }
}

/** Gives each record one branch for each target that gets it. */
function addBranches(
  run: PipelineRun,
  buffer: RecordBuffer,
  records: Records,
  { targets, unrouted, unreadable }: Routed,
): void {
  const { slots } = buffer;
  if (
    buffer.countOf(unrouted) === 0 &&
    targets.every((target) => target.records === records)
  ) {
    const more = targets.length - 1;
    forEach(buffer, records, (i) => run.addBranches(slots[i]!, more));
    return;
  }
  for (const target of targets) {
    forEach(buffer, target.records, (i) => run.addBranches(slots[i]!, 1));
  }
  forEach(buffer, unrouted, (i) => run.addBranches(slots[i]!, 1));
  unreadable?.forEach((i) => run.addBranches(slots[i]!, 1));
  forEach(buffer, records, (i) => run.addBranches(slots[i]!, -1));
}
