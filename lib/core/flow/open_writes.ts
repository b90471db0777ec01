/** Keeps a note of the stages that have unwatched writes open. A stage stays in it between calls, so a call costs no I/O. */
import type { Scheduler } from "../../base/scheduler.ts";

/** A stage leaves the note of open writes after one to two such times without a call. */
export const openWritesMs = 500;

export class OpenWrites {
  readonly #note: (stages: readonly string[]) => void;
  readonly #scheduler: Scheduler;
  readonly #stages: Map<string, { calls: number; wasUsed: boolean }> =
    new Map();
  #cancelLook: (() => void) | undefined;
  #isClosed = false;

  constructor(note: (stages: readonly string[]) => void, scheduler: Scheduler) {
    this.#note = note;
    this.#scheduler = scheduler;
  }

  /** Returns the function that ends the call. `mayReplace` is asked only for a stage that is not in the note. */
  began(name: string, mayReplace: () => boolean): (() => void) | undefined {
    if (!this.#stages.has(name)) {
      if (!mayReplace()) return undefined;
      this.#stages.set(name, { calls: 0, wasUsed: true });
      this.#note([...this.#stages.keys()]);
      this.#cancelLook ??= this.#lookLater();
    }
    const stage = this.#stages.get(name)!;
    stage.calls++;
    stage.wasUsed = true;
    return () => {
      stage.calls--;
      if (this.#isClosed) this.#dropIdle();
    };
  }

  /** The note stays for the calls that never end. */
  close(): void {
    this.#cancelLook?.();
    this.#isClosed = true;
    this.#dropIdle();
  }

  #lookLater(): () => void {
    return this.#scheduler.after(openWritesMs, () => {
      this.#dropIdle();
      this.#cancelLook = this.#stages.size > 0 ? this.#lookLater() : undefined;
    });
  }

  #dropIdle(): void {
    const { size } = this.#stages;
    for (const [name, stage] of this.#stages) {
      const isIdle = stage.calls === 0 && (this.#isClosed || !stage.wasUsed);
      if (isIdle) this.#stages.delete(name);
      stage.wasUsed = false;
    }
    if (this.#stages.size < size) this.#note([...this.#stages.keys()]);
  }
}
