import { assertEquals, assertThrows } from "@std/assert";
import { wireEventTime } from "../../../../lib/core/records/event_date.ts";

Deno.test("wireEventTime() counts nanos forwards, also before 1970", () => {
  assertEquals(
    [1_250, -1_000, -1_250].map((ms) => wireEventTime(new Date(ms))),
    [
      { seconds: 1n, nanos: 250_000_000 },
      { seconds: -1n, nanos: 0 },
      { seconds: -2n, nanos: 750_000_000 },
    ],
  );
});

Deno.test("wireEventTime() refuses an invalid Date", () => {
  assertThrows(() => wireEventTime(new Date(NaN)), TypeError, "a valid Date");
});
