import { assertEquals } from "@std/assert";
import { firstPlan } from "../../../lib/plan/edits/renames.ts";
import { Ids, shownConfig } from "../../../lib/plan/shown_ids.ts";
import { buffer, logged, planFrom } from "../../fixtures/flow/plans.ts";

const written = planFrom(
  {
    a: "source: x, was: b, routing_rules: [{ target_stages: [b] }]",
    b: `${logged}, was: a`,
  },
  "a -> b",
  `was: old, ${buffer}`,
);
const stored = firstPlan(written).config;

Deno.test("rules follow the stored ids, and shownConfig() gives the file back", () => {
  assertEquals(stored.stages[0]!.routingRules[0]!.targetStages, ["a"]);
  assertEquals(shownConfig(stored), written.config);
});

Deno.test("Ids renames the stages of a buffer, and the commands in a message", () => {
  assertEquals(Ids.storing(stored).stage("a.to-buffer"), "b.to-buffer");
  assertEquals(
    Ids.showing(stored).text(
      'Stage "a" has table "a". conveyor offsets reset old/b, or conveyor recopy old.',
    ),
    'Stage "b" has table "a". conveyor offsets reset p/a, or conveyor recopy p.',
  );
});

Deno.test("an advised command quotes the id for a shell, also after a rename", () => {
  assertEquals(
    new Ids("Bob's orders", "all orders").text(
      `Run: conveyor recopy 'Bob'\\''s orders'.`,
    ),
    "Run: conveyor recopy 'all orders'.",
  );
});
