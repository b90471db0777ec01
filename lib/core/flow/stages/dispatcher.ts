/**
 * Makes all calls of a stage that are possible now. It runs after each event, and has the stage's one timer. Open
 * batches go first, the oldest before the others, so a record that was refused gets the next token of a quota. Then
 * the lanes take turns to begin new batches, each of the size that its replica should get.
 */
import { lanesForCall } from "../../limits.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { ChosenCall } from "../scheduling/scheduler.ts";
import type { BatchRun, Callee } from "./batch_run.ts";
import { Gathering } from "./gathering.ts";
import { Lane } from "./lane.ts";
import { isAutomatic, isByKey, mayOverflow } from "./lane_rules.ts";
import type { LaneStage } from "./lane_stage.ts";
import { Lanes } from "./lanes.ts";
import { chooseFor } from "./next_call.ts";
import { warnOfSplit } from "./split_partitions.ts";
import type { StageService } from "./stage_service.ts";

export class Dispatcher {
  readonly lanes: Lanes;
  /** The batches with unfinished records, the oldest first. */
  readonly working: BatchRun[] = [];
  readonly #stage: LaneStage;
  readonly #service: StageService;
  readonly #gathering: Gathering;
  /** The lane whose turn is next. */
  #turn = 0;
  /** The size of the latest batch for which the next stages had no room. */
  #lacking = 0;
  #isPumping = false;
  #isDue = false;
  #closed = false;
  /** The shortest wait of this round. */
  #waitMs = Infinity;
  #timer: { readonly dueMs: number; readonly cancel: () => void } | undefined;

