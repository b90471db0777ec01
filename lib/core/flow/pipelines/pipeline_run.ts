/**
 * Runs one version of a pipeline. Records from sources wait until all older versions are done. A record has one
 * branch for each place in the pipeline where it, or an output made of it, is in flight.
 */
import { firstPositions } from "../calls/lane_batch.ts";
import { recordsMove } from "../failure.ts";
import { forEach } from "./each_record.ts";
import { takenBy } from "./repair_routes.ts";
import { Skips } from "./skips.ts";
import { takesSource } from "./takes_source.ts";
import { tooLargeFailure, unreadableFailure } from "./source_failures.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { RegisteredSource } from "../ports.ts";
import { endUnrouted, replayRoutes, wasSent } from "./unrouted_records.ts";
import { type Routed, Router } from "../../topology/route.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { countersForVersion, type PipelineCounters } from "../counters.ts";
import type { FlowContext } from "../flow_context.ts";
import { StageRun } from "../stages/stage_run.ts";
import type { PipelineScope } from "../stages/stage_scope.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../traces/sighting.ts";
import { skipsStage } from "../acks/passage.ts";
import { leadsAstray } from "../stages/chosen_sinks.ts";

/** Longest linger of a pipeline during a replay, which has too few records in flight to fill the largest batches. */
const replayLingerMsMax = 1_000;

/** Records that wait for older versions, or for an edit. */
interface Held {
  readonly stage: number;
  readonly buffer: RecordBuffer;
  readonly records: Records;
}

export class PipelineRun implements PipelineScope {
  pipeline: CompiledPipeline;
  readonly skips: Skips;
  readonly context: FlowContext;
  readonly stages: readonly StageRun[];
  readonly hasLinger: boolean;
  /** The batches from this `order` on have arrived in its time. */
  readonly firstOrder: number;
  /** By the id of a source stage: when a producer has last pushed a record to it. */
  readonly pushedMs: Map<string, number> = new Map();
  /** Aborts all calls when the pipeline is given up. */
  readonly #abort = new AbortController();
  /** Aborts the calls without a timeout, which may happen earlier. */
  #abortUntimed = new AbortController();
  readonly #router: Router;
  #branches = 0;
  #hasSettled = false;
  #isOpen = false;
  #held: Held[] = [];
  isPaused: boolean;
  #onIdle: (() => void) | undefined;
  readonly #onEmpty: (() => void)[] = [];
  #isEnding = false;
  /** Replayed dead letters in flight. */
  replays = 0;
  #onCallFailed: (() => void) | undefined;

  constructor(
    context: FlowContext,
    pipeline: CompiledPipeline,
    counters: PipelineCounters,
  ) {
    this.context = context;
    this.pipeline = pipeline;
    this.isPaused = context.isHalted === true;
    this.hasLinger = pipeline.stages.some(({ batch }) => batch.lingerMs > 0);
    this.firstOrder = context.tracker.nextOrder;
    this.skips = new Skips(context.tracker);
    this.#router = new Router(pipeline);
    const known = countersForVersion(counters, pipeline.stages);
    this.stages = pipeline.stages.map((stage, at) =>
      new StageRun(this, stage, known[at]!)
    );
    for (const stage of this.stages) stage.connect(this.stages);
  }

  /** Goes on as `pipeline`, which differs only in its failure policies. */
  takePolicies(pipeline: CompiledPipeline): void {
    this.pipeline = pipeline;
    // A stage can send records on at once, so the later ones change first.
    for (const at of pipeline.order.toReversed()) {
      this.stages[at]!.takePolicies(pipeline.stages[at]!);
    }
  }

  /** Counts a replayed dead letter. */
  beginReplay(): void {
    if (this.replays++ > 0) return;
    for (const stage of this.stages) stage.replayBegins();
  }

  /** Counts a replayed dead letter that has come from a replaced version. */
  takeReplay(slot: number): void {
    const replay = this.context.replays.get(slot)!;
    replay.run.replays--;
    replay.run = this;
    this.beginReplay();
  }

