import { assert, assertEquals } from "@std/assert";
import { problemsListedMax } from "../../../../../lib/core/monitoring/limits.ts";
import { listed } from "../../../../../lib/core/monitoring/problems/finding.ts";
import {
  ProblemHistory,
  problemRepeatsMax,
} from "../../../../../lib/core/monitoring/problems/history.ts";
import {
  beginMsOf,
  mergedReport,
} from "../../../../../lib/core/monitoring/problems/merged_report.ts";
import { VirtualTime } from "../../../../fixtures/time/virtual_time.ts";

function waiting(beganMs: number, pipeline = "p", place = "router 1") {
  const texts = { text: "It waits", detail: "hunter2" };
  return listed({ kind: "stage_waiting", pipeline, ...texts }, beganMs, place);
}

function fileWith(text?: string) {
  return {
    read: () => Promise.resolve(text),
    write: (next: string) => Promise.resolve(void (text = next)),
  };
}

Deno.test("ProblemHistory keeps an open problem across a crash, without its detail", async () => {
  const time = new VirtualTime(), file = fileWith(), beganMs = time.nowMs();
  const first = await ProblemHistory.open(time, file);
  first.begin(waiting(beganMs));
  first.keep(() => [waiting(beganMs)]);
  assert(!(await file.read())!.includes("hunter2"));
  time.pass(30_000);
  const second = await ProblemHistory.open(time, file);
  assertEquals(second.ended.length, 1);
  assertEquals(second.begin(waiting(time.nowMs())), beganMs);
  assertEquals(second.ended, []);
});

Deno.test("ProblemHistory is bounded, and short repeats do not displace a long outage", () => {
  const time = new VirtualTime(), history = new ProblemHistory(time);
  history.end(waiting(1_000));
  for (let n = 0; n < 600; n++) history.end(waiting(time.nowMs()));
  assertEquals(history.ended.length, problemRepeatsMax);
  assertEquals(beginMsOf(history.ended[0]!), 1_000);
  for (let n = 0; n < 600; n++) history.end(waiting(1, `p${n}`));
  assertEquals(history.ended.length, problemsListedMax);
});

Deno.test("ProblemHistory starts empty if its file is damaged", async () => {
  for (const text of ['[{"kind":', "[{}]"]) {
    const { ended } = await ProblemHistory.open(
      new VirtualTime(),
      fileWith(text),
    );
    assertEquals(ended, []);
  }
});

Deno.test("mergedReport() makes one entry of one cause on two routers", () => {
  const { open } = mergedReport([
    { open: [waiting(2_000)] },
    { open: [waiting(1_000, "p", "router 2")] },
  ]);
  assertEquals(open, [{ ...waiting(1_000), places: ["router 1", "router 2"] }]);
});