  constructor(stage: LaneStage, callee: Callee) {
    this.#stage = stage;
    this.#service = callee.service;
    this.lanes = new Lanes(
      stage.settings,
      (isShared) => new Lane(stage, callee, isShared),
    );
    this.#gathering = new Gathering(
      stage.run.context.ports.scheduler,
      () => this.#endWait(),
    );
  }

  add(buffer: RecordBuffer, records: Records): void {
    const { hold, ports: { clock } } = this.#stage.run.context;
    const pieces = this.lanes.add(buffer, records, clock.monotonicMs());
    if (pieces > 1) this.#gathering.notePieces();
    hold.pump(this);
  }

  pump(): void {
    this.#isDue = true;
    // A call can end at once and lead back here. The loop then makes another round.
    if (this.#isPumping || this.lanes.all.length === 0) return;
    this.#isPumping = true;
    while (this.#isDue && this.#mayCall) {
      const nowMs = this.#stage.run.context.ports.clock.monotonicMs();
      this.#isDue = false;
      this.#waitMs = Infinity;
      this.#continueBatches(nowMs);
      this.#beginBatches(nowMs);
      this.#setTimer(nowMs);
    }
    this.#isPumping = false;
  }

  /** Stops at once. Later answers are ignored. */
  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    for (const run of this.working) run.close();
  }

  get #mayCall(): boolean {
    return !this.#closed && !this.#stage.run.isPaused;
  }

  #continueBatches(nowMs: number): void {
    const { working } = this;
    for (let at = 0; at < working.length;) {
      const run = working[at]!;
      this.#wait(run.send(nowMs));
      if (run.isFinished) working.splice(at, 1);
      else at++;
    }
  }

  #beginBatches(nowMs: number): void {
    const { lanes } = this, { all } = lanes;
    if (all.every(({ queue }) => queue.count === 0)) return;
    if (mayOverflow(this.#stage.settings)) this.#noteWait(nowMs);
    const replicas = isAutomatic(this.#stage.settings) &&
      this.#service.replicas;
    const { healthy } = replicas || { healthy: 0 };
    // The first batch would go to one replica alone.
    if (healthy === undefined) return;
    lanes.adjust(healthy);
    if (lanes.compete) this.#service.spread(lanes.calls);
    if (all.length > 1 && this.#areCallsScarce(nowMs)) this.#beginOldest(nowMs);
    else this.#beginInTurn(nowMs);
  }

  #noteWait(nowMs: number): void {
    let sinceMs = nowMs;
    for (const { queue } of this.lanes.all) {
      sinceMs = Math.min(sinceMs, queue.sinceMs);
    }
    const { lingerMs } = this.#stage.settings.batch;
    this.#service.noteWait(nowMs - sinceMs - lingerMs, nowMs);
  }

  #areCallsScarce(nowMs: number): boolean {
    return this.lanes.isDivided || this.#stage.rate !== undefined ||
      this.#service.refusals.isPaced(nowMs);
  }

  /** With equal turns, a lane with more keys falls behind. A stop would repeat all work that has overtaken it. */
  #beginOldest(nowMs: number): void {
    const { healthy = 1 } = this.#service.replicas ?? {};
    for (const lane of this.lanes.oldestFirst(healthy)) {
      while (this.#mayCall && this.#isReady(lane, nowMs)) {
        if (!this.#begin(lane, nowMs)) break;
      }
    }
  }

  #beginInTurn(nowMs: number): void {
    const { all } = this.lanes;
    for (let idle = 0; idle < all.length && this.#mayCall; idle++) {
      const lane = all[this.#turn++ % all.length]!;
      this.#turn %= all.length;
      if (this.#gathering.isOn && !lane.queue.hasEnough) continue;
      if (this.#isReady(lane, nowMs) && this.#begin(lane, nowMs)) idle = -1;
    }
  }

  /** True if a batch is due, and the order of the lane allows it. */
  #isReady(lane: Lane, nowMs: number): boolean {
    const { queue } = lane;
    if (queue.count === 0 || this.lanes.mustDeal(lane)) return false;
    const hasPlace = lane.isShared
      ? lane.working < this.lanes.calls && lane.hasRoom
      : lane.open === 0 || this.#mayOverlap(lane);
    if (!hasPlace) return false;
    const dueInMs = queue.dueInMs(nowMs, this.#stage.run.lingerMsMax);
    if (dueInMs > 0) this.#wait(dueInMs);
    return dueInMs <= 0;
  }

  /** Only a full batch goes ahead, as smaller ones cost more for each record. */
  #mayOverlap({ open, queue }: Lane): boolean {
    const { settings } = this.#stage, { overlap } = this.#service;
    return overlap !== undefined && open < overlap.batches &&
      (queue.count >= overlap.records ||
        queue.bytes >= settings.batch.bytesMax);
  }

  /** Returns false if the records stay in their queue. */
  #begin(lane: Lane, nowMs: number): boolean {
    const stage = this.#stage, { queue, account } = lane;
    const { records, share } = this.#offerOf(lane);
    // A choice without a call would move the turn of the replicas on.
    if (
      stage.room.takeable(Math.min(records, this.#lacking || 1), account) === 0
    ) {
      return false;
    }
    const allowed = this.#allowedByRate(nowMs);
    if (allowed === 0) {
      return this.#keep(lane, stage.rate!.waitMs(nowMs, stage.unfinished));
    }
    const [buffer, index] = queue.first;
    const wish = { buffer, index, records, share };
    const choice = chooseFor(stage, this.#service, wish, nowMs);
    const chosen = choice.kind === "call" ? choice : undefined;
    if (choice.kind !== "call" && choice.kind !== "unaccepted") {
      const waitMs = this.#service.waitMsAfter(choice);
      if (waitMs !== undefined) return this.#keep(lane, waitMs);
    }
    const size = chosen ? this.#sizeFor(chosen.records, share) : records;
    const count = stage.room.takeable(
      Math.min(size, records, allowed),
      account,
    );
    this.#lacking = count === 0 ? size : 0;
    if (count === 0) return false;
    if (chosen && this.#isFarBehind(lane, chosen)) this.lanes.divide();
    const run = lane.begin(count);
    this.lanes.began(lane);
    if (!this.working.includes(run)) this.working.push(run);
    this.#wait(run.send(nowMs, chosen));
    if (chosen && lane.isShared) warnOfSplit(stage, lane, run, chosen.instance);
    return true;
  }

  /** Records wait for a rate in their queue, where a stop can leave them. Records that may need no call do not wait there. */
  #allowedByRate(nowMs: number): number {
    const { rate, isCached } = this.#stage;
    if (!rate || isCached || this.#service.isGivenUp) return Infinity;
    return rate.allowed(nowMs);
  }

  /** True if a slow service has several calls, and a part of this lane would still fill them. */
  #isFarBehind(
    { isShared, queue }: Lane,
    { instance, records }: ChosenCall,
  ): boolean {
    return this.lanes.calls > 1 && !isShared &&
      instance.firstRecords !== undefined &&
      this.#stage.settings.batch.lingerMs === 0 &&
      queue.count >= 2 * lanesForCall * records &&
      this.#service.scheduler.modelOf(instance).size.isSlow;
  }

  /** The most records for the next batch. The free calls of a shared lane get equal parts, and all must fit into its window. */
  #offerOf(lane: Lane): { records: number; share?: number } {
    const { count } = lane.queue, { calls } = this.lanes;
    const { recordsMax, lingerMs, isGiven } = this.#stage.settings.batch;
    const records = Math.min(count, recordsMax);
    if (!lane.isShared || lingerMs > 0) return { records };
    const even = count / (calls - lane.working);
    const fitting = isGiven
      ? Infinity
      : this.#stage.room.windowRecords / (calls + 1);
    return {
      records: Math.ceil(Math.min(records, even, fitting)),
      share: Math.ceil(count / (2 * calls)),
    };
  }

  /** A batch is larger than its first call if a cache answers a part, or if its keys belong to several replicas. */
  #sizeFor(records: number, share = Infinity): number {
    if (this.#stage.isCached) return Math.max(records, share);
    if (!isByKey(this.#stage.settings)) return records;
    return records * (this.#service.replicas?.healthy || 1);
  }

  /** Records that another router has taken over need not wait for the service. */
  #keep({ queue: { first: [{ slots }, index] } }: Lane, waitMs: number): false {
    const { tracker } = this.#stage.run.context;
    const [fence] = tracker.fencesOf(slots, Uint32Array.of(index));
    if (fence?.isClosed) this.#stage.withdraw();
    this.#wait(waitMs);
    return false;
  }

  #wait(ms: number): void {
    this.#waitMs = Math.min(this.#waitMs, ms);
  }

  #endWait(): void {
    if (this.#closed) return;
    this.pump();
    this.#stage.run.context.flushAcks();
  }

  #setTimer(nowMs: number): void {
    const dueMs = this.#closed ? Infinity : nowMs + this.#waitMs;
    if (dueMs < Infinity && this.#timer && this.#timer.dueMs < dueMs + 1) {
      return;
    }
    this.#timer?.cancel();
    this.#timer = undefined;
    if (dueMs === Infinity) return;
    const { context } = this.#stage.run;
    const cancel = context.ports.scheduler.after(
      Math.ceil(this.#waitMs),
      () => {
        this.#timer = undefined;
        this.#endWait();
      },
    );
    this.#timer = { dueMs, cancel };
  }
}
