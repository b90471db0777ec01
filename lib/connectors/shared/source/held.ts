/** Tells a source that its pipeline holds it back, so that it can free what it holds at its server. */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import type { ReadStart } from "../contract/contract.ts";

/** Pause between two looks of a source that its pipeline holds back. If its query blocks another session, it ends the query. */
export const heldLookMs = 2_000;
/** Time for which a pipeline takes and settles nothing. Then its source leaves a slot, a binlog, or a query with `cursor`. */
const blockedMs = 15_000;

export interface Hold {
  /** The time for which the pipeline has taken no event, and has settled no record. */
  readonly stillMs: number;
  /** False for a pipeline that is only slow. */
  readonly isBlocked: boolean;
}

export const leftBlocked =
  "the source has left, because its pipeline was blocked";

/** Passes the events on, and calls `look` again and again while one of them waits. `look` must not reject. */
export async function* whileHeld<Event, Result>(
  events: AsyncGenerator<Event, Result>,
  { signal, settledAtMs }: Pick<ReadStart, "signal" | "settledAtMs">,
  look: (hold: Hold) => void | Promise<void>,
): AsyncGenerator<Event, Result> {
  const ending = new AbortController();
  const ended = AbortSignal.any([signal, ending.signal]);
  let heldAtMs = Infinity;
  void (async () => {
    for (;;) {
      await pause(heldLookMs, ended);
      if (ended.aborted) return;
      const nowMs = systemClock.monotonicMs();
      if (nowMs - heldAtMs < heldLookMs / 2) continue;
      const stillMs = nowMs - Math.max(heldAtMs, settledAtMs?.() ?? 0);
      await look({ stillMs, isBlocked: stillMs >= blockedMs });
    }
  })();
  try {
    for (;;) {
      const next = await events.next();
      if (next.done) return next.value;
      heldAtMs = systemClock.monotonicMs();
      yield next.value;
      heldAtMs = Infinity;
    }
  } finally {
    ending.abort();
    await events.return(undefined as Result);
  }
}
