/** The open writers of a stage's targets. A target has at most one writer at a time. */
import { Code, ConveyorError, hasCode } from "../../base/errors.ts";
import type { Writer } from "../contract.ts";
import { openTargetsMax } from "./limits.ts";

interface Target {
  readonly writer: Promise<Writer>;
  calls: number;
}

export class OpenTargets {
  readonly #open: (name: string) => Promise<Writer>;
  /** In the order of their last use. */
  readonly #targets = new Map<string, Target>();
  /** Resolves when the writers that were let go are closed. */
  #closing: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(open: (name: string) => Promise<Writer>) {
    this.#open = open;
  }

  /** In another order, a batch with many targets would close each writer just before its turn. */
  openFirst(names: Iterable<string>): readonly string[] {
    const rank = (name: string): number => this.#targets.has(name) ? 0 : 1;
    return [...names].sort((a, b) => rank(a) - rank(b));
  }

  async use<T>(name: string, work: (writer: Writer) => Promise<T>): Promise<T> {
    if (this.#isClosed) {
      throw new ConveyorError(Code.Unavailable, "The connector was stopped");
    }
    const target = this.#targets.get(name) ?? this.#added(name);
    this.#targets.delete(name);
    this.#targets.set(name, target);
    target.calls++;
    let isUsable = false;
    try {
      const writer = await target.writer;
      isUsable = true;
      return await work(writer);
    } catch (error) {
      // The target may be gone. Only a new writer checks that.
      if (hasCode(error, Code.FailedPrecondition)) isUsable = false;
      throw error;
    } finally {
      if (--target.calls === 0 && !isUsable) this.#letGo(name);
    }
  }

  async finish(waitMs: number): Promise<void> {
    await this.#closing;
    for (const { writer } of this.#targets.values()) {
      await (await writer).finish?.(waitMs);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const name of [...this.#targets.keys()]) this.#letGo(name);
    await this.#closing;
  }

  #added(name: string): Target {
    for (const [other, { calls }] of this.#targets) {
      if (this.#targets.size < openTargetsMax) break;
      if (calls === 0) this.#letGo(other, true);
    }
    return { writer: this.#closing.then(() => this.#open(name)), calls: 0 };
  }

  /** A writer has little time to close, so an idle writer first finishes its work. */
  #letGo(name: string, isIdle = false): void {
    const closed = this.#targets.get(name)?.writer.then(async (writer) => {
      try {
        if (isIdle) await writer.finish?.(0);
      } finally {
        await writer.close?.();
      }
    }).catch(() => {});
    this.#targets.delete(name);
    this.#closing = this.#closing.then(() => closed);
  }
}
