/** Runs one stage of a pipeline, with its lanes, its service and its dead letters. */
import type { Failure } from "../failure.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { Giver } from "../acks/receipts.ts";
import { haveSamePolicies } from "../../topology/failure_policies.ts";
import type { CompiledStage } from "../../topology/types.ts";
import type { StageCounters } from "../counters.ts";
import { noteLeft } from "./batch_outcomes.ts";
import { DeadLetterQueue } from "./dead_letter_queue.ts";
import type { DedupeRun } from "./dedupe_run.ts";
import { loadOf, type StageFacts } from "../limit/stage_facts.ts";
import type { BatchRun } from "./batch_run.ts";
import type { ReplicaFailure } from "./failing_replicas.ts";
import type { HeldRecord } from "./held_record.ts";
import type { Lane } from "./lane.ts";
import type { LaneQueue } from "./lane_queue.ts";
import type { LaneStage } from "./lane_stage.ts";
import { sharesKeyless } from "./lane_rules.ts";
import { everySlot, oldestMsIn } from "./oldest_record.ts";
import { QueueRoom } from "./queue_room.ts";
import { StageOutputs } from "./stage_outputs.ts";
import type { PipelineScope } from "./stage_scope.ts";
import { type Workers, workersOf } from "./stage_workers.ts";
import { adoptRate } from "./within_rate.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../traces/sighting.ts";

export class StageRun implements LaneStage {
  readonly run: PipelineScope;
  settings: CompiledStage;
  readonly giver: Giver;
  readonly counters: StageCounters;
  readonly deadLetters: DeadLetterQueue;
  readonly outputs: StageOutputs;
  readonly makesOutputs: boolean;
  readonly hasTimeout: boolean;
  readonly isCached: Workers["isCached"];
  /** True while the stage must begin no new batch. Call `wake` after clearing it. */
  isHeld = false;
  readonly room: QueueRoom;
  /** Defined for a dedupe stage, which has no lanes. */
  readonly dedupe: DedupeRun | undefined;
  readonly #service: Workers["service"];
  readonly #dispatcher: Workers["dispatcher"];

  constructor(
    run: PipelineScope,
    settings: CompiledStage,
    counters: StageCounters,
  ) {
    this.counters = counters;
    this.run = run;
    this.giver = { pipeline: run.pipeline, stage: settings, isUnrouted: false };
    const { batch } = settings, bytesMax = run.context.options.batchBytesMax;
    this.settings = batch.bytesMax > bytesMax
      ? { ...settings, batch: { ...batch, bytesMax } }
      : settings;
    this.hasTimeout = settings.kind !== "relay" &&
      !(settings.kind === "sink" && settings.delivery === "pull");
    this.deadLetters = new DeadLetterQueue(this);
    this.outputs = new StageOutputs(run.context);
    this.makesOutputs = settings.kind === "transform" ||
      settings.kind === "lookup";
    const { service, dedupe, dispatcher, isCached } = workersOf(this);
    adoptRate(this);
    this.isCached = isCached;
    this.dedupe = dedupe;
    this.#service = service;
    this.#dispatcher = dispatcher;
    this.room = new QueueRoom(this, dispatcher);
  }

  /** Takes settings that differ at most in their failure policies. Earlier failures do not count under new policies. */
  takePolicies(settings: CompiledStage): void {
    const before = this.settings;
    this.settings = { ...settings, batch: before.batch };
    this.deadLetters.tryNow();
    if (haveSamePolicies(before, settings)) return;
    for (const run of this.#working) run.policiesChanged();
    this.#service?.policiesChanged();
  }

  get rate(): StageCounters["rate"] {
    return this.settings.kind === "relay" ? undefined : this.counters.rate;
  }

  /** Number of records that the stage has in queues, calls and dead letters. */
  get buffered(): number {
    if (this.settings.kind === "source") {
      return this.run.heldAt(this.settings.index) + this.deadLetters.count;
    }
    // Relayed records are counted at their router, unless the stage has trouble.
    if (this.settings.kind === "relay" && !this.trouble) {
      return this.room.waiting;
    }
    return this.unfinished + this.deadLetters.count +
      (this.dedupe?.count ?? 0);
  }

  /** Finished records that wait for an earlier one of their lane. */
  get heldForOrder(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.heldForOrder, 0);
  }

  /** Time since the oldest of its records arrived. 0 if there is none. */
  get oldestMs(): number {
    return this.oldestMsAmong(everySlot);
  }

