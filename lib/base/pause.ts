/** Waits that end early: a pause until a signal aborts, and a wait for work until its time is up. */
import { systemScheduler, type Timers } from "./scheduler.ts";

/** Resolves after `ms`, or as soon as `signal` aborts. */
export function pause(
  ms: number,
  signal?: AbortSignal,
  scheduler: Timers = systemScheduler,
): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const cancel = scheduler.after(ms, end);
    signal?.addEventListener("abort", end);
  });
}

/**
 * Resolves with the result of `work`, or with undefined if that takes longer than `ms`. The work
 * continues.
 */
export function inTime<T>(
  ms: number,
  work: Promise<T>,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const waiters = waitersFor(work);
    const cancel = systemScheduler.after(ms, () => {
      waiters.delete(end);
      resolve(undefined);
    });
    const end = (): void => {
      cancel();
      work.then(resolve, reject);
    };
    waiters.add(end);
  });
}

const waitersByWork = /* @__PURE__ */ new WeakMap<object, Set<() => void>>();

/**
 * The functions to call when `work` settles. A promise never forgets a `then`, and a loop may wait for the
 * same work for hours. So all waits share one `then`.
 */
function waitersFor(work: Promise<unknown>): Set<() => void> {
  const known = waitersByWork.get(work);
  if (known) return known;
  const waiters = new Set<() => void>();
  const endAll = (): void => {
    waitersByWork.delete(work);
    for (const end of waiters) end();
  };
  waitersByWork.set(work, waiters);
  work.then(endAll, endAll);
  return waiters;
}

/** Resolves after the events that are waiting now. Long work calls it between its slices. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => systemScheduler.soon(resolve));
}

/** Gives `work` a signal that aborts after `ms`. `AbortSignal.timeout` would wake the thread long after the work. */
export async function withTimeout<T>(
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  const cancel = systemScheduler.after(
    ms,
    () => late.abort(new DOMException("Signal timed out.", "TimeoutError")),
  );
  try {
    return await work(late.signal);
  } finally {
    cancel();
  }
}
