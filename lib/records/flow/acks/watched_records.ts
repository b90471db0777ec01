// Pure: no I/O, no clock, no randomness.
/**
 * The records in flight whose outcome a stage waits for, by slot. It also knows which record waits for which,
 * so that no two records wait for each other.
 */
import { PassingMap } from "../../../base/passing_map.ts";
import type { CompiledStage } from "../../pipeline/types.ts";

export interface Watcher {
  /** The stage has made a dead letter of the record. */
  deadLettered(stage: CompiledStage): void;
  /** The record is settled or rejected. The watcher must leave all work on other records to `later`. */
  ended(isSettled: boolean): void;
}

interface Watched {
  readonly watchers: Watcher[];
  /** The slots of the records that wait for this record. */
  waiting?: Set<number>;
}

export class WatchedRecords {
  readonly #watched: PassingMap<number, Watched> = new PassingMap();
  readonly #later: (() => void)[] = [];

  add(slot: number, watcher: Watcher): void {
    const watched = this.#watched.get(slot);
    if (watched) watched.watchers.push(watcher);
    else this.#watched.set(slot, { watchers: [watcher] });
  }

  /** Lets the record in `slot` wait for a watched record. Returns false if that record waits for it. */
  waitFor(watchedSlot: number, slot: number): boolean {
    const waiting = this.#watched.get(watchedSlot)!.waiting ??= new Set();
    if (waiting.has(slot)) return true;
    const behind = new Set([slot]);
    // The set grows during the loop.
    for (const each of behind) {
      for (const next of this.#watched.get(each)?.waiting ?? []) {
        behind.add(next);
      }
    }
    if (behind.has(watchedSlot)) return false;
    waiting.add(slot);
    return true;
  }

  deadLettered(slot: number, stage: CompiledStage): void {
    for (const watcher of this.#watched.get(slot)?.watchers ?? []) {
      watcher.deadLettered(stage);
    }
  }

  ended(slot: number, isSettled: boolean): void {
    const { watchers } = this.#watched.get(slot)!;
    this.#watched.delete(slot);
    for (const watcher of watchers) watcher.ended(isSettled);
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
