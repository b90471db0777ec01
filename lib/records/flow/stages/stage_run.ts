/**
 * Runs one stage of a pipeline, with its lanes, its service and its dead letters. A stage takes records from its
 * queue only if the stages behind it have room. So queues stay within their limits, except for the outputs of split
 * records and the bytes of one answer.
 */
import type { Failure } from "../failure.ts";
import { byLane } from "./lane_queue.ts";
import { hashOfNames } from "../lineage.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import { LookupCache } from "../calls/lookup_cache.ts";
import type { ServedKind } from "../ports.ts";
import {
  failedConditionsMax,
  othersAskedMax,
  stageQueueBytesMax,
} from "../../limits.ts";
import { targetsOf } from "../../pipeline/route.ts";
import type { CompiledStage } from "../../pipeline/types.ts";
import type { StageCounters } from "../counters.ts";
import { DeadLetterQueue } from "./dead_letter_queue.ts";
import { DedupeRun } from "./dedupe_run.ts";
import { Lane } from "./lane.ts";
import type { LaneStage } from "./lane_stage.ts";
import { everySlot, oldestMsIn } from "./oldest_record.ts";
import { LookupCall } from "../calls/lookup_call.ts";
import { RelayCall } from "../calls/relay_call.ts";
import { SinkCall } from "../calls/sink_call.ts";
import { type FlushedStage, SinkFlusher } from "./sink_flusher.ts";
import type { PlanCall } from "../calls/stage_call.ts";
import type { PipelineScope } from "./stage_scope.ts";
import { StageService } from "./stage_service.ts";
import { TransformCall } from "../calls/transform_call.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../tracing/sighting.ts";
import { withSpans } from "./traced_call.ts";

/** A lane for any kind of service. */
type AnyLane =
  | Lane<"transform">
  | Lane<"lookup">
  | Lane<"sink">
  | Lane<"relay">;

/** The parts of a stage that depend on its kind. */
interface Workers {
  readonly service?: Pick<
    StageService<ServedKind>,
    "trouble" | "lookAgain" | "forgetFailures"
  >;
  readonly flusher?: SinkFlusher;
  readonly dedupe?: DedupeRun;
  readonly makeLane?: () => AnyLane;
}

export class StageRun implements LaneStage, FlushedStage {
  readonly run: PipelineScope;
  readonly settings: CompiledStage;
  readonly counters: StageCounters;
  readonly deadLetters: DeadLetterQueue;
  /** Defined for a sink stage. */
  readonly flusher: SinkFlusher | undefined;
  readonly hasTimeout: boolean;
  /** The first reason why a condition behind the stage failed. Undefined if none failed. */
  conditionFailure: string | undefined;
  /** Failed conditions of this version. A newer version may have corrected them. */
  conditionFailures = 0;
  /** Defined for a dedupe stage, which has no lanes. */
  readonly #dedupe: DedupeRun | undefined;
  readonly #service: Workers["service"];
  readonly #makeLane: Workers["makeLane"];
  /** Empty until the first records arrive, as there may be thousands of idle pipelines. */
  #lanes: readonly AnyLane[] = [];
  #closed = false;
  #targets: readonly StageRun[] = [];
  /** Stages that wait for room here. */
  readonly #blocked: Set<StageRun> = new Set();
  #waiting = 0;
  /** Records that earlier stages work on and may send here. */
  #expected = 0;

  constructor(
    run: PipelineScope,
    settings: CompiledStage,
    counters: StageCounters,
  ) {
    this.counters = counters;
    this.run = run;
    this.settings = settings;
    this.hasTimeout = settings.kind !== "relay" &&
      !(settings.kind === "sink" && settings.delivery === "pull");
    this.deadLetters = new DeadLetterQueue(this);
    const { service, flusher, dedupe, makeLane } = this.#findWorkers();
    this.#dedupe = dedupe;
    this.#service = service;
    this.flusher = flusher;
    this.#makeLane = makeLane;
  }

