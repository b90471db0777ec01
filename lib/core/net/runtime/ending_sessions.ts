/** Tracks the client sessions of HTTP/2 that are closing, so that a channel can wait for their end. */
import { inTime } from "../../../base/pause.ts";

/** The methods of a client session that end it. */
interface EndingSession {
  readonly destroyed: boolean;
  close(...args: never[]): void;
  destroy(...args: never[]): void;
  once(event: "close", listener: () => void): unknown;
}

/** Client sessions that are closing. */
const ending = new Map<EndingSession, Promise<void>>();

/**
 * Resolves when all closing client sessions of the process have ended, or after `ms`. grpc-js keeps
 * the timers of a session until then, and reports nothing.
 */
export async function clientSessionsEnded(ms: number): Promise<void> {
  // grpc-js passes a close to its session one turn later.
  await new Promise<void>((resolve) => setImmediate(resolve));
  if (ending.size === 0) return;
  await inTime(ms, Promise.all(ending.values()));
}

/** Makes `clientSessionsEnded` wait for this session too. */
export function trackEnd(session: EndingSession): void {
  for (const method of ["close", "destroy"] as const) {
    const run = session[method] as (...args: unknown[]) => void;
    session[method] = (...args: unknown[]): void => {
      if (!ending.has(session) && !session.destroyed) {
        const { promise, resolve } = Promise.withResolvers<void>();
        ending.set(session, promise);
        session.once("close", () => {
          ending.delete(session);
          resolve();
        });
      }
      run.apply(session, args);
    };
  }
}
