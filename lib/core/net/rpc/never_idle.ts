/**
 * Keeps a stream busy whose work ends with its call. A proxy resets a silent stream, as nginx does after a
 * minute. Opening it again would not help, as the work would stop at the same long step each time.
 */
import { inTime } from "../../../base/pause.ts";

/** Longest silence of a stream that must not be reset, because its work would end. */
const streamSilenceMs = 5_000;

/** Yields `responses`, and an empty message after each `silenceMs` without one. */
export async function* neverIdle<O>(
  responses: AsyncIterable<O>,
  silenceMs = streamSilenceMs,
): AsyncGenerator<O | Record<never, never>, void, void> {
  const iterator = responses[Symbol.asyncIterator]();
  try {
    for (let next = iterator.next();;) {
      const got = await inTime(silenceMs, next);
      if (got?.done) return;
      yield got?.value ?? {};
      if (got) next = iterator.next();
    }
  } finally {
    await iterator.return?.();
  }
}
