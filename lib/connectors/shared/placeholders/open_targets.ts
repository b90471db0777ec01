/** The open writers of a stage's targets. A target has at most one writer at a time. */
import { Code, ConveyorError, hasCode, quote } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import type { Pulse } from "../connection/pulse.ts";
import type { Writer } from "../contract/contract.ts";

interface Target {
  readonly writer: Promise<Writer>;
  calls: number;
}

export class OpenTargets {
  readonly #open: (name: string) => Promise<Writer>;
  readonly #max: number;
  /** In the order of their last use. */
  readonly #targets = new Map<string, Target>();
  /** Resolves when the writers that were let go are closed. */
  #closing: Promise<unknown> = Promise.resolve();
  #unfinished: unknown;
  #isClosed = false;

  constructor(open: (name: string) => Promise<Writer>, max: number) {
    this.#open = open;
    this.#max = max;
  }

  /** In another order, a batch with many targets would close each writer just before its turn. */
  openFirst(names: Iterable<string>): readonly string[] {
    const rank = (name: string): number => this.#targets.has(name) ? 0 : 1;
    return [...names].sort((a, b) => rank(a) - rank(b));
  }

  async open(name: string): Promise<void> {
    const { writer } = this.#target(name);
    await writer.catch((error) => {
      this.#letGo(name);
      throw error;
    });
  }

  /** Rejects with Unavailable if the writer is not open after `waitMs` without a note of `pulse`. Its opening goes on. */
  async use<T>(
    name: string,
    waitMs: number,
    work: (writer: Writer) => T,
    pulse?: Pulse,
  ): Promise<Awaited<T>> {
    const target = this.#target(name);
    target.calls++;
    let isBroken = true;
    try {
      const writer =
        await (pulse
          ? pulse.inTime(waitMs, target.writer)
          : inTime(waitMs, target.writer));
      isBroken = false;
      if (writer) {
        return await work(writer);
      }
      throw new ConveyorError(
        Code.Unavailable,
        `${quote(name)} is not open yet`,
      );
    } catch (error) {
      // The target may be gone. Only a new writer checks that.
      isBroken ||= hasCode(error, Code.FailedPrecondition);
      throw error;
    } finally {
      if (--target.calls === 0 && isBroken) this.#letGo(name);
    }
  }

  /** Also rejects if a writer that was closed could not finish. */
  async finish(waitMs: number): Promise<void> {
    await this.#closing;
    for (const { writer } of this.#targets.values()) {
      await writer.then((open) => open.finish?.(waitMs), () => {});
    }
    if (this.#unfinished) throw this.#unfinished;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const name of [...this.#targets.keys()]) this.#letGo(name);
    await this.#closing;
  }

  #target(name: string): Target {
    if (this.#isClosed) {
      throw new ConveyorError(Code.Unavailable, "The connector was stopped");
    }
    const target = this.#targets.get(name) ?? this.#added(name);
    this.#targets.delete(name);
    this.#targets.set(name, target);
    return target;
  }

  #added(name: string): Target {
    for (const [other, { calls }] of this.#targets) {
      if (this.#targets.size < this.#max) break;
      if (calls === 0) this.#letGo(other, true);
    }
    return { writer: this.#closing.then(() => this.#open(name)), calls: 0 };
  }

  #letGo(name: string, finishes = false): void {
    const closed = this.#targets.get(name)?.writer.then(async (writer) => {
      try {
        if (finishes) await writer.finish?.(0);
      } catch (error) {
        this.#unfinished ??= error;
      }
      await writer.close?.();
    }).catch(() => {});
    this.#targets.delete(name);
    this.#closing = this.#closing.then(() => closed);
  }
}
