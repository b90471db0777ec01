/** The JSON in the first test is what Debezium 3.7 writes. */
import { assertEquals } from "@std/assert";
import * as times from "../../../../../lib/connectors/kafka/mirror/debezium_times.ts";

const [micros, millis] = [times.timestamp(1), times.timestamp(1_000)];

Deno.test("dates and times become Debezium's JSON, and tell what they lose", () => {
  const cases: [times.Convert, string, string, boolean?][] = [
    [times.date, "2026-01-31", "20484"],
    [times.date, "0044-03-15 BC", "-735160"],
    [times.date, "12026-01-31", "3672909"],
    [times.date, "infinity", "2146033979"],
    [micros, "2026-01-31T13:45:00.000001", "1769867100000001"],
    [micros, "1969-12-31 23:59:59.5", "-500000"],
    [micros, "-infinity", "-9223372036854775808"],
    [millis, "0044-03-15T01:00:00 BC", "-63517820400000"],
    [
      times.zonedTimestamp,
      "2026-01-31T11:45:00.12Z",
      '"2026-01-31T11:45:00.120000Z"',
    ],
    [
      times.zonedTimestamp,
      "0044-03-15 01:00:00+00 BC",
      '"-0043-03-15T01:00:00.000000Z"',
    ],
    [
      times.zonedTimestamp,
      "12026-01-31T01:00:00Z",
      '"+12026-01-31T01:00:00.000000Z"',
    ],
    [times.time(1), "24:00:00", "86400000000"],
    [times.time(1_000), "13:45:00.12", "49500120"],
    [times.zonedTime, "12:00:00+00", '"12:00:00Z"'],
    [times.zonedTime, "13:45:00.5+02", '"11:45:00.5Z"', true],
    [times.zonedTime, "00:30:00+02", '"22:30:00Z"', true],
    [times.interval, "P3DT4H5M6.78S", "273906780000"],
    [times.interval, "PT-1.5S", "-1500000"],
    [times.interval, "P1Y2M-3D", "36558000000000", true],
  ];
  for (const [convert, text, json, isNear = false] of cases) {
    let hasLost = false;
    assertEquals(
      [convert(text, () => hasLost = true), hasLost],
      [json, isNear],
      text,
    );
  }
});

Deno.test("a time that does not fit has no JSON", () => {
  assertEquals(micros("294276-12-31T23:59:59.999999", () => {}), undefined);
  assertEquals(times.interval("P178956970Y", () => {}), undefined);
  for (
    const convert of [
      times.date,
      millis,
      times.zonedTimestamp,
      times.time(1),
      times.zonedTime,
      times.interval,
    ]
  ) {
    assertEquals(convert("hidden", () => {}), undefined);
  }
});

Deno.test("date() counts the days of every month, also in leap years", () => {
  for (let days = -30_000; days < 50_000; days += 7) {
    const text = new Date(days * 86_400_000).toISOString().slice(0, 10);
    assertEquals(times.date(text, () => {}), `${days}`);
  }
});
