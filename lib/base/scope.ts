/**
 * Gives one piece of work its own log and wording, while the rest of the process keeps its own. The scope follows
 * the promises, timers and ports that the work creates.
 */
import type { AsyncLocalStorage } from "node:async_hooks";
import type { LogLine } from "./log.ts";
import type { OptionStyle } from "./option_words.ts";

export interface Scope {
  /** They get the log lines of the work, in place of the log of the process. */
  readonly listeners: Set<(line: LogLine) => void>;
  readonly optionStyle: OptionStyle;
}

/** A program without scopes never loads it. */
let storage: AsyncLocalStorage<Scope | undefined> | undefined;
/** A timer or a shared connection can outlive the work that has created it. */
const open = /* @__PURE__ */ new Set<Scope | undefined>();

export function currentScope(): Scope | undefined {
  const scope = storage?.getStore();
  return scope && open.has(scope) ? scope : undefined;
}

export async function inScope<Result>(
  optionStyle: OptionStyle,
  work: () => Promise<Result>,
): Promise<Result> {
  const { AsyncLocalStorage } = await import("node:async_hooks");
  const scope: Scope = { listeners: new Set(), optionStyle };
  open.add(scope);
  try {
    return await (storage ??= new AsyncLocalStorage()).run(scope, work);
  } finally {
    open.delete(scope);
  }
}

/** For work that waits in a queue of the whole process. */
export function inThisScope(work: () => void): () => void {
  const scope = currentScope();
  return scope ? () => storage!.run(scope, work) : work;
}

/** For the timer of such a queue, and for callbacks of the calling program. */
export function outsideScope(work: () => void): void {
  if (storage) storage.run(undefined, work);
  else work();
}
