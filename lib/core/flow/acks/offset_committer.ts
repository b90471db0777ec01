/**
 * Commits the offsets of partitions, many in one commit. A commit starts after a short time or a number of settled
 * records. A failed commit is repeated with the latest offsets.
 */
import { backoffMs } from "../../../base/retry.ts";
import { resolveRetryPolicy } from "../../../base/retry_option.ts";
import { onBeat } from "../../../base/scheduler.ts";
import type { PartitionWindow } from "./partition_window.ts";
import type { PartitionCommit } from "../ports.ts";
import type { FlowContext } from "../flow_context.ts";

/** Offsets in one commit. More follow in the next one. */
const offsetsAtOnceMax = 10_000;

/** A caller that waits for the commit of all offsets that have increased. */
interface Waiter {
  /** Number of partitions that are still to be committed. */
  left: number;
  hasFailed: boolean;
  readonly resolve: (isCommitted: boolean) => void;
}

export class OffsetCommitter {
  readonly #context: FlowContext;
  readonly #policy = resolveRetryPolicy();
  /** Partitions whose offset increased since their last commit. */
  #waiting: PartitionWindow[] = [];
  /** Partitions in the current commit. */
  #inFlight: readonly PartitionWindow[] = [];
  #committed = 0;
  #failures = 0;
  #cancelTimer: (() => void) | undefined;
  #closed = false;
  readonly #whenIdle: (() => void)[] = [];
  #waiters: Waiter[] = [];

  constructor(context: FlowContext) {
    this.#context = context;
  }

  /** Adds partitions whose offset has increased. */
  add(windows: readonly PartitionWindow[]): void {
    for (const window of windows) {
      if (window.isFresh) window.raised = false;
      else this.#waiting.push(window);
    }
    const { settled } = this.#context.tracker;
    const { offsetCommitRecords, offsetCommitMs } = this.#context.options;
    if (settled - this.#committed >= offsetCommitRecords) {
      if (this.#failures === 0) this.#commit();
    } else this.#wait(offsetCommitMs);
  }

  /** Commits now. Resolves when all offsets are committed. */
  flush(): Promise<void> {
    if (this.#closed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#whenIdle.push(resolve);
      this.#commit();
    });
  }

  /** Commits now, for all sources. Resolves with false if the commit failed. */
  commitAll(): Promise<boolean> {
    const left = this.#inFlight.length + this.#waiting.length;
    if (left === 0 || this.#closed) return Promise.resolve(left === 0);
    return new Promise((resolve) => {
      this.#waiters.push({ left, hasFailed: false, resolve });
      if (this.#failures === 0) this.#commit();
    });
  }

  /**
   * Calls `commitAll` a little later. A caller that runs while acks are sent needs this, as the offsets that
   * increased are added only after that.
   */
  async commitRaised(): Promise<boolean> {
    await Promise.resolve();
    return await this.commitAll();
  }

  /**
   * Commits now if offsets of the source have increased. Resolves when they are committed, or when one attempt has
   * failed.
   */
  async commitOf(sourceId: string): Promise<void> {
    const isOfSource = ({ account }: PartitionWindow): boolean =>
      account.sourceId === sourceId;
    if (this.#inFlight.some(isOfSource) || this.#waiting.some(isOfSource)) {
      await this.commitAll();
    }
  }

  /** Stops at once. Later offsets are not committed. */
  close(): void {
    this.#closed = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#idle();
    this.#notifyWaiters(Infinity, false);
  }

  #wait(ms: number): void {
    if (this.#cancelTimer || this.#inFlight.length > 0 || this.#closed) return;
    this.#cancelTimer = onBeat(this.#context.ports.scheduler).after(ms, () => {
      this.#cancelTimer = undefined;
      this.#commit();
    });
  }

  #commit(): void {
    if (this.#inFlight.length > 0 || this.#closed) return;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#committed = this.#context.tracker.settled;
    if (this.#waiting.length === 0) return this.#idle();
    const windows = this.#waiting.splice(0, offsetsAtOnceMax);
    const offsets = windows.map(offsetOf);
    this.#inFlight = windows;
    this.#context.ports.offsets.commit(offsets).then(
      () => this.#ended(windows, true),
      () => this.#ended(windows, false),
    );
  }

  #ended(windows: readonly PartitionWindow[], committed: boolean): void {
    const { counters, ports: { random } } = this.#context;
    this.#inFlight = [];
    for (const window of windows) {
      window.committing = false;
      if (committed || window.raised) continue;
      window.raised = true;
      this.#waiting.push(window);
    }
    if (committed) {
      counters.offsetCommits++;
      this.#failures = 0;
    } else {
      counters.offsetCommitFailures++;
      this.#failures++;
    }
    this.#notifyWaiters(windows.length, committed);
    if (this.#waiting.length === 0) return this.#idle();
    if (this.#failures > 0) {
      this.#wait(backoffMs(this.#policy, this.#failures, random));
    } else if (this.#whenIdle.length + this.#waiters.length > 0) this.#commit();
    else this.#wait(this.#context.options.offsetCommitMs);
  }

  /**
   * Commits go from the front of the queue. So partitions that were added after a waiter are committed after those it
   * waits for.
   */
  #notifyWaiters(windows: number, committed: boolean): void {
    for (const waiter of this.#waiters) {
      waiter.left -= windows;
      waiter.hasFailed ||= !committed;
      if (waiter.left <= 0) waiter.resolve(!waiter.hasFailed);
    }
    this.#waiters = this.#waiters.filter(({ left }) => left > 0);
  }

  #idle(): void {
    for (const resolve of this.#whenIdle.splice(0)) resolve();
  }
}

function offsetOf(window: PartitionWindow): PartitionCommit {
  window.raised = false;
  window.committing = true;
  return {
    sourceId: window.account.sourceId,
    partition: window.partition,
    offset: window.offset,
    hold: window.hold,
    epoch: window.epoch,
  };
}
