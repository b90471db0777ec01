import { assertEquals, assertRejects } from "@std/assert";
import { scheduleOf } from "../../../../../lib/connectors/shared/schedule/schedule.ts";

/** The next three times in 2027, in UTC. */
async function times(
  cron: string,
  from: string,
  timeZone = "Europe/Berlin",
): Promise<string> {
  const { after } = (await scheduleOf({ cron, timeZone }))!;
  let ms = Date.parse(`2027-${from}Z`);
  return [1, 2, 3].map(() => new Date(ms = after(ms)).toJSON().slice(8, 16))
    .join(" ");
}

Deno.test("cron runs a fixed time that daylight saving skips at the end of the gap", async () => {
  assertEquals(
    await times("30 2 * * *", "03-27T00:00"),
    "27T01:30 28T01:00 29T00:30",
  );
  assertEquals(
    await times("30 2,14 * * *", "03-28T00:00"),
    "28T01:00 28T12:30 29T00:30",
  );
  assertEquals(
    await times("30 * * * *", "03-28T00:00"),
    "28T00:30 28T01:30 28T02:30",
  );
  assertEquals(
    await times("@daily", "09-04T00:00", "America/Santiago"),
    "04T04:00 05T04:00 06T03:00",
  );
});

Deno.test("cron runs a fixed time once if daylight saving repeats it", async () => {
  assertEquals(
    await times("30 2 * * *", "10-30T00:00"),
    "30T00:30 31T00:30 01T01:30",
  );
  assertEquals(
    await times("30 2,14 * * *", "10-31T00:00"),
    "31T00:30 31T13:30 01T01:30",
  );
  // A late run starts within the repeated hour.
  assertEquals(
    await times("30 2 * * *", "10-31T01:10"),
    "01T01:30 02T01:30 03T01:30",
  );
  assertEquals(
    await times("30 * * * *", "10-31T00:00"),
    "31T00:30 31T01:30 31T02:30",
  );
});

Deno.test("cron knows the last day, and takes either the day or the weekday", async () => {
  assertEquals(
    await times("0 0 L * *", "01-02T00:00", "UTC"),
    "31T00:00 28T00:00 31T00:00",
  );
  assertEquals(
    await times("0 0 1 * MON", "03-28T00:00", "UTC"),
    "29T00:00 01T00:00 05T00:00",
  );
});

Deno.test("scheduleOf() refuses a wrong pattern with its reason", async () => {
  await assertRejects(
    () => scheduleOf({ cron: "61 * * * *" }),
    Error,
    "minute: 61",
  );
  await assertRejects(
    () => scheduleOf({ cron: "0 0 30 2 *" }),
    Error,
    "a day that exists",
  );
});
