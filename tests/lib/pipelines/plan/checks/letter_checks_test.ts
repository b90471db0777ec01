import { assertEquals, assertMatch } from "@std/assert";
import { hostedStages } from "../../../../../lib/pipelines/plan/hosted_stages.ts";
import { letterSinkFaults } from "../../../../../lib/pipelines/plan/checks/letter_checks.ts";
import {
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../../fixtures/flow/plans.ts";

function planWith(sink: string) {
  return planFrom(
    { in: generated, out: logged },
    undefined,
    `dead_letter: { ${sink} }`,
  );
}

Deno.test("letterSinkFaults() refuses a connector that cannot keep dead letters", () => {
  const refused = [
    [postgres("mirror: true"), /a mirror/],
    [postgres("table: t, replace: true"), /"replace"/],
    ['connector: { otlp: { url: "http://127.0.0.1:1" } }', /must take JSON/],
    [
      'connector: { jetstream: { servers: ["127.0.0.1:1"], stream: s } }',
      /a buffer/,
    ],
  ] as const;
  for (const [sink, rule] of refused) {
    assertMatch(letterSinkFaults(planWith(sink))[0]?.description ?? sink, rule);
  }
});

Deno.test("a connector for dead letters is checked and hosted like a stage", () => {
  const plan = planWith(postgres("table: letters"));
  assertEquals(plan.faults, []);
  assertEquals(hostedStages(plan).map(({ stageId }) => stageId), [
    "in",
    "out",
    "dead_letter",
  ]);
  const { faults } = planWith(postgres("table: t, tabel: t"));
  assertEquals(faults.map(({ field }) => field), [
    "dead_letter.connector.postgres.tabel",
  ]);
});
