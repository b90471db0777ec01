/**
 * The network between nodes and clients. Every path has its own delay, and can be cut in one direction or
 * both. The network loses, repeats, delays and reorders messages. It never damages them: the tests of the
 * frames do.
 */
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import type { Chance } from "./chance.ts";
import type { Process } from "./process.ts";
import type { World } from "./world.ts";

/** How long a caller waits for an answer. */
const callTimeoutMs = 1_500;
/** The copy of a message can come so late that it meets the next request of its kind. */
const copyLateMsMax = 300;

export class Network {
  readonly #world: World;
  readonly #chance: Chance;
  readonly #cut = new Set<string>();
  /** The share of messages that are lost. */
  loss = 0;
  /** The share of messages that arrive twice. */
  duplication = 0;
  /** Factor on the usual delay. */
  slowness = 1;
  /** How many messages were lost, at random or by a cut. */
  lost = 0;

  constructor(world: World) {
    this.#world = world;
    this.#chance = world.chance("network");
  }

  cut(from: number, to: number): void {
    this.#cut.add(`${from}>${to}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  isCut(from: number, to: number): boolean {
    return this.#cut.has(`${from}>${to}`);
  }

  /** Calls `arrive` at `to` once, twice or not at all. Returns false if the message was never sent. */
  send(from: number, to: number, arrive: () => void): boolean {
    if (this.isCut(from, to) || this.#chance.happens(this.loss)) {
      this.lost++;
      return false;
    }
    this.#world.after(this.delayMs(), to, arrive);
    if (this.duplication > 0 && this.#chance.happens(this.duplication)) {
      const lateMs = this.#chance.between(0, copyLateMsMax);
      this.#world.after(this.delayMs() + lateMs, to, arrive);
    }
    return true;
  }

  /**
   * Calls `work` at `to` and returns its result to `from`. Fails with UNAVAILABLE if the call or its answer
   * was lost, or if `to` is gone. The work may then be done or not. `reach` returns the process that runs
   * at `to` when the call arrives. That process gets the call, even if another one replaces it meanwhile.
   */
  call<T, Target extends { readonly process: Process }>(
    from: Process,
    to: number,
    reach: () => Target | undefined,
    work: (target: Target, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const unavailable = (): void => reject(lostCall(to));
    // If the call ends, the work at the other side is cancelled too.
    const controller = new AbortController();
    const timer = from.after(callTimeoutMs, () => {
      unavailable();
      controller.abort(lostCall(to));
    });
    const answer = (settle: () => void): void => {
      this.#once(to, from.node, () =>
        from.enter(() => {
          timer.cancelled = true;
          settle();
        }));
    };
    this.#once(from.node, to, () => {
      const target = reach();
      if (target === undefined) return answer(unavailable);
      target.process.enter(() => {
        work(target, controller.signal).then(
          (value) => answer(() => resolve(value)),
          (error) => answer(() => reject(error)),
        );
      });
    });
    return promise;
  }

  /** Like `send`, but never twice, because calls use connections. */
  #once(from: number, to: number, arrive: () => void): void {
    if (this.isCut(from, to) || this.#chance.happens(this.loss)) this.lost++;
    else this.#world.after(this.delayMs(), to, arrive);
  }

  protected delayMs(): number {
    return this.#chance.heavyTail(1, 300) * this.slowness;
  }
}

function lostCall(to: number): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot reach node ${to}: no answer came`,
  );
}
