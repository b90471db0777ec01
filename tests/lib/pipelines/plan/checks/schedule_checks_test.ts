import { assertEquals, assertMatch } from "@std/assert";
import { cronTimes } from "../../../../../lib/connectors/shared/schedule/cron.ts";
import { planFrom, postgres } from "../../../../fixtures/flow/plans.ts";

const sources = [
  (cron: string) => postgres(`query: "select 1", cron: "${cron}"`),
  (cron: string) =>
    `function: { code: "export default () => []", cron: "${cron}" }`,
];

function warningsOf(source: string): string[] {
  const plan = planFrom({ in: source, out: "connector: { log: {} }" });
  assertEquals(plan.faults, []);
  return plan.warnings.filter((each) => each.includes("cron pattern"));
}

Deno.test("a plan warns of a cron pattern that ends with the year, and of no other", () => {
  for (const source of sources) {
    for (const cron of ["0 10 * * ? *", "0 10 ? * 2 *"]) {
      assertMatch(warningsOf(source(cron)).join(), /"in".*EventBridge/);
    }
    for (
      const cron of ["0 10 * * ?", "0 0 10 * * ?", "0 0 10 ? * MON", "@daily"]
    ) {
      assertEquals(warningsOf(source(cron)), []);
    }
  }
});

Deno.test("such a pattern keeps its times, and the advised one runs daily", () => {
  const first = (cron: string) => new Date(cronTimes(cron, "UTC")(0)).toJSON();
  assertMatch(first("0 10 * * ? *"), /T00:10:00/);
  assertMatch(first("0 10 * * *"), /T10:00:00/);
});