  signalFor(hasTimeout: boolean): AbortSignal {
    return (hasTimeout ? this.#abort : this.#abortUntimed).signal;
  }

  /** True if records no longer wait for older versions. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** True while records wait for a service, an edit or the store of dead letters. An open relay is at work, whatever failed before. */
  get isWaiting(): boolean {
    if (this.#isOpen && this.#held.length > 0) return true;
    return this.stages.some((
      { trouble, awaitedQuota, buffered, busy, settings },
    ) =>
      (trouble ?? awaitedQuota) && buffered > 0 &&
      !(busy && settings.kind === "relay")
    );
  }

  /** True if no call is in flight. */
  get isIdle(): boolean {
    return !this.stages.some(({ busy }) => busy);
  }

  /** True if a stage has trouble, even without records. */
  get isTroubled(): boolean {
    return this.stages.some(({ trouble }) => trouble !== undefined);
  }

  /** True if it has records, or has settled some. */
  get isUsed(): boolean {
    return this.#hasSettled || this.#branches > 0;
  }

  /** Number of branches in the pipeline. */
  get branches(): number {
    return this.#branches;
  }

  heldAt(stage: number): number {
    return this.#held.reduce(
      (sum, held) =>
        held.stage === stage ? sum + held.buffer.countOf(held.records) : sum,
      0,
    );
  }

  *findHeld(stage: number, slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const held of this.#held) {
      const slot = held.stage === stage &&
        held.buffer.slotAmong(slots, held.records);
      if (slot) yield { slot, state: RecordState.Queued };
    }
  }

  /** By slot: the stages to which a source stage would send its held records. */
  routesOfHeld(stage: number): ReadonlyMap<number, readonly number[]> {
    const routes = new Map<number, number[]>();
    for (
      const { buffer, records } of this.#held.filter((it) => it.stage === stage)
    ) {
      for (
        const to of this.#router.route(stage, buffer.view, records).targets
      ) {
        forEach(
          buffer,
          to.records,
          (i) => routes.getOrInsert(buffer.slots[i]!, []).push(to.stage),
        );
      }
    }
    return routes;
  }

  /** Indexes of the source stages that accept records of the source. */
  entriesOf(
    sourceId: string,
    registered: RegisteredSource | undefined = this.context.ports.services
      .source(sourceId),
  ): readonly number[] {
    return this.pipeline.sources
      .filter(({ selector }) => takesSource(selector, sourceId, registered))
      .map(({ index }) => index);
  }

  /** Accepts records at a source stage. Each record has a branch for it already. */
  enter(stage: number, buffer: RecordBuffer, records: Records): void {
    if (this.#isOpen) this.begin(stage, buffer, records);
    else this.#hold(stage, buffer, records);
  }

  #hold(stage: number, buffer: RecordBuffer, records: Records): void {
    buffer.retain();
    this.#branches += buffer.countOf(records);
    this.#held.push({ stage, buffer, records });
  }

  /** Queues records that have waited at this stage in a replaced version. Each gets a new branch. */
  adopt(stage: number, buffer: RecordBuffer, records: Uint32Array): void {
    for (const i of records) this.addBranches(buffer.slots[i]!, 1);
    this.stages[stage]!.add(buffer, records);
  }

  /** Sends records to the stages behind a source stage, before all records that wait. */
  begin(stage: number, buffer: RecordBuffer, all: Records): void {
    const { counters, deadLetters, settings } = this.stages[stage]!;
    if ("awaitsEdit" in settings) return this.#hold(stage, buffer, all);
    const { tracker, ports: { messageBytesMax } } = this.context;
    this.#branches += buffer.countOf(all);
    const wasSettled = (i: number) =>
      tracker.passageOf(buffer.slots[i]!) === "settled";
    const records = tracker.passed > 0
      ? this.#without(buffer, all, wasSettled)
      : all;
    const count = buffer.countOf(records);
    if (count === 0) return;
    counters.processed += count;
    const failure = tooLargeFailure(settings, buffer.view, messageBytesMax);
    if (failure) deadLetters.add(buffer, 0, failure);
    else this.forward(stage, buffer, records);
  }

