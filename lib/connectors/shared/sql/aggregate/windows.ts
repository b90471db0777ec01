// Pure: no I/O, no clock, no randomness.
/** Finds the window of a time, by the runtime's calendar. All times are seconds since 1970. */
import type { WindowOptions } from "./options.ts";

export interface Window {
  readonly start: number;
  /** The first second after the window. */
  readonly end: number;
}

/** The finder remembers each window, so it serves one batch. */
export function windowFinder(
  { size, zone }: Pick<WindowOptions, "size" | "zone">,
): (time: number) => Window {
  const known = new Map<number, Window>();
  const slotSeconds = typeof size === "number" ? Math.min(size, 900) : 900;
  return (time) => {
    const slot = Math.floor(time / slotSeconds), near = known.get(slot);
    if (near && near.start <= time && time < near.end) return near;
    const window = typeof size === "number"
      ? clockWindow(time, size, zone)
      : calendarWindow(time, size, zone);
    known.set(slot, window);
    return window;
  };
}

/** `2026-01-31T13:45:00Z` */
export function isoText(time: number): string {
  return `${new Date(1_000 * time).toISOString().slice(0, 19)}Z`;
}

function clockWindow(time: number, size: number, zone: string): Window {
  const local = zone === "UTC" ? undefined : localTime(time, zone);
  const offset = (local?.offsetNanoseconds ?? 0) / 1e9;
  const start = Math.floor((time + offset) / size) * size - offset;
  // A change of the clock by half an hour cuts an hour short. Otherwise two windows would overlap.
  const before = local?.add({ seconds: 1 }).getTimeZoneTransition("previous");
  const after = local?.getTimeZoneTransition("next");
  return {
    start: Math.max(start, before ? secondsOf(before) : -Infinity),
    end: Math.min(start + size, after ? secondsOf(after) : Infinity),
  };
}

function calendarWindow(
  time: number,
  size: Exclude<WindowOptions["size"], number>,
  zone: string,
): Window {
  const day = localTime(time, zone).toPlainDate();
  const { place, days } = {
    "1d": { place: 1, days: 1 },
    "1w": { place: day.dayOfWeek, days: 7 },
    "1mo": { place: day.day, days: day.daysInMonth },
  }[size];
  const first = day.subtract({ days: place - 1 });
  return {
    start: secondsOf(first.toZonedDateTime(zone)),
    end: secondsOf(first.add({ days }).toZonedDateTime(zone)),
  };
}

function localTime(time: number, zone: string): Temporal.ZonedDateTime {
  return Temporal.Instant.fromEpochMilliseconds(1_000 * time)
    .toZonedDateTimeISO(zone);
}

function secondsOf({ epochMilliseconds }: Temporal.ZonedDateTime): number {
  return epochMilliseconds / 1_000;
}