  oldestMsAmong(slots: ReadonlySet<number>): number {
    if (this.buffered === 0) return 0;
    return oldestMsIn([...this.#searches(slots)], this.run.context);
  }

  /** The longest time for which a record has been in its queues. Negative if they are empty. */
  get queuedMs(): number {
    return this.run.context.ports.clock.monotonicMs() -
      Math.min(...this.#lanes.map(({ queue }) => queue.sinceMs));
  }

  /** True while a call is in flight or about to start. */
  get busy(): boolean {
    return this.deadLetters.busy ||
      this.#working.some((run) => run.busy);
  }

  /** Why the stage waits. Undefined if it does not wait. */
  get trouble(): Failure | undefined {
    return this.outage ?? this.#working.find(({ blocked }) => blocked)?.blocked;
  }

  /** The trouble that concerns all its records. */
  get outage(): Failure | undefined {
    return this.deadLetters.trouble ?? this.#service?.trouble ??
      this.dedupe?.claims.trouble;
  }

  /** The records that an operator can set aside, the oldest first. */
  get held(): readonly HeldRecord[] {
    return this.#working.flatMap(({ held }) => held ?? []);
  }

  /** The held records that can be at fault. While the service is away, that is only a record that may have crashed it. */
  get blockedRecords(): readonly HeldRecord[] {
    return this.held.filter(({ isSuspect, failure }) =>
      isSuspect && (!this.#service?.trouble || failure.isLost)
    );
  }

  get awaitedQuota(): Failure | undefined {
    return this.#service?.awaitedQuota;
  }

  get failingReplicas(): readonly ReplicaFailure[] {
    return this.#service?.failing.all ?? [];
  }

  /** True if the stage continues without its service, and waits for nothing else. */
  get isGivenUp(): boolean {
    return this.#service?.isGivenUp === true && !this.deadLetters.trouble;
  }

  /** What shows whether the stage limits its pipeline, and why. */
  get facts(): StageFacts {
    const { settings, counters } = this;
    const queues = this.#lanes.map(({ queue }) => queue);
    const nowMs = this.run.context.ports.clock.monotonicMs();
    const hasWork = this.unfinished > 0;
    return {
      ...loadOf(this.#working, queues, sharesKeyless(settings), nowMs),
      settings,
      next: this.room.next,
      callMs: counters.recentCallMs,
      callRecords: counters.recentCallRecords,
      silentMs: nowMs - counters.answeredMs,
      replicas: hasWork ? this.#service?.replicas : undefined,
      isFull: hasWork && this.room.isOrWasFull,
      lacksRoom: this.room.lacksRoom,
      isTroubled: this.trouble !== undefined,
      isAtRate: this.rate?.isLimiting(nowMs) === true,
      isPaced: this.#service?.isPaced === true,
      isUnreached: this.#service?.isUnreached === true,
    };
  }

  /** Queues records. Each has a branch for this stage already. */
  add(buffer: RecordBuffer, records: Records): void {
    if (this.dedupe) return this.dedupe.add(buffer, records);
    this.room.waiting += buffer.countOf(records);
    this.#dispatcher!.add(buffer, records);
  }

  putBack(buffer: RecordBuffer, indexes: Uint32Array): void {
    this.room.waiting += indexes.length;
    this.#dispatcher!.lanes.putBack(
      buffer,
      indexes,
      this.run.context.ports.clock.monotonicMs(),
    );
  }

  /** Settles the records in these slots, except those in a running call. */
  skip(slots: ReadonlySet<number>): void {
    // The records of a running call would overtake the skipped ones.
    if (!this.settings.stopsAtFailure) this.#skip(slots);
  }

  /** Ends the records in these slots, except those in a running call. Their failures end with them. */
  withdraw(slots = this.run.context.tracker.withdrawn()): void {
    const { unfinished } = this;
    this.#skip(slots);
    if (unfinished > 0 && this.unfinished === 0) {
      this.#service?.forgetFailures();
    }
  }

  get unfinished(): number {
    return this.#working.reduce(
      (sum, run) => sum + run.unfinished,
      this.room.waiting,
    );
  }

  wake(isServiceBack = false): void {
    if (isServiceBack) { for (const run of this.#working) run.serviceIsBack(); }
    this.#dispatcher?.pump();
  }

  /** Lets a replay through a full store of dead letters. It follows a repair, so it must not fail without a call. */
  replayBegins(): void {
    this.#service?.tryAgain();
    if (this.deadLetters.trouble) this.wake();
  }

  /** Looks for services again after a change. */
  servicesChanged(): void {
    this.#service?.lookAgain();
    this.wake(true);
  }

  /** The queues that wait for more records. */
  get lingering(): readonly LaneQueue[] {
    if (this.settings.batch.lingerMs === 0) return [];
    const nowMs = this.run.context.ports.clock.monotonicMs();
    return this.#lanes.map(({ queue }) => queue).filter((queue) =>
      queue.count > 0 && queue.dueInMs(nowMs, this.run.lingerMsMax) > 0
    );
  }

  /** Sends the lingering batches that have one of these records. */
  endLinger(slots: ReadonlySet<number> = everySlot): void {
    const queues = this.lingering.filter((queue) => queue.has(slots));
    for (const queue of queues) queue.endLinger();
    if (queues.length > 0) this.wake();
  }

  /** True if one of these records is here, and in no queue. A duplicate does not count, as it waits for a later stage. */
  worksOn(slots: ReadonlySet<number>): boolean {
    if (this.dedupe) return this.dedupe.claims.asksFor(slots);
    return [
      ...this.#runs.map(({ batch }) => batch.find(slots, RecordState.Waiting)),
      this.run.findHeld(this.settings.index, slots),
      this.deadLetters.find(slots),
    ].some(([found]) => found !== undefined);
  }

  /** True if one of these records is in a queue that does not linger. */
  hasDue(slots: ReadonlySet<number>): boolean {
    const lingering = new Set(this.lingering);
    return this.#lanes.some(({ queue }) =>
      !lingering.has(queue) && queue.has(slots)
    );
  }

  /** Finds the records in these slots. */
  *find(slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const search of this.#searches(slots)) yield* search;
  }

  /** A search for each queue and batch. */
  *#searches(slots: ReadonlySet<number>): Iterable<Iterable<Sighting>> {
    const { kind, index } = this.settings;
    const { Processing, Queued, Relayed, Waiting } = RecordState;
    const inCall = kind === "relay" ? Relayed : Processing;
    if (kind === "source") yield this.run.findHeld(index, slots);
    for (const { batch, busy } of this.#runs) {
      yield batch.find(slots, busy ? inCall : Waiting);
    }
    for (const { queue, open } of this.#lanes) {
      yield queue.find(
        slots,
        open === 0 && this.#service?.trouble ? Waiting : Queued,
      );
    }
    yield this.deadLetters.find(slots);
    yield this.dedupe?.find(slots) ?? [];
  }

  /** The records that would have to pass the stage in another version, in the order of their lanes. */
  *unforwarded(): Iterable<readonly [RecordBuffer, number]> {
    yield* this.dedupe?.unforwarded() ?? [];
    for (const { runs, queue } of this.#lanes) {
      for (const { batch } of runs) yield* batch.unforwarded();
      yield* queue.unfinished();
    }
  }

  /** Removes all records for good. Calls `each` with the slot of each branch. */
  takeUnfinished(each: (slot: number) => void): void {
    this.dedupe?.takeUnfinished(each);
    this.#dispatcher?.close();
    for (const { queue } of this.#lanes) {
      queue.clear(({ slots }, indexes) =>
        indexes.forEach((at) => each(slots[at]!))
      );
    }
    for (const { batch } of this.#runs) batch.takeUnfinished(each);
    this.deadLetters.takeUnfinished(each);
    this.room.waiting = 0;
  }

  /** Stops at once. The records get no outcome. */
  close(): void {
    this.#dispatcher?.close();
    this.deadLetters.close();
    this.dedupe?.close();
  }

  get #lanes(): readonly Lane[] {
    return this.#dispatcher?.lanes.all ?? [];
  }

  get #working(): readonly BatchRun[] {
    return this.#dispatcher?.working ?? [];
  }

  /** Also the finished batches that wait for earlier ones. */
  get #runs(): readonly BatchRun[] {
    return this.#lanes.flatMap(({ runs }) => runs);
  }

  #skip(slots: ReadonlySet<number>): void {
    const queued = Uint32Array.from(
      this.dedupe?.claims.takeOut(slots) ??
        this.#lanes.flatMap(({ queue }) => queue.takeOut(slots)),
    );
    noteLeft(this, queued);
    this.room.waiting -= queued.length;
    this.run.settle(queued);
    this.room.unblock();
    for (const run of [...this.#working]) run.skip(slots);
    this.wake();
  }
}
