// Pure: no I/O, no clock, no randomness.
/**
 * Decides whether a source that used to accept requests now only refuses them. Each router counts its own
 * streak of refusals. The result is a note that all routers share, so it outlasts a restart and an edit.
 *
 *   router 1 accepts the first request             the note is {}
 *   a scanner tries 500 paths within a minute      no change: none is familiar, and they do not go on
 *   router 2 refuses 10 wrong signatures           the note is { refuses: { reason: "signature", atMs } }
 *   router 3 accepts a request                     the note is {}
 */
import type {
  RefusalReason,
  RequestReport,
} from "../../connector/listener_contract.ts";
import {
  refusalsAtOnceMin,
  refusalsKeptMs,
  refusalsPauseMs,
  refusalsRenewMs,
  refusalsSpanMs,
  refusalsSpreadMin,
} from "../limits.ts";

/** A stored form. A source that has never accepted a request has no note. */
export interface RequestNote {
  readonly refuses?: { readonly reason: RefusalReason; readonly atMs: number };
}

/** The refusals since the last accepted request. */
export interface Streak {
  readonly familiar?: Run;
  readonly unknown?: Run;
}

interface Run {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** Returns the new streak, and the note if it changes. */
export function afterReport(
  streak: Streak,
  note: RequestNote | undefined,
  { hasAccepted, missed }: RequestReport,
  nowMs: number,
): { readonly streak: Streak; readonly note?: RequestNote } {
  if (hasAccepted) {
    return note && !note.refuses ? { streak: {} } : { streak: {}, note: {} };
  }
  if (!note || !missed) return { streak };
  if (note.refuses && nowMs - note.refuses.atMs < refusalsRenewMs) {
    return { streak: {} };
  }
  const isFamiliar = missed.familiar > 0;
  const run = isFamiliar
    ? extended(streak.familiar, missed.familiar, refusalsKeptMs, nowMs)
    : extended(streak.unknown, 1, refusalsPauseMs, nowMs);
  const lasts = run.count >= refusalsSpreadMin &&
    nowMs - run.firstMs >= refusalsSpanMs;
  return lasts || isFamiliar && run.count >= refusalsAtOnceMin
    ? { streak: {}, note: { refuses: { reason: missed.reason, atMs: nowMs } } }
    : { streak: { ...streak, [isFamiliar ? "familiar" : "unknown"]: run } };
}

/** Undefined unless the source only refuses. */
export function refusalIn(
  { refuses }: RequestNote,
  nowMs: number,
): RefusalReason | undefined {
  const isRecent = refuses && nowMs - refuses.atMs < refusalsKeptMs;
  return isRecent ? refuses.reason : undefined;
}

/** A run begins again after a pause of `pauseMs`. */
function extended(
  run: Run | undefined,
  count: number,
  pauseMs: number,
  nowMs: number,
): Run {
  return run && nowMs - run.lastMs < pauseMs
    ? { ...run, count: run.count + count, lastMs: nowMs }
    : { count, firstMs: nowMs, lastMs: nowMs };
}
