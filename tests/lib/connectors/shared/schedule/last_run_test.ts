import { assertEquals } from "@std/assert";
import {
  afterRun,
  explainsLag,
  lastRunIn,
  replanned,
} from "../../../../../lib/connectors/shared/schedule/last_run.ts";
import {
  type Schedule,
  scheduleOf,
} from "../../../../../lib/connectors/shared/schedule/schedule.ts";

const hourMs = 3_600_000, midnightMs = Date.parse("2027-01-10T00:00Z");
const at = (hour: number) => midnightMs + hour * hourMs;
const run = { startedMs: at(6), cursor: "c", trigger: 0 };
const daily = (await scheduleOf({ everyMs: 24 * hourMs }))!;
const twice = (await scheduleOf({ everyMs: 12 * hourMs }))!;
const atSix = (await scheduleOf({ cron: "0 6 * * *" }))!;
const atNine = (await scheduleOf({ cron: "0 9 * * *" }))!;

/** The hour of the run that follows the one at 06:00, as seen at `hour`. */
function next(before: Schedule, now: Schedule, hour: number): number {
  return (replanned(now, afterRun(before, run), at(hour)).nextMs - midnightMs) /
    hourMs;
}

Deno.test("replanned() follows an edit, and keeps a run that was due", () => {
  assertEquals(next(daily, twice, 7), 18);
  assertEquals(next(twice, daily, 7), 30);
  assertEquals(next(atSix, atNine, 7), 9);
  assertEquals(next(atSix, atNine, 12), 33);
  assertEquals(next(atSix, atNine, 31), 30);
});

Deno.test("replanned() neither repeats a time nor stands still if the clock goes back", () => {
  assertEquals(next(atSix, atSix, 5), 30);
  assertEquals(next(atSix, atSix, -240), -234);
  assertEquals(next(daily, daily, -240), -216);
});

Deno.test("afterRun() counts only an interval from the end of a run", () => {
  assertEquals(afterRun(daily, { ...run, endedMs: at(40) }).nextMs, at(64));
  assertEquals(afterRun(atSix, { ...run, endedMs: at(40) }).nextMs, at(30));
});

Deno.test("explainsLag() holds only for a rare run that is not late", () => {
  const last = afterRun(daily, run);
  assertEquals(explainsLag(last, hourMs, at(30.5)), true);
  assertEquals(explainsLag(last, hourMs, at(31)), false);
  assertEquals(explainsLag({ ...last, nextMs: at(6.1) }, hourMs, at(6)), false);
});

Deno.test("lastRunIn() reads the stored form", () => {
  const text = `{"startedMs":${
    at(6)
  },"cursor":"c","trigger":0,"schedule":"86400000","nextMs":${at(30)}}`;
  assertEquals(JSON.stringify(afterRun(daily, run)), text);
  assertEquals(lastRunIn(text)!.nextMs, at(30));
});
