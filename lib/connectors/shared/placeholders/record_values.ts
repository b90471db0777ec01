/** The placeholders that stand for a part of a record or for its time, and how their values are read. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { msOf } from "../../../base/wire_time.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  fieldNamed,
  fieldText,
  plainFieldNames,
} from "../../../core/records/field.ts";

/** Undefined if record `i` lacks the value. Throws InvalidArgument. */
export type RecordValue = (batch: BatchView, i: number) => string | undefined;

/** The place of each unit in a time such as `2026-01-31T13`. */
const units = {
  date: [0, 10],
  hour: [11, 13],
  year: [0, 4],
  month: [5, 7],
  day: [8, 10],
} as const;

type Unit = keyof typeof units;

/** For messages. */
export const recordPlaceholders: readonly string[] = [
  "json.PATH",
  "metadata.NAME",
  ...Object.keys(units),
  "date(json.PATH)",
  ...plainFieldNames.filter((name) => name !== "json" && name !== "metadata"),
];

/** Undefined if no placeholder has this name. */
export function recordValue(name: string): RecordValue | undefined {
  if (isRecordTime(name)) return recordTime(name);
  const [, unit = "", inner = name] = /^(\w+)\((.+)\)$/.exec(name) ?? [];
  const field = fieldNamed(inner);
  if (!field) return undefined;
  if (unit === "") return (batch, i) => fieldText(field(batch, i));
  if (!isRecordTime(unit)) return undefined;
  return (batch, i) => {
    const text = fieldText(field(batch, i));
    return text === undefined
      ? text
      : utcTime(text, inner).slice(...units[unit]);
  };
}

/** True for a unit of the record's event time, or else of its time of ingestion. */
export function isRecordTime(name: string): name is Unit {
  return Object.hasOwn(units, name);
}

/** The value of a placeholder such as `date` at this time. */
export function timeText(unit: Unit, ms: number): string {
  return new Date(ms).toJSON().slice(...units[unit]);
}

/** Also true for a time in the record: `date(json.at)`. */
export function isTimePlaceholder(name: string): boolean {
  return isRecordTime(name.replace(/\(.+\)$/, ""));
}

const hourMs = 3_600_000;

function recordTime(unit: Unit): RecordValue {
  let last = { hour: NaN, text: "" };
  return (batch, i) => {
    const ms = msOf(batch.eventTime(i) ?? batch.ingestionTime(i)) ?? 0;
    const hour = Math.floor(Math.trunc(ms) / hourMs);
    if (hour === last.hour) return last.text;
    const time = new Date(ms).toJSON();
    if (!/^\d/.test(time)) {
      throw new ConveyorError(
        Code.InvalidArgument,
        `The event time must be in the years 0 to 9999, found ${ms} ms`,
      );
    }
    return (last = { hour, text: time.slice(...units[unit]) }).text;
  };
}

/** A time with a zone counts in UTC. `Date` gets only its strict form, because it reads other years below 100 as 20xx. */
function utcTime(text: string, part: string): string {
  const [, date, hour = "00", minute = "00"] =
    /^(\d{4}-\d\d-\d\d)(?:$|[T ](\d\d):(\d\d))/.exec(text) ?? [];
  const start = `${date}T${hour}:${minute}`;
  if (new Date(`${start}Z`).getUTCDate() === Number(date?.slice(8))) {
    const [, hours, minutes = "00"] =
      /([+-]\d\d):?(\d\d)?/.exec(text.slice(16)) ?? [];
    const time = hours
      ? new Date(`${start}${hours}:${minutes}`).toJSON()
      : start;
    if (/^\d/.test(time)) return time;
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The part "${part}" must be a time such as "2026-01-31T13:45:00Z", found ${
      quote(text)
    }`,
  );
}
