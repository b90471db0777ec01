/**
 * Joins changes of one kind into few commands. Changes that arrive while a command is in flight go
 * into the next one. So the number of log entries depends on the duration of commands, not on the
 * number of changes. Each caller gets the result of its own change.
 */
import { asConveyorError, Code } from "../../../base/errors.ts";
import { overloaded } from "./refusal.ts";
import { abortable } from "../../../base/abortable.ts";

/** Waiting changes of one kind on a node. More are ResourceExhausted. */
const batchedChangesWaitingMax = 100_000;
/** Changes in one command. More follow in the next one. */
const batchedChangesMax = 10_000;

/** Applies changes together. Returns a result for each, in order. */
export type ApplyChanges<Change, Result> = (
  changes: readonly Change[],
) => Promise<readonly Result[]>;

interface Waiting<Change, Result> {
  readonly change: Change;
  readonly resolve: (result: Result) => void;
  readonly reject: (reason: Error) => void;
}

/** Batches the changes of one node's callers. */
export class CommandBatcher<Change, Result> {
  readonly #apply: ApplyChanges<Change, Result>;
  #waiting: Waiting<Change, Result>[] = [];
  #running = false;

  constructor(apply: ApplyChanges<Change, Result>) {
    this.#apply = apply;
  }

  /** Applies a change together with others. Stops waiting when `signal` aborts. */
  async add(change: Change, signal: AbortSignal): Promise<Result> {
    if (this.#waiting.length >= batchedChangesWaitingMax) {
      throw overloaded(
        `Cannot accept the change: ${batchedChangesWaitingMax} are already waiting on this node`,
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    this.#waiting.push({ change, resolve, reject });
    if (!this.#running) void this.#runAll();
    return await abortable(promise, signal);
  }

  async #runAll(): Promise<void> {
    this.#running = true;
    while (this.#waiting.length > 0) {
      await this.#run(this.#waiting.splice(0, batchedChangesMax));
    }
    this.#running = false;
  }

  /**
   * Sends one batch. If it is refused, each half is tried alone, so that an invalid change does not
   * fail the others.
   */
  async #run(waiting: readonly Waiting<Change, Result>[]): Promise<void> {
    try {
      const results = await this.#apply(waiting.map((each) => each.change));
      waiting.forEach(({ resolve }, at) => resolve(results[at]!));
    } catch (thrown) {
      const error = asConveyorError(thrown);
      const refused = error.code === Code.InvalidArgument ||
        error.code === Code.ResourceExhausted;
      if (!refused || waiting.length === 1) {
        for (const { reject } of waiting) reject(error);
        return;
      }
      const half = waiting.length >> 1;
      await this.#run(waiting.slice(0, half));
      await this.#run(waiting.slice(half));
    }
  }
}
