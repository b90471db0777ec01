/**
 * The functions that a run has checked, and not yet called. Each keeps the process of its check, which
 * has seen no record, because a second start would take 0.15 s.
 */
import type { FunctionSettings } from "../core/topology/types.ts";
import type { HostedFunction } from "./hosted_function.ts";

export class CheckedFunctions {
  readonly #kept: Map<string, HostedFunction> = new Map();
  #isClosed = false;

  /** `name` is `pipeline/stage`. Closes a function that is not needed. */
  async keep(
    name: string,
    settings: FunctionSettings,
    checked: HostedFunction,
  ): Promise<void> {
    const key = keyOf(name, settings);
    if (this.#isClosed || this.#kept.has(key)) await checked.close();
    else this.#kept.set(key, checked);
  }

  /** The caller closes the function. */
  take(name: string, settings: FunctionSettings): HostedFunction | undefined {
    const key = keyOf(name, settings), checked = this.#kept.get(key);
    this.#kept.delete(key);
    return checked;
  }

  /** Closes the functions that were not taken. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#kept.values().map((each) => each.close()));
  }
}

/** A data directory can hold an older version of the stage, with other code. */
function keyOf(name: string, settings: FunctionSettings): string {
  const { code, timeoutMs, memoryMib, secrets, network } = settings;
  return JSON.stringify([name, code, timeoutMs, memoryMib, secrets, network]);
}
