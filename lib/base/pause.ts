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
    const cancel = systemScheduler.after(ms, () => resolve(undefined));
    work.finally(cancel).then(resolve, reject);
  });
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
