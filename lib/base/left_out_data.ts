/**
 * How a connector says that it leaves out data unasked. The note travels as a line of the stage's log, and the
 * router lists it as the problem `data_left_out`. A connector warns once, but notes each occurrence, because
 * some kinds end when records pass without a note.
 */
import { systemClock } from "./clock.ts";
import type { Log, LogFields } from "./log.ts";
import type { LeftOutData } from "./problem.ts";

/** Within this time, a repeated note is not sent. */
const periodMs = 10_000;
const periods = new WeakMap<Log, { endMs: number; sent: Set<string> }>();

/** Cheap enough for each record. The cluster stores `fields` for the problem, so they must have no value of a record. */
export function noteLeftOutData(
  log: Log,
  kind: LeftOutData["kind"],
  fields: LogFields,
  part = "",
): void {
  const nowMs = systemClock.monotonicMs();
  let period = periods.get(log);
  if (!period || nowMs >= period.endMs) {
    period = { endMs: nowMs + periodMs, sent: new Set() };
    periods.set(log, period);
  }
  if (period.sent.has(kind + part)) return;
  period.sent.add(kind + part);
  log.debug("Data is left out", fields, { leftOutData: { kind, part } });
}

/** For a connector that sees the repair. */
export function endLeftOutData(
  log: Log,
  kind: LeftOutData["kind"],
  part = "",
): void {
  periods.get(log)?.sent.delete(kind + part);
  log.debug(
    "Data is no longer left out",
    {},
    { leftOutData: { kind, part, isOver: true } },
  );
}
