/**
 * Flushes and settles records that a sink has accepted but not yet made durable. One flush covers the records of a
 * short time. If it fails, or if the instance may have lost records, they are written again after a pause. The pause
 * grows until a flush succeeds. All later records of their lane follow them again, so that a key ends with its newest:
 *
 *   The flush of 1-10 fails, while 11-20 are pending and 21-30 wait for a retry.
 *   The lane makes no call. When the flush of 11-20 has ended, it queues 1-30.
 */
import { type Failure, failureOf } from "../failure.ts";
import type { CallEnd } from "../acks/fence.ts";
import { beginCall } from "./fenced_call.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import { backoffMs } from "../../../base/retry.ts";
import { asConveyorError } from "../../../base/errors.ts";
import { flushMs, pendingRecordsMax } from "../../limits.ts";
import type { PendingSink } from "../calls/stage_call.ts";
import type { StageScope } from "./stage_scope.ts";
import type { StageService } from "./stage_service.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../tracing/sighting.ts";
import { noteError } from "./stage_errors.ts";

const notDurable = {
  code: "UNKNOWN",
  message: "the sink did not flush its pending records",
};

/** Pending records of one buffer. */
interface Pending {
  readonly buffer: RecordBuffer;
  readonly indexes: Uint32Array;
  readonly writer: LaneBatch;
  readonly sink: PendingSink;
  /** Rises in the order of the writes. */
  readonly serial: number;
}

interface Group {
  readonly sink: PendingSink;
  readonly pending: Pending[];
  /** The batches of the lanes that wrote them. */
  readonly writers: Set<LaneBatch>;
  /** Pending records count as open calls, because the sink has not stored them yet. */
  readonly ends: ((how: CallEnd) => void)[];
}

/** The stage of a sink, which writes records again. */
export interface FlushedStage extends StageScope {
  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, indexes: Uint32Array): void;
}

function isSame({ instance, incarnation }: PendingSink): boolean {
  return instance.port.incarnation === incarnation;
}

export class SinkFlusher {
  /** True from a loss until a flush settles records. */
  isInDoubt = false;
  readonly #stage: FlushedStage;
  readonly #service: StageService;
  /** Pending records by instance and incarnation. */
  #groups: Map<string, Group> = new Map();
  #flushing: readonly Group[] = [];
  /** The records that each lane must write again. */
  readonly #lost: Map<LaneBatch, Pending[]> = new Map();
  #serial = 0;
  #count = 0;
  #cancelTimer: (() => void) | undefined;
  /** Consecutive failed flushes, the reason of the last one, and the pause after it. */
  #failures = 0;
  #trouble: Failure | undefined;
  #cancelPause: (() => void) | undefined;
  #closed = false;

  constructor(stage: FlushedStage, service: StageService) {
    this.#service = service;
    this.#stage = stage;
  }

  /** Number of pending records. */
  get count(): number {
    return this.#count;
  }

  /** True while a flush is in flight or about to start. */
  get busy(): boolean {
    return this.#flushing.length > 0 ||
      this.#groups.size > 0 && this.#trouble === undefined;
  }

  /** True if the stage must wait for a flush. */
  get blocks(): boolean {
    return this.#cancelPause !== undefined || this.#count >= pendingRecordsMax;
  }

  /** Why records are written again. Undefined if flushes succeed. */
  get trouble(): Failure | undefined {
    return this.#trouble;
  }