  /** Stops waiting for older versions, and sends on the records that waited. */
  open(): void {
    this.#isOpen = true;
    this.#takeHeld(({ stage, buffer, records }) => {
      this.#branches -= buffer.countOf(records);
      this.begin(stage, buffer, records);
    });
  }

  /** Accepts records at any stage. Each record has a branch for it already. */
  enterAt(
    stage: number,
    buffer: RecordBuffer,
    records: Records,
    hasPassed = false,
  ): void {
    const run = this.stages[stage]!;
    if (run.settings.kind === "source") {
      return this.enter(stage, buffer, records);
    }
    this.#branches += buffer.countOf(records);
    if (hasPassed) return this.forward(stage, buffer, records);
    if (run.settings.kind === "sink") this.#tap(stage, buffer, records);
    run.add(buffer, records);
  }

  /** As `enterAt`, but before all records that wait at the stage. */
  enterFirst(stage: number, buffer: RecordBuffer): void {
    const run = this.stages[stage]!, { count } = buffer.view;
    this.#branches += count;
    run.putBack(buffer, firstPositions(count));
    run.wake();
  }

  forward(stage: number, buffer: RecordBuffer, records: Records): void {
    this.#tap(stage, buffer, records);
    const found = this.#router.route(stage, buffer.view, records);
    const hasReplays = this.context.replays.size > 0;
    const from = this.stages[stage]!;
    const routed = hasReplays ? replayRoutes(from, buffer, found) : found;
    const { targets, unrouted, unreadable } = routed;
    const loose = buffer.countOf(unrouted);
    if (targets.length !== 1 || loose > 0) {
      if (targets.length > 0) this.#branch(buffer, records, routed);
    }
    const { counters, deadLetters } = from;
    if (unreadable) {
      forEach(
        buffer,
        this.#unlettered(stage, buffer, unreadable),
        (i) => deadLetters.add(buffer, i, unreadableFailure(buffer.view, i)),
      );
    }
    for (const target of targets) {
      const next = this.stages[target.stage]!;
      let sent = target.records;
      if (hasReplays) {
        sent = this.#without(
          buffer,
          sent,
          (i) => wasSent(from, next, buffer.slots[i]!),
        );
      }
      if (hasReplays || this.context.tracker.rewinds > 0) {
        const isAstray = leadsAstray(this.context, this.pipeline, target.stage);
        sent = this.#without(buffer, sent, (i) => isAstray(buffer.slots[i]!));
      }
      if (!this.skips.isEmpty) {
        sent = this.#without(
          buffer,
          sent,
          (i) =>
            this.skips.skipsEdge(buffer, i, from.settings.id, next.settings),
        );
      }
      if (this.context.tracker.passed > 0) {
        const { tracker } = this.context;
        const hasIt = (i: number) =>
          skipsStage(
            tracker.passageOf(buffer.slots[i]!),
            next.giver,
            buffer,
            i,
          );
        sent = this.#without(buffer, sent, hasIt);
      }
      if (this.context.tracker.repairs > 0) sent = takenBy(next, buffer, sent);
      counters.countSent(next.settings.id, buffer.countOf(sent));
      if (next.settings.kind === "sink") this.#tap(target.stage, buffer, sent);
      next.add(buffer, sent);
    }
    if (loose === 0) return;
    endUnrouted(from, buffer, this.#unlettered(stage, buffer, unrouted), found);
  }

  addBranches(slot: number, branches: number): void {
    this.#branches += branches;
    this.context.tracker.addBranches(slot, branches);
  }

  settle(slots: Uint32Array): void {
    this.#branches -= slots.length;
    this.#hasSettled = true;
    this.context.tracker.settleAll(slots);
    if (this.#branches === 0 && this.#onEmpty.length > 0) this.#empty();
  }

  /** Ends a branch without an outcome, as the pipeline is given up. The record is rejected. */
  abandon(slot: number): void {
    this.#branches--;
    this.context.counters.abandoned++;
    this.context.tracker.abandon(slot);
    if (this.#branches === 0 && this.#onEmpty.length > 0) this.#empty();
  }

  /** Calls `then` when the pipeline has no records. */
  onEmpty(then: () => void): void {
    if (this.#branches === 0) then();
    else this.#onEmpty.push(then);
  }

  /** Stops making calls. Calls `idle` when the last call in flight has ended. */
  pause(idle: () => void): void {
    this.isPaused = true;
    this.#onIdle = idle;
  }

  /** Aborts the calls without a timeout. The version must be paused. */
  abortUntimed(): void {
    this.#abortUntimed.abort(recordsMove);
  }

  /** Continues after `pause`. */
  resume(): void {
    this.isPaused = false;
    this.#onIdle = undefined;
    if (this.#abortUntimed.signal.aborted) {
      this.#abortUntimed = new AbortController();
    }
    for (const stage of this.stages) stage.wake();
  }

  get endsSoon(): boolean {
    return this.context.isDraining || this.#onCallFailed !== undefined;
  }

  get lingerMsMax(): number {
    return this.#isEnding ? 0 : this.replays > 0 ? replayLingerMsMax : Infinity;
  }

  /** Notes that sources send no more records. `callFailed` is called after each failed call from now on. */
  endIntake(callFailed?: () => void): void {
    this.#isEnding = true;
    this.#onCallFailed = callFailed ?? this.#onCallFailed;
    for (const stage of this.stages) stage.wake();
  }

  callFailed(): void {
    this.#onCallFailed?.();
  }

  callEnded(): void {
    if (this.#onIdle && this.isIdle) this.#onIdle();
    this.context.flushAcks();
  }

  /** Rejects all records, so that their sources send them again. */
  abandonAll(): void {
    this.takeUnfinished((slot) => this.abandon(slot));
  }

  /** Removes all records for good. Calls `each` with the slot and the stage of each branch. */
  takeUnfinished(each: (slot: number, stage: number) => void): void {
    this.#abortAll();
    this.#takeHeld(({ stage, buffer, records }) =>
      forEach(buffer, records, (i) => each(buffer.slots[i]!, stage))
    );
    for (const stage of this.stages) {
      stage.takeUnfinished((slot) => each(slot, stage.settings.index));
    }
  }

  /** Stops at once. The records get no outcome. */
  close(): void {
    this.#abortAll();
    for (const stage of this.stages) stage.close();
  }

  /** Looks for services again after a change. */
  servicesChanged(): void {
    for (const stage of this.stages) stage.servicesChanged();
  }

  /** Returns the other records, and settles the branches of the skipped ones. */
  #without(
    { view, slots }: RecordBuffer,
    records: Records,
    isSkipped: (index: number) => boolean,
  ): Records {
    const all = records === "all" ? firstPositions(view.count) : records;
    const skipped = new Set(all.filter(isSkipped));
    if (skipped.size === 0) return records;
    this.settle(Uint32Array.from(skipped, (i) => slots[i]!));
    return all.filter((i) => !skipped.has(i));
  }

  /** A record that starts again does not become the same dead letter twice. */
  #unlettered(stage: number, buffer: RecordBuffer, records: Records): Records {
    if (this.skips.isEmpty) return records;
    return this.#without(
      buffer,
      records,
      (i) => this.skips.wasUnrouted(buffer, i, stage),
    );
  }

  #tap(stage: number, { view }: RecordBuffer, records: Records): void {
    const { context: { taps }, pipeline: { id, stages } } = this;
    if (taps.size === 0) return;
    for (const tap of taps) {
      if (tap.pipelineId !== id || tap.stageId !== stages[stage]!.id) continue;
      tap.offer(view, records);
    }
  }

  #empty(): void {
    for (const then of this.#onEmpty.splice(0)) then();
  }

  #takeHeld(each: (held: Held) => void): void {
    for (const held of this.#held.splice(0)) {
      each(held);
      held.buffer.release();
    }
  }

  #abortAll(): void {
    this.#abort.abort();
    this.#abortUntimed.abort();
  }

  /** Gives each record one branch for each target that gets it. */
  #branch(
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
      forEach(buffer, records, (i) => this.addBranches(slots[i]!, more));
      return;
    }
    for (const target of targets) {
      forEach(buffer, target.records, (i) => this.addBranches(slots[i]!, 1));
    }
    forEach(buffer, unrouted, (i) => this.addBranches(slots[i]!, 1));
    unreadable?.forEach((i) => this.addBranches(slots[i]!, 1));
    forEach(buffer, records, (i) => this.addBranches(slots[i]!, -1));
  }
}
