/** Goal: each time gets the window that a calendar shows. */
import { assert, assertEquals } from "@std/assert";
import type { WindowOptions } from "../../../../../../lib/connectors/shared/sql/aggregate/options.ts";
import {
  timeReader,
  utcTime,
} from "../../../../../../lib/connectors/shared/sql/aggregate/times.ts";
import {
  isoText,
  windowFinder,
} from "../../../../../../lib/connectors/shared/sql/aggregate/windows.ts";

const secondsOf = (text: string) => Date.parse(text) / 1_000;

function read(text: string, unit?: WindowOptions["unit"]): string | undefined {
  const time = timeReader({ unit, zone: "Europe/Berlin" })(text);
  const bytes = new TextEncoder().encode(`"${text}"`);
  assertEquals(utcTime(bytes, 1, bytes.length - 1) ?? time, time, text);
  return time === undefined ? time : isoText(time);
}

Deno.test("a time has the spellings of the SQL sinks", () => {
  const spellings = [
    ...["2026-01-31T23:00:00Z", "2026-01-31t23:00:00.999999999z"],
    ...["2026-01-31 23:00Z", "2026-01-31 23:00:00+00", "20260131T230000Z"],
    ...["2026-02-01T04:30:00+05:30", "2026-01-31 18:00:00 -0500"],
    ...["2026-01-31 23:00:00 UTC", "2026-01-31T22:59:60Z"],
    ...["2026-02-01", "20260201", "2026-02-01 00:00", " 2026-02-01T00:00:00 "],
  ];
  for (const text of spellings) {
    assertEquals(read(text), "2026-01-31T23:00:00Z", text);
  }
  assertEquals(read("2026-10-25 02:30"), "2026-10-25T01:30:00Z");
  assertEquals(read("2026-03-29 02:30"), "2026-03-29T01:30:00Z");
});

Deno.test("a number needs its unit, and is never rounded up", () => {
  assertEquals(read("1769900399999999999", "ns"), "2026-01-31T22:59:59Z");
  assertEquals(read("1769900399999999", "us"), "2026-01-31T22:59:59Z");
  assertEquals(read("1769900399.9999999999", "s"), "2026-01-31T22:59:59Z");
  assertEquals(read("-1", "ms"), "1969-12-31T23:59:59Z");
  assertEquals(read("2026-02-01", "ms"), "2026-01-31T23:00:00Z");
  assertEquals(read("1769900400000", "s"), undefined);
});

Deno.test("a time that needs a guess is refused", () => {
  const texts = [
    ...["", "soon", "1767120101", "01/02/2026", "2026-02-30", "2026-13-01"],
    ...["2026-01-31T25:00Z", "2026-01-31T10:00:61Z", "2026-01-31 10:00 CET"],
    ...["2026-01-31T10:00+25:00", "0001-01-01T00:00:00Z", "9999-12-31"],
    ...["2026-01-31-10", "2026-02-30T00:00:00Z", "9999-12-31T00:00:00Z"],
  ];
  for (const text of texts) assertEquals(read(text), undefined, text);
});

Deno.test("windows follow the clock and the calendar of their zone", () => {
  const cases = [
    [60, "UTC", "1969-12-31T23:59:30Z", "1969-12-31T23:59Z", 1 / 60],
    [3_600, "Asia/Kathmandu", "2026-03-01T10:00Z", "2026-03-01T09:15Z", 1],
    [3_600, "Europe/Berlin", "2026-10-25T01:30Z", "2026-10-25T01:00Z", 1],
    ["1d", "Europe/Berlin", "2026-03-29T12:00Z", "2026-03-28T23:00Z", 23],
    ["1d", "Europe/Berlin", "2026-10-25T22:59Z", "2026-10-24T22:00Z", 25],
    ["1d", "America/Sao_Paulo", "2018-11-04T12:00Z", "2018-11-04T03:00Z", 23],
    ["1w", "UTC", "2026-01-04T23:59Z", "2025-12-29T00:00Z", 7 * 24],
    ["1mo", "Asia/Tokyo", "2028-01-31T15:00Z", "2028-01-31T15:00Z", 29 * 24],
  ] as const;
  for (const [size, zone, time, first, hours] of cases) {
    const start = secondsOf(first), end = start + 3_600 * hours;
    assertEquals(windowFinder({ size, zone })(secondsOf(time)), { start, end });
  }
});

Deno.test("windows have no gap and no overlap when the clock moves by half an hour", () => {
  for (const day of ["2026-04-04T12:00Z", "2026-10-03T12:00Z"]) {
    const at = (time: number) =>
      windowFinder({ size: 3_600, zone: "Australia/Lord_Howe" })(time);
    for (let n = 0, window = at(secondsOf(day)); n < 8; n++) {
      const next = at(window.end);
      assertEquals([at(window.end - 1), next.start], [window, window.end]);
      assert(next.end > next.start);
      window = next;
    }
  }
});
