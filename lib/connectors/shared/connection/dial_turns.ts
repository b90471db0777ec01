/**
 * Bounds the short calls that need a connection to one server at the same time. It is for calls that can
 * also take hours, so that a pool would starve the others: a turn ends with its call, or after `dialTurnMs`.
 */
import { type Scheduler, systemScheduler } from "../../../base/scheduler.ts";

/** Time for which a query's pass or an HTTP request counts against the bound of its server. Then the next one starts beside it. */
export const dialTurnMs = 2_000;

interface Server {
  turns: number;
  /** In the order of arrival. */
  readonly waiting: Set<() => void>;
}

const servers = new Map<string, Server>();

/** Waits while the server `name` has `max` turns. If `signal` aborts, the wait ends without a turn. */
export async function takeTurn(
  name: string,
  max: number,
  signal?: AbortSignal,
  scheduler: Scheduler = systemScheduler,
): Promise<Disposable> {
  const server = servers.get(name) ?? { turns: 0, waiting: new Set() };
  servers.set(name, server);
  if (server.turns < max) server.turns++;
  else if (!await handedOver(server, signal)) {
    return { [Symbol.dispose]: () => {} };
  }
  let hasEnded = false;
  const end = (): void => {
    if (hasEnded) return;
    hasEnded = true;
    cancel();
    const [next] = server.waiting;
    if (next) next();
    else if (--server.turns === 0) servers.delete(name);
  };
  const cancel = scheduler.after(dialTurnMs, end);
  return { [Symbol.dispose]: end };
}

function handedOver(
  { waiting }: Server,
  signal?: AbortSignal,
): Promise<boolean> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve(false);
    const wake = (abort?: Event): void => {
      waiting.delete(wake);
      signal?.removeEventListener("abort", wake);
      resolve(!abort);
    };
    waiting.add(wake);
    signal?.addEventListener("abort", wake);
  });
}
