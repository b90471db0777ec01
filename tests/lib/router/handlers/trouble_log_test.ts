import { assertEquals } from "@std/assert";
import type { LogFields } from "../../../../lib/base/log.ts";
import { Histogram } from "../../../../lib/monitor/histogram.ts";
import type { Failure } from "../../../../lib/records/flow/failure.ts";
import type { FailedCondition } from "../../../../lib/records/flow/flow_context.ts";
import type { StageReport } from "../../../../lib/records/flow/front/flow_report.ts";
import { TroubleLog } from "../../../../lib/router/handlers/trouble_log.ts";
import { troubleLogMs } from "../../../../lib/router/limits.ts";
import { VirtualTime } from "../../../fixtures/time/virtual_time.ts";

Deno.test("TroubleLog logs once that a stage waits, and once that it has resumed", () => {
  const time = new VirtualTime();
  let trouble: Failure | undefined;
  const stage: StageReport = {
    isSource: false,
    latency: new Histogram(),
    sent: undefined,
    processed: 0,
    buffered: 3,
    oldestMs: 0,
    errors: 0,
    deadLettered: 0,
    dropped: 0,
    repeated: 0,
    filtered: 0,
    unrouted: 0,
    missed: 0,
    conditionFailures: 0,
    conditionFailure: undefined,
    avgLatencyMs: 0,
    get trouble() {
      return trouble;
    },
  };
  const said: string[] = [];
  const failedConditions: FailedCondition[] = [];
  const say = (message: string, { stage, reason }: LogFields = {}): void =>
    void said.push([message, stage, reason].filter(Boolean).join(" "));
  let reports = 0;
  const troubles = new TroubleLog(
    {
      failedConditions,
      get troubledIds() {
        return trouble ? ["line"] : [];
      },
      report: () => {
        reports++;
        return { branches: 3, stages: new Map([["store", stage]]) };
      },
    },
    time,
    { info: say, warn: say },
  );
  time.pass(troubleLogMs);
  assertEquals([said, reports], [[], 0]);
  trouble = { code: "UNAVAILABLE", message: "no instance" };
  time.pass(3 * troubleLogMs);
  trouble = undefined;
  time.pass(3 * troubleLogMs);
  assertEquals(said, [
    "Stage waiting store UNAVAILABLE: no instance",
    "Stage resumed store",
  ]);
  const reason = '"1 / 0 == 1" failed: division by zero';
  failedConditions.push({ pipeline: "line", stage: "in", reason });
  time.pass(3 * troubleLogMs);
  assertEquals(said.slice(2), [
    `Condition failed on a record and counts as false in ${reason}`,
  ]);
  // Reports are read only while the stage waits, and once afterwards.
  assertEquals(reports, 4);
  troubles.close();
  assertEquals(time.timers, 0);
});
