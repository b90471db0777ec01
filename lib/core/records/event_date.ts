/** A `Date` as the event time of a record that a program sends or returns. */
import { timestampOf } from "../../base/wire_time.ts";

/** Any `Date`. The two absent fields let a program read `eventTime.seconds` without a check of the type. */
export interface EventDate extends Date {
  /** Never set. */
  readonly seconds?: undefined;
  /** Never set. */
  readonly nanos?: undefined;
}

/** Turns a `Date` into a Timestamp, and leaves other values to later checks. Throws a TypeError for an invalid `Date`. */
export function wireEventTime<Other>(
  time: Date | Other,
): ReturnType<typeof timestampOf> | Other {
  if (!(time instanceof Date)) return time;
  const ms = time.getTime();
  if (Number.isNaN(ms)) {
    throw new TypeError('"eventTime" must be a valid Date, found Invalid Date');
  }
  return timestampOf(ms);
}
