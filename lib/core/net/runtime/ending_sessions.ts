/** Tracks the client sessions of HTTP/2, so that a channel can wait for the end of those that are closing. */
import { inTime } from "../../../base/pause.ts";
import type { Session } from "../http2/session.ts";

/** Client sessions with an open socket. Each promise resolves when its socket has closed. */
const open = new Map<Session, Promise<void>>();

/**
 * Resolves when the closing client sessions of the process have ended. grpc-js keeps the timers of a
 * session until then, and reports nothing. After `ms`, a session without calls drops its unwritten
 * frames. A session that still serves the calls of another channel stays.
 */
export async function clientSessionsEnded(ms: number): Promise<void> {
  // grpc-js passes a close to its session one turn later.
  await new Promise<void>((resolve) => setImmediate(resolve));
  const closing = [...open.keys()].filter((session) => session.closed);
  if (closing.length === 0) return;
  await inTime(ms, endOf(closing));
  const idle = closing.filter((session) =>
    session.destroyed || session.streams.size === 0
  );
  for (const { socket } of idle) socket.destroy();
  await endOf(idle);
}

/** Makes `clientSessionsEnded` wait for this session too. */
export function trackEnd(session: Session): void {
  const { socket } = session;
  if (socket.destroyed) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  open.set(session, promise);
  // grpc-js removes all listeners of the session itself after the handshake.
  socket.once("close", () => {
    open.delete(session);
    resolve();
  });
}

function endOf(sessions: readonly Session[]): Promise<unknown> {
  return Promise.all(sessions.map((session) => open.get(session)));
}