  /** Adds pending records, given by position. */
  add(sink: PendingSink, batch: LaneBatch, positions: Uint32Array): void {
    const key = `${sink.incarnation} ${sink.instance.id}`;
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = { sink, pending: [], writers: new Set(), ends: [] };
      this.#groups.set(key, group);
    }
    group.writers.add(batch);
    const fences = this.#stage.run.context.tracker.fencesOf(
      batch.slots,
      positions,
    );
    const added: Pending[] = [];
    const held = () =>
      added.values().flatMap(({ buffer, indexes }) =>
        indexes.values().map((index) => [buffer, index] as const)
      );
    const { length } = positions;
    const release = sink.instance.port.hold?.(length);
    if (release) group.ends.push(release);
    for (let from = 0; from < length;) {
      const buffer = batch.buffer(positions[from]!);
      let to = from + 1;
      while (to < length && batch.buffer(positions[to]!) === buffer) to++;
      const indexes = positions.subarray(from, to).map((position) =>
        batch.indexes[position]!
      );
      buffer.retain();
      const serial = this.#serial++;
      added.push({ buffer, indexes, writer: batch, sink, serial });
      from = to;
    }
    group.pending.push(...added);
    group.ends.push(
      beginCall(this.#stage, { fences, held }, { isOvertaken: true }),
    );
    this.#count += length;
    if (this.#count >= pendingRecordsMax) this.#flush();
    else this.#wait();
  }

  /** The instance at which the lane with this batch has pending records. */
  holderOf(batch: LaneBatch): string | undefined {
    if (this.#count === 0) return undefined;
    const [first] = this.#lost.get(batch) ?? this.#groupsOf(batch);
    return first?.sink.instance.id;
  }

  get hasLost(): boolean {
    return this.#lost.size > 0;
  }

  /** True if a call of this batch would overtake records that must be written again. */
  halts(batch: LaneBatch): boolean {
    if (this.#count === 0) return false;
    return this.#lost.has(batch) ||
      this.#groupsOf(batch).some(({ sink }) => !isSame(sink));
  }

  /** Queues the lost records of a lane once it has no pending ones. `giveBack` first queues its open batch. */
  rewind(batch: LaneBatch, giveBack: () => void): void {
    const lost = this.#lost.get(batch);
    if (!lost || this.#groupsOf(batch).length > 0) return;
    this.#lost.delete(batch);
    giveBack();
    lost.sort((a, b) => a.serial - b.serial);
    this.#forEach(lost, ({ buffer, indexes }) => {
      this.#stage.counters.errors += indexes.length;
      this.#stage.counters.repeated += indexes.length;
      this.#stage.putBack(buffer, indexes);
    });
  }

  /** Notes that the sink made records durable without a flush. */
  wroteDurably(): void {
    if (this.#count > 0 || this.#cancelPause) return;
    this.#failures = 0;
    this.#trouble = undefined;
  }

  /** Finds the records in these slots. */
  *find(slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const { buffer, indexes } of this.#lists.flat()) {
      const slot = buffer.slotAmong(slots, indexes);
      if (slot) {
        yield {
          slot,
          state: RecordState.Flushing,
          sinceMs: buffer.queuedMs,
          read: () => buffer.recordIn(slot, indexes),
        };
      }
    }
  }

  /** Removes all pending records. Calls `each` with the slot of each. */
  takeUnfinished(each: (slot: number) => void): void {
    this.close();
    for (const group of [...this.#groups.values(), ...this.#flushing]) {
      for (const end of group.ends.splice(0)) end("unanswered");
    }
    for (const list of this.#lists) {
      this.#forEach(list, ({ buffer, indexes }) => {
        for (const index of indexes) each(buffer.slots[index]!);
      });
    }
    this.#groups.clear();
    this.#lost.clear();
  }

  close(): void {
    this.#closed = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#cancelPause?.();
    this.#cancelPause = undefined;
  }

  get #lists(): readonly Pending[][] {
    const groups = [...this.#groups.values(), ...this.#flushing];
    return [...groups.map(({ pending }) => pending), ...this.#lost.values()];
  }

  #groupsOf(batch: LaneBatch): readonly Group[] {
    return [...this.#groups.values(), ...this.#flushing]
      .filter(({ writers }) => writers.has(batch));
  }

  #wait(): void {
    if (this.#cancelTimer || this.#flushing.length > 0 || this.#closed) return;
    const { scheduler } = this.#stage.run.context.ports;
    this.#cancelTimer = scheduler.after(flushMs, () => {
      this.#cancelTimer = undefined;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#flushing.length > 0 || this.#closed) return;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const groups = [...this.#groups.values()];
    this.#groups = new Map();
    this.#flushing = groups;
    for (const group of groups) this.#flushGroup(group);
  }

  #flushGroup(group: Group): void {
    const { settings, run } = this.#stage;
    const { instance } = group.sink;
    if (!isSame(group.sink)) return this.#ended(group, false);
    instance.port.flush(settings.selector.serviceName, {
      records: group.pending.reduce((n, { indexes }) => n + indexes.length, 0),
      timeoutMs: settings.retry.attemptTimeoutMs,
      signal: run.signalFor(true),
    }).then((durable) => {
      if (this.#closed) return;
      if (!durable) this.#failed(notDurable);
      else {
        this.#failures = 0;
        this.#trouble = undefined;
      }
      this.#ended(group, durable && isSame(group.sink));
    }, (error) => {
      if (this.#closed) return;
      const failure = failureOf(asConveyorError(error));
      this.#service.markUnavailable(instance, failure);
      this.#failed(failure);
      this.#ended(group, false);
    });
  }

  #failed(failure: Failure): void {
    const { settings, run: { context } } = this.#stage;
    const { scheduler, random } = context.ports;
    this.#failures++;
    this.#trouble = failure;
    noteError(this.#stage, failure);
    this.#cancelPause?.();
    this.#cancelPause = scheduler.after(
      backoffMs(settings.retry, this.#failures, random),
      () => {
        this.#cancelPause = undefined;
        this.#stage.wake();
      },
    );
  }

  #ended(group: Group, durable: boolean): void {
    this.#flushing = this.#flushing.filter((other) => other !== group);
    const { run } = this.#stage;
    for (const end of group.ends.splice(0)) {
      end(durable ? "answered" : "unanswered");
    }
    const settled: Pending[] = [];
    for (const pending of group.pending.splice(0)) {
      const lost = this.#lost.get(pending.writer);
      if (lost) lost.push(pending);
      else if (durable) settled.push(pending);
      else this.#lost.set(pending.writer, [pending]);
    }
    this.isInDoubt = this.hasLost;
    this.#forEach(settled, ({ buffer, indexes }) => {
      run.settle(indexes.map((index) => buffer.slots[index]!));
    });
    if (this.#count >= pendingRecordsMax) this.#flush();
    else if (this.#groups.size > 0) this.#wait();
    this.#stage.wake();
    run.callEnded();
  }

  /** Empties the list, and calls `each` for each buffer. */
  #forEach(list: Pending[], each: (pending: Pending) => void): void {
    // In reverse, as each part is queued before the previous one.
    for (const pending of list.splice(0).reverse()) {
      this.#count -= pending.indexes.length;
      each(pending);
      pending.buffer.release();
    }
  }
}