  /** Finds the next stages with a queue. A dedupe stage has none, so the stages behind it count. */
  connect(stages: readonly StageRun[]): void {
    const next = new Set(targetsOf(this.settings.routes));
    for (const index of next) {
      const stage = stages[index]!;
      if (stage.#dedupe === undefined) continue;
      for (const target of targetsOf(stage.settings.routes)) next.add(target);
    }
    this.#targets = Array.from(next, (index) => stages[index]!)
      .filter((stage) => stage.#dedupe === undefined);
  }

  /** Number of records that the stage has in queues, calls, dead letters and flushes. */
  get buffered(): number {
    if (this.settings.kind === "source") {
      return this.run.heldAt(this.settings.index) + this.deadLetters.count;
    }
    // Records at another sidecar are counted there, unless the stage has trouble.
    if (this.settings.kind === "relay" && !this.trouble) return this.#waiting;
    let working = 0;
    for (const lane of this.#lanes) working += lane.working;
    return this.#waiting + working + this.deadLetters.count +
      (this.flusher?.count ?? this.#dedupe?.count ?? 0);
  }

  /** Time since the oldest of these records arrived. 0 if there is none. */
  get oldestMs(): number {
    if (this.buffered === 0) return 0;
    return oldestMsIn([...this.#searches(everySlot)], this.run.context);
  }

  /** True while a call is in flight or about to start. */
  get busy(): boolean {
    return this.deadLetters.busy || this.flusher?.busy === true ||
      this.#lanes.some((lane) => lane.busy);
  }

  /** Why the stage waits. Undefined if it does not wait. */
  get trouble(): Failure | undefined {
    return this.deadLetters.trouble ?? this.#service?.trouble ??
      this.flusher?.trouble;
  }

  /** Queues records. Each has a branch for this stage already. */
  add(buffer: RecordBuffer, records: Records): void {
    if (this.#dedupe) return this.#dedupe.add(buffer, records);
    const { hold, ports } = this.run.context;
    const nowMs = ports.clock.monotonicMs();
    this.#waiting += buffer.countOf(records);
    const lanes = this.#openLanes();
    if (lanes.length === 1) {
      const lane = lanes[0]!;
      lane.queue.add(buffer, records, nowMs);
      return hold.pump(lane);
    }
    byLane(buffer, records, lanes.length, (index, part) => {
      const lane = lanes[index]!;
      lane.queue.add(buffer, part, nowMs);
      hold.pump(lane);
    });
  }

  putBack(buffer: RecordBuffer, indexes: Uint32Array): void {
    const nowMs = this.run.context.ports.clock.monotonicMs();
    this.#waiting += indexes.length;
    const lanes = this.#openLanes();
    byLane(buffer, indexes, lanes.length, (lane, part) => {
      lanes[lane]!.queue.putBack(buffer, part, nowMs);
    });
  }

  takeable(count: number): number {
    if (this.deadLetters.blocks || this.flusher?.blocks) return 0;
    let takeable = Math.min(count, this.settings.batch.recordsMax);
    for (const target of this.#targets) {
      // The stage waits for room for a full batch, as small batches cost more calls.
      takeable = Math.min(takeable, target.settings.queueRecords);
    }
    for (const target of this.#targets) {
      if (target.#hasRoom(takeable)) continue;
      target.#blocked.add(this);
      return 0;
    }
    return takeable;
  }

  /**
   * Starts with a few records, as these may fail too and would fill the next stages. A few records are taken even if
   * there is no room, as the stage would otherwise stop forever.
   */
  takeableInDoubt(count: number, rest: number): number {
    if (this.deadLetters.blocks || this.flusher?.blocks) return 0;
    const few = Math.min(count, othersAskedMax);
    return this.takeable(Math.min(count, Math.max(few, 2 * rest))) || few;
  }

  /** Checks only bytes. There is room for all records of the batch, but their outputs may be large. */
  mayContinue(): boolean {
    const full = this.#targets.find((target) => !target.#hasByteRoom);
    if (full === undefined) return true;
    full.#blocked.add(this);
    return false;
  }

  taken(count: number): void {
    this.#waiting -= count;
    for (const target of this.#targets) target.#expected += count;
    this.#unblock();
  }

  /** Settles the records in these slots, except those in a running call. */
  skip(slots: ReadonlySet<number>): void {
    // The records of a running call would overtake the skipped ones.
    if (this.settings.stopsAtFailure) return;
    for (const lane of this.#lanes) lane.skip(slots);
  }

  /** Ends the records in these slots, except those in a running call. Their failures end with them. */
  withdraw(slots = this.run.context.tracker.withdrawn()): void {
    const { unfinished } = this;
    for (const lane of this.#lanes) lane.skip(slots);
    if (unfinished > 0 && this.unfinished === 0) {
      this.#service?.forgetFailures();
    }
  }

  skipped(slots: Uint32Array): void {
    this.#waiting -= slots.length;
    this.run.settle(slots);
    this.#unblock();
  }

  finished(count: number): void {
    for (const target of this.#targets) {
      target.#expected -= count;
      target.#unblock();
    }
  }

  get unfinished(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.unfinished, 0);
  }

  get overtaken(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.overtaken, 0);
  }

  wake(isServiceBack = false): void {
    for (const lane of this.#lanes) lane.wake(isServiceBack);
  }

  /** Looks for services again after a change. */
  servicesChanged(): void {
    this.#service?.lookAgain();
    this.wake(true);
  }

  /** Counts failed conditions behind the stage. `reason` is that of one of them. */
  conditionsFailed(failures: number, reason: string): void {
    const { run: { context, pipeline }, settings } = this;
    if (this.conditionFailures === 0) {
      this.conditionFailure = reason;
      const { failedConditions } = context;
      if (failedConditions.length < failedConditionsMax) {
        const stage = settings.id;
        failedConditions.push({ pipeline: pipeline.id, stage, reason });
      }
    }
    this.conditionFailures += failures;
  }

  /** Finds the records in these slots. */
  *find(slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const search of this.#searches(slots)) yield* search;
  }

  /** A search for each queue and batch. */
  *#searches(slots: ReadonlySet<number>): Iterable<Iterable<Sighting>> {
    const { kind, index } = this.settings;
    const { Processing, Relayed, Waiting } = RecordState;
    const inCall = kind === "relay" ? Relayed : Processing;
    if (kind === "source") yield this.run.findHeld(index, slots);
    for (const { batch, busy, queue } of this.#lanes) {
      yield batch.find(slots, busy ? inCall : Waiting);
      yield queue.find(slots);
    }
    yield this.deadLetters.find(slots);
    yield (this.flusher ?? this.#dedupe)?.find(slots) ?? [];
  }

  /** Removes all records for good. Calls `each` with the slot of each branch. */
  takeUnfinished(each: (slot: number) => void): void {
    this.#closed = true;
    this.#dedupe?.takeUnfinished(each);
    for (const lane of this.#lanes) lane.takeUnfinished(each);
    this.deadLetters.takeUnfinished(each);
    this.flusher?.takeUnfinished(each);
    this.#waiting = 0;
  }

  /** Stops at once. The records get no outcome. */
  close(): void {
    this.#closed = true;
    for (const lane of this.#lanes) lane.close();
    this.deadLetters.close();
    this.flusher?.close();
    this.#dedupe?.close();
  }

  #hasRoom(records: number): boolean {
    return this.#waiting + this.#expected + records <=
        this.settings.queueRecords && this.#hasByteRoom;
  }

  get #hasByteRoom(): boolean {
    let bytes = 0;
    for (const lane of this.#lanes) bytes += lane.queue.bytes;
    return bytes < stageQueueBytesMax;
  }

  #unblock(): void {
    if (this.#blocked.size === 0) return;
    const blocked = [...this.#blocked];
    this.#blocked.clear();
    for (const stage of blocked) {
      for (const lane of stage.#lanes) lane.pump();
    }
  }

  #openLanes(): readonly AnyLane[] {
    const makeLane = this.#makeLane;
    if (this.#lanes.length > 0 || makeLane === undefined) return this.#lanes;
    const { parallelism } = this.settings;
    this.#lanes = Array.from({ length: parallelism }, makeLane);
    if (this.#closed) this.#lanes.forEach((lane) => lane.close());
    return this.#lanes;
  }

  #findWorkers(): Workers {
    const { settings, run: { context, pipeline } } = this;
    const { views, replays } = context;
    /** Identifies the stage in lineages. */
    const hash = hashOfNames(pipeline.id, settings.id);
    switch (settings.kind) {
      case "source":
        return {};
      case "transform":
        if (settings.selector.hosted?.kind === "dedupe") {
          return { dedupe: new DedupeRun(this, settings.selector.hosted) };
        }
        return this.#serve(
          "transform",
          (...call) =>
            new TransformCall(
              settings,
              hash,
              views,
              ...call,
              this.run.context.ports.isClosure?.(settings.selector.serviceName),
            ),
        );
      case "lookup": {
        const { cache: bounds } = settings.lookup;
        const cache = bounds &&
          new LookupCache(bounds.entriesMax, bounds.ttlMs);
        return this.#serve(
          "lookup",
          (batch, positions) =>
            new LookupCall(settings, hash, views, cache, batch, positions),
        );
      }
      case "sink": {
        const workers = this.#serve(
          "sink",
          (...call) => new SinkCall(settings, hash, views, ...call),
        );
        const flusher = new SinkFlusher(this, workers.service);
        return { ...workers, flusher };
      }
      case "relay": {
        const stage = { pipelineId: pipeline.id, stageId: settings.id };
        return this.#serve(
          "relay",
          (...call) => new RelayCall(stage, views, replays, ...call),
        );
      }
      default:
        return settings satisfies never;
    }
  }

  #serve<Kind extends ServedKind>(kind: Kind, planCall: PlanCall<Kind>) {
    const service = new StageService(this, kind);
    const plan = withSpans(this, planCall);
    return { service, makeLane: () => new Lane(this, service, plan) };
  }
}
