/**
 * Prevents a crash when an HTTP/2 peer closes its session.
 *
 * Deno 2.9.4 to 2.9.6 abort (an nghttp2 assertion, or a segmentation fault) if a peer closes its
 * session cleanly. The runtime answers GOAWAY by closing the session inside a callback of nghttp2.
 * Without open streams, that frees the native session while nghttp2 still uses it (denoland/deno
 * issue 36788). Hostile peers can also cause an uncaught "The stream has been destroyed". So this
 * guard closes and destroys every session one turn later, when nghttp2 has returned. Callers see no
 * difference: `closed` and `destroyed` are true at once, and the arguments of the first call are
 * used.
 *
 * Can be removed when a Deno release passes `deno task soak` without it. The test of this file
 * fails on such a release.
 */
import { inTime } from "../../base/pause.ts";
import { denoVersion } from "../../base/platform.ts";
import type { Http2Session } from "node:http2";
import { hookHttp2 } from "./http2_hooks.ts";

/** Guards all sessions that are created from now on. Idempotent. */
export function installHttp2SessionGuard(): void {
  hookHttp2("session guard", {
    session: (session, side) => {
      // Node.js aborts if a request arrives on a session that only says it is destroyed.
      if (denoVersion !== undefined) deferEnd(session);
      if (side === "client") trackEnd(session);
    },
  });
}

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

function deferEnd(session: Http2Session): void {
  deferMethod(session, "close", "closed");
  deferMethod(session, "destroy", "destroyed");
}

/** Makes `session[method]` run one turn later, and `session[flag]` true at once. */
function deferMethod(
  session: Http2Session,
  method: "close" | "destroy",
  flag: "closed" | "destroyed",
): void {
  const run = session[method] as (...args: unknown[]) => void;
  const prototype = Object.getPrototypeOf(session);
  let pending = false;
  Object.defineProperty(session, flag, {
    configurable: true,
    get: () => pending || Reflect.get(prototype, flag, session),
  });
  session[method] = (...args: unknown[]): void => {
    if (session[flag]) return;
    pending = true;
    // The listener is added at once. If the session ended meanwhile, a later one would never run.
    if (method === "close" && typeof args[0] === "function") {
      session.once("close", args.shift() as () => void);
    }
    setImmediate(() => {
      // The flag must be false here, because the method does nothing if it is true.
      pending = false;
      run.apply(session, args);
    });
  };
}
