/** Finds the HTTP/2 under a served call, which grpc-js 1.14.7 keeps beside its public interface. */
import type { Http2Session } from "node:http2";
import { inTime } from "../../../base/pause.ts";

/**
 * A stream of this package's HTTP/2. The stream counts as open until its handler has ended.
 * Otherwise a client could start any number of handlers by cancelling its calls.
 */
export interface HandledStream {
  handlerStarted(): void;
  handlerEnded(): void;
}

interface ServedCall {
  readonly call?: {
    readonly stream?: HandledStream & {
      readonly session?: Http2Session | undefined;
    };
  };
}

export function streamOf(call: object): HandledStream | undefined {
  return (call as ServedCall).call?.stream;
}

/** Returns a function that tells whether the connection of `call` is open. It does not keep the call. */
export function connectionOf(call: object): (() => boolean) | undefined {
  const session = (call as ServedCall).call?.stream?.session;
  return session && (() => !session.destroyed);
}

/**
 * Resolves with true if the peer answers a ping within `timeoutMs`, or if it cannot be pinged. The
 * HTTP/2 layer of the peer answers pings, even if nobody reads the messages of the call.
 */
export async function answersPing(
  call: object,
  timeoutMs: number,
): Promise<boolean> {
  const session = (call as ServedCall).call?.stream?.session;
  if (session === undefined) return true;
  if (session.destroyed) return false;
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const isSent = session.ping((error) => resolve(error === null));
  if (!isSent) resolve(false);
  return await inTime(timeoutMs, promise) ?? false;
}
