/**
 * Lets a stage take records from its queue only if the stages behind it have room. So queues stay within their limits,
 * except for the outputs of split records and the bytes of the answers that have waited in a lane.
 */
import type { SourceAccount } from "../acks/budget.ts";
import { targetsOf } from "../../topology/route.ts";
import type { BatchRun } from "./batch_run.ts";
import type { Lane } from "./lane.ts";
import type { LaneStage } from "./lane_stage.ts";
import { everySlot } from "./oldest_record.ts";
import type { Workers } from "./stage_workers.ts";

/** The parts of a stage that its room uses. */
interface RoomStage extends LaneStage {
  readonly dedupe: Workers["dedupe"];
  wake(): void;
  hasDue(slots: ReadonlySet<number>): boolean;
  endLinger(): void;
}

export class QueueRoom {
  /** Records in the queues of the stage. */
  waiting = 0;
  /** True if the source of its next records had no room for outputs. Other sources can free that room. */
  lacksOutputRoom = false;
  readonly #stage: RoomStage;
  readonly #dispatcher: Workers["dispatcher"];
  #targets: readonly QueueRoom[] = [];
  /** Records that fit into the smallest queue of the targets. */
  #roomBehind = Infinity;
  /** The number of stages that reserve room here. */
  #feeders = 0;
  /** Stages that wait for room here. */
  readonly #blocked: Set<QueueRoom> = new Set();
  /** Records that earlier stages work on and may send here. */
  #expected = 0;
  /** True if the queue was full when the stage took its latest batch. */
  #wasFull = false;
  #willCheckQueue = false;

  constructor(stage: RoomStage, dispatcher: Workers["dispatcher"]) {
    this.#stage = stage;
    this.#dispatcher = dispatcher;
  }

