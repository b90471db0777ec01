import { assertEquals, assertThrows } from "@std/assert";
import { parseJobs } from "./job_list.ts";
import { laneCountOf, nextJob, slowdownOf } from "./lanes.ts";

const gib = 1024 ** 3;

Deno.test("lanes follow the cores, as far as the memory allows", () => {
  const lanes = (cores: number, memoryGib: number) =>
    laneCountOf({ cores, memoryBytes: memoryGib * gib });
  assertEquals([1, 2, 4, 8].map((cores) => lanes(cores, 32)), [2, 3, 6, 12]);
  assertEquals([1, 8].map((memoryGib) => lanes(8, memoryGib)), [1, 4]);
});

Deno.test("a variable sets the lanes, and a wrong value is refused", () => {
  const lanes = (wantedLanes: string) =>
    laneCountOf({ cores: 2, memoryBytes: 8 * gib, wantedLanes });
  assertEquals([lanes("6"), lanes("")], [6, 3]);
  for (const wrong of ["0", "1.5", "many"]) {
    assertThrows(() => lanes(wrong), Error, `above 0, not "${wrong}"`);
  }
});

Deno.test("only more lanes than the cores can serve give a job more time", () => {
  const slowdown = (wantedLanes: string) =>
    slowdownOf({ cores: 2, memoryBytes: 8 * gib, wantedLanes });
  assertEquals(["", "1", "6"].map(slowdown), [1, 1, 2]);
});

/** The name of the job that starts next. Each name says how many lanes its job takes. */
function next(waiting: string, running: string, laneCount: number) {
  const jobs = (names: string) =>
    parseJobs(names.replaceAll(/(\d) ?/g, "gate $1 1 $1\n"));
  return nextJob(jobs(waiting), jobs(running), laneCount)?.name;
}

Deno.test("the first job that fits takes a free lane", () => {
  assertEquals(next("2 1", "2", 3), "1");
  assertEquals(next("2 1", "1", 3), "2");
  assertEquals(next("2 1", "2 1", 3), undefined);
});

Deno.test("a job of three lanes runs alone, and a wide job runs on a small machine", () => {
  assertEquals(next("3", "1", 12), undefined);
  assertEquals(next("1", "3", 12), undefined);
  assertEquals(next("3", "", 12), "3");
  assertEquals(next("2", "", 1), "2");
});
