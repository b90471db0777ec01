/**
 * Runs one version of a pipeline. Records from sources wait until all older versions are done. A record has one
 * branch for each place in the pipeline where it, or an output made of it, is in flight.
 */
import { firstPositions } from "../calls/lane_batch.ts";
import { recordsMove } from "../failure.ts";
import { forEach } from "./each_record.ts";
import { RecordDues } from "./record_dues.ts";
import type { Branch, Dues } from "../dues/dues.ts";
import { dueAtSource, forwardRouted, tap } from "./forwarding.ts";
import { HeldRecords } from "./held_records.ts";
import { takesSource } from "./takes_source.ts";
import { tooLargeFailure } from "./source_failures.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { RegisteredSource } from "../ports.ts";
import { Router } from "../../topology/route.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { countersForVersion, type PipelineCounters } from "../counters.ts";
import type { FlowContext } from "../flow_context.ts";
import { everySlot } from "../stages/oldest_record.ts";
import { StageRun } from "../stages/stage_run.ts";
import type { PipelineScope } from "../stages/stage_scope.ts";
import type { Sighting } from "../traces/sighting.ts";

/** Longest linger of a pipeline during a replay, which has too few records in flight to fill the largest batches. */
const replayLingerMsMax = 1_000;

export class PipelineRun implements PipelineScope {
  pipeline: CompiledPipeline;
  readonly dues: RecordDues = new RecordDues(this);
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
  readonly #held: HeldRecords = new HeldRecords();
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
    this.firstOrder = context.tracker.batches.nextOrder;
    this.#router = new Router(pipeline);
    const known = countersForVersion(counters, pipeline.stages);
    this.stages = pipeline.stages.map((stage, at) =>
      new StageRun(this, stage, known[at]!)
    );
    for (const stage of this.stages) stage.room.connect(this.stages);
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
    if (this.#isOpen && !this.#held.isEmpty) return true;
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
    return this.#held.countAt(stage);
  }

  findHeld(stage: number, slots: ReadonlySet<number>): Iterable<Sighting> {
    return this.#held.find(stage, slots);
  }

  /** By slot: the stages to which a source stage would send its held records. */
  routesOfHeld(stage: number): ReadonlyMap<number, readonly number[]> {
    return this.#held.routesAt(stage, this.#router);
  }

  duesOf(slot: number): readonly Dues[] {
    return this.dues.of(slot);
  }

  /** The branches of these records, each with the slot of its record. None after `close`, which has dropped some. */
  *openBranches(
    isWanted: (slot: number) => boolean,
  ): Iterable<readonly [slot: number, Branch]> {
    if (this.#abort.signal.aborted) return;
    for (const stage of this.stages) {
      const slots = new Set(this.#held.slotsAt(stage.settings.index));
      for (const [buffer, i] of stage.unforwarded()) {
        slots.add(buffer.slots[i]!);
      }
      for (const { slot } of stage.deadLetters.find(everySlot)) slots.add(slot);
      for (const slot of slots.values().filter(isWanted)) {
        yield [slot, { place: stage.giver, dues: this.dues.of(slot) }];
      }
    }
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
    this.#branches += buffer.countOf(records);
    this.#held.add({ stage, buffer, records });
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
    const { messageBytesMax } = this.context.ports;
    this.#branches += buffer.countOf(all);
    const records = dueAtSource(this, stage, buffer, all);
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
    this.#held.take(({ stage, buffer, records }) => {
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
    if (run.settings.kind === "sink") tap(run, buffer, records);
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
    const from = this.stages[stage]!;
    tap(from, buffer, records);
    const routed = this.#router.route(stage, buffer.view, records);
    forwardRouted(this, from, buffer, records, routed);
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
    this.#held.take(({ stage, buffer, records }) =>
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

  #empty(): void {
    for (const then of this.#onEmpty.splice(0)) then();
  }

  #abortAll(): void {
    this.#abort.abort();
    this.#abortUntimed.abort();
  }
}
