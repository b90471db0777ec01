/**
 * Ends connections whose peer never answers. grpc-js 1.14.7 waits for the first bytes of a server
 * without a limit, even after its channel is closed. Without this, every attempt to reach a hanging
 * process or a wrong port would keep its connection for ever.
 *
 * Can be removed when grpc-js ends the attempts of closed channels. The test of this file then
 * passes without it.
 */
import http2 from "node:http2";
import tls from "node:tls";
import { handshakeTimeoutMs } from "../limits.ts";

/** The timeout of a patched module, for every copy of this package in the process. */
const installed = Symbol.for("@conveyor/grpc handshake deadlines");

/** The patched part of a module, for all its overloads. */
interface Dialling {
  [installed]?: number;
  connect(...args: unknown[]): Opening;
}

/** A connection that is not open yet. */
interface Opening {
  once(event: string, listener: () => void): unknown;
  destroy(error: Error): void;
}

/** Limits all client handshakes from now on. Idempotent. */
export function installHandshakeDeadlines(
  ms: number = handshakeTimeoutMs,
): void {
  bound(http2 as unknown as Dialling, "remoteSettings", ms);
  bound(tls as unknown as Dialling, "secureConnect", ms);
}

/** Time that a client waits for the first HTTP/2 frame. */
export function handshakeDeadlineMs(): number {
  return (http2 as unknown as Dialling)[installed] ?? handshakeTimeoutMs;
}

/** `answerEvent` is the event of an answer from the peer. */
function bound(target: Dialling, answerEvent: string, ms: number): void {
  if (target[installed]) return;
  target[installed] = ms;
  const connect = target.connect;
  target.connect = (...args) => {
    const opening = connect.apply(target, args);
    const timer = setTimeout(
      () =>
        opening.destroy(
          new Error(`no answer to the handshake within ${ms} ms`),
        ),
      ms,
    );
    // The timer does not keep the process running.
    timer.unref();
    for (const event of [answerEvent, "close"]) {
      opening.once(event, () => clearTimeout(timer));
    }
    return opening;
  };
}
