import { assertEquals } from "@std/assert";
import { firstPlan } from "../../../../lib/pipelines/plan/edits/renames.ts";
import { shownConfig } from "../../../../lib/pipelines/plan/shown_config.ts";
import { Ids } from "../../../../lib/pipelines/plan/shown_ids.ts";
import { buffer, logged, planFrom } from "../../../fixtures/flow/plans.ts";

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
      'Stage "a" has table "a". Run: conveyor offsets reset old/b, or run conveyor recopy old.',
    ),
    'Stage "b" has table "a". Run: conveyor offsets reset p/a, or run conveyor recopy p.',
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

Deno.test("Ids changes the router's words, and keeps the words that a message quotes", () => {
  const messages = (pipeline: string, stage: string) => [
    `Stage "${stage}" cannot work: The ingest pipeline "old" does not exist`,
    `Cannot verify pipeline "${pipeline}": Stage "a" of the deal is closed`,
    `The mirror waits. Gap: A write of stage "${stage}" may have arrived`,
    `2 gaps, the latest: A write of stage "${stage}" may have arrived`,
    `The key {"id":"run conveyor status old"} fails, so run "conveyor recopy ${pipeline} a.b". ` +
    `Or run "conveyor verify ${pipeline}". The server says: no.\nRun: conveyor status old`,
  ];
  const ids = Ids.showing(stored);
  assertEquals(messages("old", "a").map(ids.text), messages("p", "b"));
  assertEquals(ids.advice('Repair stage "a"'), 'Repair stage "b"');
});
