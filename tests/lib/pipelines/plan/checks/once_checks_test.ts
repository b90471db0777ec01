import { assertEquals, assertMatch } from "@std/assert";
import {
  endlessFaults,
  removalFaults,
} from "../../../../../lib/pipelines/plan/checks/once_checks.ts";
import {
  generated,
  logged,
  planFrom,
} from "../../../../fixtures/flow/plans.ts";

Deno.test("endlessFaults() names each stage with which a run would not end", () => {
  const plan = planFrom(
    { in: generated, keep: 'function: "(r) => r"', out: "sink: store" },
    undefined,
    "dead_letter: { sink_service: letters }",
  );
  const faults = endlessFaults(plan);
  assertEquals(faults.map(({ field }) => field), [
    "stages[0]",
    "stages[2]",
    "dead_letter",
  ]);
  assertMatch(faults[0]!.description, /it has no "count"/);
  assertMatch(faults[1]!.description, /it needs a service/);
  const counted = "connector: { generate: { count: 1 } }";
  assertEquals(endlessFaults(planFrom({ in: counted, out: logged })), []);
});

Deno.test("removalFaults() names a source that removes its files", () => {
  const faults = (more: string) =>
    removalFaults(
      planFrom({
        in: `connector: { file: { path: a, ${more} } }`,
        out: logged,
      }),
    );
  assertMatch(
    faults("when_done: { delete: true }")[0]!.description,
    /"when_done".*--data-dir/,
  );
  assertEquals(faults(""), []);
});
