// Pure: no I/O, no clock, no randomness.
/**
 * Decides whether a source that used to accept requests now only refuses them. Each router counts its own
 * streak of refusals. The result is a note that all routers share, so it outlasts a restart and an edit.
 *
 *   router 1 accepts the first request             the note is {}
 *   a scanner tries 500 paths within a minute      no change: none is familiar, and they do not go on
 *   router 2 refuses 10 wrong signatures           the note is { refuses: { reason: "signature", atMs } }
 *   router 3 accepts a request                     the note is {}
 *
 * A post looks like a real sender's if it has the header of the signature, or the right token. Or it has the right
 * path, any bearer token if one is needed, and comes from a program whose requests the source has accepted. The first
 * word of `User-Agent` names the program. An `otlp` source takes any program for a sender.
 */
import type {
  RefusalReason,
  RequestReport,
} from "../../../connectors/shared/contract/listener_contract.ts";

/** Refused requests in a row that look like a sender's. Then the source counts as refusing. */
const refusalsAtOnceMin = 10;
/** Fewer of them suffice if they are spread over `refusalsSpanMs`. */
const refusalsSpreadMin = 3;
const refusalsSpanMs = 300_000;
/** Other refused posts count if they go on for `refusalsSpanMs` without a pause of this length. */
const refusalsPauseMs = 60_000;
/** Time after which refusals are forgotten, and after which the note about lasting ones is renewed. */
const refusalsKeptMs = 24 * 3_600_000;
const refusalsRenewMs = 3_600_000;
/** Programs that a source remembers as its senders. With so many, any program can be a sender. */
const senderProgramsMax = 8;
/** Age from which a pipeline counts as in use, because a stored pipeline can lack the note of its accepted requests. */
const presumedInUseMs = 24 * 3_600_000;

/** A stored form. A source that has never accepted a request has no note. */
export interface RequestNote {
  /** The programs whose requests it has accepted, as in `RequestReport`. */
  readonly programs?: readonly string[];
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

/** This value replaces a missing note. Only a sender that surely knows the source can then open a problem. */
export function presumedNote(
  { missed }: RequestReport,
  pipelineAgeMs: number,
): RequestNote | undefined {
  const isSure = missed && missed.familiar > 0 && missed.program === undefined;
  return isSure && pipelineAgeMs >= presumedInUseMs ? {} : undefined;
}

/** Returns the new streak, and the note if it changes. */
export function afterReport(
  streak: Streak,
  note: RequestNote | undefined,
  { hasAccepted, program, missed }: RequestReport,
  nowMs: number,
): { readonly streak: Streak; readonly note?: RequestNote } {
  if (hasAccepted) {
    const { refuses, ...kept } = note ?? {};
    if (isNew(program, kept)) {
      const programs = [...kept.programs ?? [], program];
      return { streak: {}, note: { programs } };
    }
    return note && !refuses ? { streak: {} } : { streak: {}, note: kept };
  }
  if (!note || !missed) return { streak };
  if (note.refuses && nowMs - note.refuses.atMs < refusalsRenewMs) {
    return { streak: {} };
  }
  const isFamiliar = missed.familiar > 0 && !isNew(missed.program, note);
  const run = isFamiliar
    ? extended(streak.familiar, missed.familiar, refusalsKeptMs, nowMs)
    : extended(streak.unknown, 1, refusalsPauseMs, nowMs);
  const lasts = run.count >= refusalsSpreadMin &&
    nowMs - run.firstMs >= refusalsSpanMs;
  const refuses = { reason: missed.reason, atMs: nowMs };
  return lasts || isFamiliar && run.count >= refusalsAtOnceMin
    ? { streak: {}, note: { ...note, refuses } }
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

function isNew(
  program: string | undefined,
  { programs = [] }: RequestNote,
): program is string {
  return program !== undefined && programs.length < senderProgramsMax &&
    !programs.includes(program);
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
