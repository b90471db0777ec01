import { assertEquals, assertThrows } from "@std/assert";
import {
  secondsTime,
  textDuration,
  textTime,
  wireTime,
} from "../../../../../lib/core/topology/expressions/time_values.ts";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { below, pick } from "../../../../fixtures/wire/mutations.ts";
import { timestampMessage } from "../../../../fixtures/wire/record_messages.ts";

function attempt(read: () => bigint): bigint | "fails" {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) return "fails";
    throw error;
  }
}

Deno.test("textTime() reads RFC 3339 as Temporal does, and refuses the same days", () => {
  const random = seededRandom(3_339);
  const digits = (end: number, count = 2) =>
    `${below(end, random)}`.padStart(count, "0");
  for (let round = 0; round < 5_000; round++) {
    const year = pick(["0002", "0026", "1900", "1969", "2000", "2024"], random);
    const fraction = pick(["", `.${digits(1e9, 9)}`], random)
      .slice(0, 2 + below(9, random));
    const hours = `${pick(["+", "-"], random)}${digits(25)}`;
    const minutes = `${pick(["", ":"], random)}${digits(61)}`;
    const zone = pick(["", "Z", "z", hours, hours + minutes], random);
    const text = `${year}-${digits(14)}-${digits(33)}${
      pick(["T", "t", " "], random)
    }${digits(25)}:${digits(61)}:${digits(60)}${fraction}`;
    assertEquals(
      attempt(() => textTime(text + zone).nanos),
      attempt(() =>
        Temporal.Instant.from(text + (zone || "Z")).epochNanoseconds
      ),
      text + zone,
    );
  }
});

Deno.test("textTime() reads a time without seconds, and a space before the offset", () => {
  const texts = [
    "2026-06-01 08:00:00 +0200",
    "2026-06-01 08:00:00.000 +02:00",
    "2026-06-01T08:00+02:00",
    "2026-06-01 04:30 -0130",
    "2026-06-01T06:00Z",
    "2026-06-01T06:00",
  ];
  for (const text of texts) {
    assertEquals(`${textTime(text)}`, "2026-06-01T06:00:00Z", text);
  }
});

Deno.test("textTime() guesses no other form", () => {
  const texts = [
    "",
    "2026-06-01",
    "2026-06-01T08",
    "2026-06-01T08:00.5Z",
    "2026-06-01 08:00:00 ",
    "2026-06-01T08:00:00.Z",
    "2026-06-01T08:00:00+020",
    "2026-06-01T08:00:00Z\n",
    "2026-06-01T08:00:00Z[UTC]",
    "2026-06-01T08:00:60Z",
    "2026-02-30T08:00:00Z",
    "0000-12-31T23:59:59Z",
    "9999-12-31T23:59:59-01",
    "01.08.2026 08:00:00 +0200",
    "01/08/2026 08:00:00.000",
    "Fri, 31 Jul 2026 08:00:00 GMT",
    "renewal is due in month 12",
  ];
  for (const text of texts) assertThrows(() => textTime(text), RangeError);
});

Deno.test("a time is written with 0, 3, 6 or 9 digits, also before 1970", () => {
  for (const fraction of ["", ".500", ".000100", ".999999999"]) {
    for (const year of ["0001", "1969", "9999"]) {
      const text = `${year}-12-31T23:59:59${fraction}Z`;
      assertEquals(`${textTime(text)}`, text);
    }
  }
});

Deno.test("secondsTime() keeps microseconds, and refuses milliseconds", () => {
  assertEquals(secondsTime(1_769_846_400.123).nanos, 1769846400123000000n);
  assertEquals(secondsTime(1_769_846_400.000001).nanos, 1769846400000001000n);
  assertEquals(secondsTime(-0.5).nanos, -500_000_000n);
  for (const seconds of [1_769_846_400_000, NaN, -62_135_596_801n]) {
    assertThrows(() => secondsTime(seconds), RangeError);
  }
});

Deno.test("textDuration() reads each unit, and no unit without a number", () => {
  const texts = ["1h30m", "-1.5h", "+.5s", "1.s", "1ms2us3µs4ns", "-0.25s"];
  assertEquals(
    texts.map((text) => `${textDuration(text)}`),
    ["5400s", "-5400s", "0.5s", "1s", "0.001005004s", "-0.25s"],
  );
  for (const text of ["", "-", "s", ".s", "1", "1hs", "1d", "1s ", "1s-1s"]) {
    assertThrows(() => textDuration(text), RangeError);
  }
});

function timeOf(seconds: bigint, nanos: number) {
  return wireTime(timestampMessage.encode({ seconds, nanos }));
}

Deno.test("wireTime() keeps nanoseconds, and its milliseconds are rounded down", () => {
  assertEquals(timeOf(1n, 123_999_999).nanos, 1_123_999_999n);
  assertEquals(timeOf(1_760_000_000n, 123_999_999).ms, 1_760_000_000_123);
  assertEquals(timeOf(-1n, 999_999_999).ms, -1);
  assertEquals(timeOf(-62_135_596_800n, 0).ms, -62_135_596_800_000);
  assertEquals(timeOf(253_402_300_799n, 999_999_999).ms, 253_402_300_799_999);
});

Deno.test("wireTime() fails outside the range of a Timestamp", () => {
  assertThrows(() => timeOf(-62_135_596_801n, 0), RangeError);
  assertThrows(() => timeOf(253_402_300_800n, 0), RangeError);
  assertThrows(() => timeOf(2n ** 62n, 0), RangeError);
  assertThrows(() => timeOf(0n, -1), RangeError);
  assertThrows(() => timeOf(0n, 1_000_000_000), RangeError);
});

Deno.test("wireTime() skips unknown fields", () => {
  const bytes = Uint8Array.of(0x08, 2, 0x1a, 1, 9, 0x08, 3);
  assertEquals(wireTime(bytes).ms, 3_000);
});
