// Pure: no I/O, no clock, no randomness.
/**
 * The records in flight whose outcome a stage waits for, by slot. It also knows which record waits for which,
 * so that no two records wait for each other.
 */
import type { CompiledStage } from "../../topology/types.ts";
import type { Giver } from "./receipts.ts";

/** Watches one record. */
export interface Watcher {
  /** Set by `WatchedRecords`: the previous watcher of the same record. */
  earlier?: Watcher | undefined;
  /** The slots of the records that wait for this outcome. */
  readonly duplicates?: { readonly slots: ReadonlySet<number> } | undefined;
  /** The stage that will remember the record once it is settled. Undefined if it will not. */
  readonly awaitedAt?: Giver | undefined;
  /** The record has ended at this stage without arriving: it is a dead letter, dropped or skipped. */
  missed(stage: CompiledStage): void;
  /** All branches that are left of the record wait at these dedupe stages. `isKept` is false if it will be rejected. */
  waitsAt(stages: readonly CompiledStage[], isKept: boolean): void;
  /** The record is settled or rejected. The watcher must leave all work on other records to `later`. */
  ended(isSettled: boolean): void;
}

export class WatchedRecords {
  /** By slot. */
  readonly #watchers: (Watcher | undefined)[] = [];
  readonly #later: (() => void)[] = [];

  add(slot: number, watcher: Watcher): void {
    const watchers = this.#watchers;
    while (watchers.length <= slot) watchers.push(undefined);
    watcher.earlier = watchers[slot];
    watchers[slot] = watcher;
  }

  /** True if the record in `slot` may wait for a watched record, because that record does not wait for it. */
  mayWait(watchedSlot: number, slot: number): boolean {
    const behind = new Set([slot]);
    // The set grows during the loop.
    for (const found of behind) {
      for (let each = this.#watchers[found]; each; each = each.earlier) {
        for (const next of each.duplicates?.slots ?? []) behind.add(next);
      }
    }
    return !behind.has(watchedSlot);
  }

  /** The stages that will remember the record once it is settled. */
  *stagesAwaiting(slot: number): Iterable<Giver> {
    for (let each = this.#watchers[slot]; each; each = each.earlier) {
      if (each.awaitedAt) yield each.awaitedAt;
    }
  }

  /** `stage` is the very object of the running pipeline, which tells it from the stages of other pipelines. */
  missed(slot: number, stage: CompiledStage): void {
    for (let each = this.#watchers[slot]; each; each = each.earlier) {
      each.missed(stage);
    }
  }

  waitsAt(
    slot: number,
    stages: readonly CompiledStage[],
    isKept: boolean,
  ): void {
    for (let each = this.#watchers[slot]; each; each = each.earlier) {
      each.waitsAt(stages, isKept);
    }
  }

  ended(slot: number, isSettled: boolean): void {
    let each = this.#watchers[slot];
    this.#watchers[slot] = undefined;
    for (; each; each = each.earlier) each.ended(isSettled);
  }

  /** Runs `work` before the next acks are sent. */
  later(work: () => void): void {
    this.#later.push(work);
  }

  /** Runs the work that is due, and all work that it causes. */
  catchUp(): void {
    while (this.#later.length > 0) this.#later.shift()!();
  }
}
