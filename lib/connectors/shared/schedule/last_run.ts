// Pure: no I/O, no clock, no randomness.
/**
 * What the cluster keeps of a source's last run, and when the next one is due. A run is stored as soon as it has
 * read all, with its last cursor. It counts only once that cursor is stored too, when its records are settled:
 *
 *   cursor 7, run { Monday, cursor 7 }     the source waits for Tuesday
 *   Tuesday's run reads up to 9            after a crash it runs, because Tuesday has come
 *   cursor 8, run { Tuesday, cursor 9 }    after a crash it runs, because the cursors differ
 *   cursor 9, run { Tuesday, cursor 9 }    the source waits for Wednesday
 */
import type { Schedule } from "./schedule.ts";

/** Runs that are at most this far apart are frequent. The cluster does not store each of them. */
const frequentRunMs = 10_000;
/** Time after which a frequent run is stored again. */
const frequentRunSaveMs = 60_000;
/** The same if the cursor has not moved, so that idle sources cost the cluster almost nothing. */
const idleRunSaveMs = 900_000;

/** In the memory of the stage: a `LastRun`, as JSON. Later versions must read this form. */
export const lastRunName = "last-run";
/** In the memory of the stage: a number that rises with each `conveyor trigger`. */
export const triggerName = "trigger";

export interface LastRun {
  readonly startedMs: number;
  /** The duration of a long run. */
  readonly tookMs?: number;
  readonly nextMs: number;
  /** The id of the schedule that gave `nextMs`. */
  readonly schedule: string;
  /** The time between two runs. It is set if runs are so frequent that the source does not store each. */
  readonly gapMs?: number | undefined;
  /** A digest of the cursor at the end of the run. */
  readonly cursor: string;
  /** The latest trigger before the start of the run, or 0. */
  readonly trigger: number;
  /** As in `RunEnd`. */
  readonly subject?: string | undefined;
}

export interface RunEnd {
  /** Names what the run has read. A source with another subject runs at once. */
  readonly subject?: string | undefined;
  /** Set if `every` counts from this time, and not from the start of the run. */
  readonly endedMs?: number | undefined;
}

type Run =
  & RunEnd
  & Pick<LastRun, "startedMs" | "tookMs" | "cursor" | "trigger">;

export function lastRunIn(text: string | undefined): LastRun | undefined {
  return text === undefined ? undefined : JSON.parse(text);
}

/** A run ahead of its time, as after a trigger, leaves the next time as it is. */
export function afterRun(
  schedule: Schedule,
  { endedMs, ...run }: Run,
  before?: LastRun,
): LastRun {
  const { startedMs } = run;
  const fromMs = schedule.kind === "every" ? endedMs ?? startedMs : startedMs;
  const isAhead = before !== undefined && startedMs < before.nextMs;
  const nextMs = isAhead ? before.nextMs : schedule.after(fromMs);
  return { ...run, ...planned(schedule, fromMs, nextMs) };
}

/** Follows an edit of the schedule, and a clock that was set back. Returns `last` if neither has happened. */
export function replanned(
  schedule: Schedule,
  last: LastRun,
  nowMs: number,
): LastRun {
  const isEdited = last.schedule !== schedule.id;
  const nextMs = isEdited
    ? nextAfterEdit(schedule, last, nowMs)
    : nextByClock(schedule, last, nowMs);
  if (!isEdited && nextMs === last.nextMs) return last;
  return { ...last, ...planned(schedule, nowMs, nextMs) };
}

/** True if rows can get `ageMs` old merely by waiting for a run, and that run is not late by as much. */
export function explainsLag(
  last: LastRun | undefined,
  ageMs: number,
  nowMs: number,
): boolean {
  return last !== undefined && last.nextMs - last.startedMs > ageMs / 2 &&
    nowMs < last.nextMs + ageMs;
}

/** The time from which a run is due whose end the cluster would store. */
export function surelyDueMs(last: LastRun, triggerMs: number): number {
  const unsavedMs = last.gapMs === undefined ? 0 : idleRunSaveMs;
  const askedMs = triggerMs > last.trigger ? triggerMs : Infinity;
  const endedMs = last.startedMs + (last.tookMs ?? 0);
  return Math.max(endedMs, Math.min(askedMs, last.nextMs + unsavedMs));
}

export function needsSave(last: LastRun, saved: LastRun | undefined): boolean {
  if (last === saved) return false;
  if (last.tookMs !== undefined) return true;
  const isIdle = last.cursor === saved?.cursor;
  const saveMs = isIdle ? idleRunSaveMs : frequentRunSaveMs;
  return last.gapMs === undefined || saved?.gapMs === undefined ||
    last.schedule !== saved.schedule || last.trigger !== saved.trigger ||
    Math.abs(last.startedMs - saved.startedMs) >= saveMs;
}

/** The past times of a new pattern were not missed. A run that was due stays due. */
function nextAfterEdit(
  { kind, after }: Schedule,
  { startedMs, nextMs }: LastRun,
  nowMs: number,
): number {
  if (nextMs <= nowMs) return nextMs;
  return after(kind === "every" ? Math.min(startedMs, nowMs) : nowMs);
}

/** A small step back must not repeat a time of `cron`, and a large one must not stop the source. */
function nextByClock(
  { kind, after }: Schedule,
  { startedMs, nextMs }: LastRun,
  nowMs: number,
): number {
  const isFarBack = startedMs - nowMs > nextMs - startedMs;
  if (kind === "cron" && !isFarBack) return nextMs;
  return Math.min(nextMs, after(nowMs));
}

function planned(
  { id, after }: Schedule,
  fromMs: number,
  nextMs: number,
): Pick<LastRun, "schedule" | "nextMs" | "gapMs"> {
  const gapMs = Math.max(nextMs - fromMs, after(nextMs) - nextMs);
  const isFrequent = gapMs <= frequentRunMs;
  return { schedule: id, nextMs, gapMs: isFrequent ? gapMs : undefined };
}