  /** Finds the next stages with a queue. A dedupe stage has none, so the stages behind it count. */
  connect(stages: readonly RoomStage[]): void {
    const next = new Set(targetsOf(this.#stage.settings.routes));
    for (const index of next) {
      const stage = stages[index]!;
      if (stage.dedupe === undefined) continue;
      for (const target of targetsOf(stage.settings.routes)) next.add(target);
    }
    this.#targets = Array.from(next, (index) => stages[index]!)
      .filter((stage) => stage.dedupe === undefined).map(({ room }) => room);
    this.#roomBehind = Math.min(
      ...this.#targets.map((target) => target.#stage.settings.queueRecords),
    );
    if (!this.#dispatcher) return;
    for (const target of this.#targets) target.#feeders++;
  }

  /**
   * Records that the open batches of a shared lane may have together. A window stays full during an outage, so it
   * leaves half of a queue to the other stages that feed it.
   */
  get windowRecords(): number {
    const isAlone = this.#targets.every((target) => target.#feeders === 1);
    return isAlone ? this.#roomBehind : this.#roomBehind / 2;
  }

  /** The indexes of the next stages with a queue. */
  get next(): number[] {
    return this.#targets.map((target) => target.#stage.settings.index);
  }

  /** True while the stage waits for room at one of the next stages. */
  get lacksRoom(): boolean {
    return this.#targets.some((target) => target.#blocked.has(this));
  }

  get isOrWasFull(): boolean {
    return this.#wasFull || this.#isFull;
  }

  /** Returns how many of `count` queued records of this source a lane can take now. 0 if it must wait. */
  takeable(count: number, account: SourceAccount): number {
    if (!this.#mayMakeMore(account)) return 0;
    return this.#fitting(Math.min(count, this.callRecordsMax(account)));
  }

  /** The most records of this source for whose outputs a call has room. */
  callRecordsMax(account: SourceAccount): number {
    return this.#stage.makesOutputs
      ? this.#stage.outputs.recordsMax(account, this.#working.length)
      : Infinity;
  }

  /**
   * False while the next stages have no room for the rest of a batch of this source. Checks only bytes. There is room
   * for all records of the batch, but their outputs may be large.
   */
  mayContinue(account: SourceAccount): boolean {
    const full = this.#targets.find((target) => !target.#hasByteRoom);
    if (full !== undefined) this.#waitFor(full);
    return full === undefined && this.#mayMakeMore(account);
  }

  /** Notes that records were taken from a queue. */
  taken(count: number): void {
    this.#wasFull = this.#isFull;
    this.waiting -= count;
    for (const target of this.#targets) target.#expected += count;
    this.unblock();
  }

  /** Notes that a batch is finished. */
  finished(count: number): void {
    this.#checkQueueSoon();
    const isAwaited = this.#blocked.size > 0 &&
      this.#blocked.values().some((room) => room.lacksOutputRoom);
    if (isAwaited) this.unblock();
    for (const target of this.#targets) {
      target.#expected -= count;
      target.unblock();
    }
  }

  /** Wakes the stages that wait for room here. */
  unblock(): void {
    if (this.#blocked.size === 0) return;
    const blocked = [...this.#blocked];
    this.#blocked.clear();
    for (const room of blocked) room.#stage.wake();
  }

  /** How many of these records have room in the queues behind. */
  #fitting(count: number): number {
    if (this.#stage.isHeld || this.#stage.deadLetters.blocks) return 0;
    // The stage waits for room for a full batch, as small batches cost more calls.
    const takeable = Math.min(
      count,
      this.#stage.settings.batch.recordsMax,
      this.#roomBehind,
    );
    const full = this.#targets.find((target) => !target.#hasRoom(takeable));
    if (full !== undefined) this.#waitFor(full);
    return full === undefined ? takeable : 0;
  }

  /**
   * Without room for outputs, the stage goes on only if the next stages have finished their records. So a source never
   * waits for itself. One record may be left there, so that a blocked record holds up no other lane.
   */
  #mayMakeMore(account: SourceAccount): boolean {
    this.lacksOutputRoom =
      this.#stage.run.context.budget.outputRoom(account) <= 0;
    if (!this.lacksOutputRoom) return true;
    const busy = this.#targets.find((target) =>
      target.waiting > 0 || target.#stage.unfinished > 1
    );
    if (busy !== undefined) this.#waitFor(busy);
    return busy === undefined;
  }

  #waitFor(target: QueueRoom): void {
    target.#blocked.add(this);
    target.#checkQueueSoon();
  }

  #hasRoom(records: number): boolean {
    return this.waiting + this.#expected + records <=
        this.#stage.settings.queueRecords && this.#hasByteRoom;
  }

  /** An earlier stage can also lack room because of its own open calls. */
  get #isFull(): boolean {
    return this.#blocked.size > 0 &&
      (this.waiting > this.#expected || !this.#hasByteRoom);
  }

  get #hasByteRoom(): boolean {
    let bytes = 0;
    for (const { queue } of this.#lanes) bytes += queue.bytes;
    return bytes < this.#stage.run.context.options.queueBytesMax;
  }

  /** A queue can be too full for the batch of an earlier stage before any of its own batches is full. */
  #checkQueueSoon(): void {
    if (this.#stage.settings.batch.lingerMs === 0) return;
    if (this.#willCheckQueue || this.#blocked.size === 0) return;
    this.#willCheckQueue = true;
    const { context } = this.#stage.run;
    context.ports.scheduler.soon(() => {
      this.#willCheckQueue = false;
      if (!this.#onlyLingerBlocks) return;
      this.#stage.endLinger();
      context.flushAcks();
    });
  }

  get #onlyLingerBlocks(): boolean {
    return this.waiting > 0 && !this.#stage.hasDue(everySlot) &&
      this.#lanes.every(({ working }) => working === 0) &&
      [...this.#blocked].some((room) =>
        !room.#working.some(({ busy }) => busy)
      );
  }

  get #lanes(): readonly Lane[] {
    return this.#dispatcher?.lanes.all ?? [];
  }

  get #working(): readonly BatchRun[] {
    return this.#dispatcher?.working ?? [];
  }
}
