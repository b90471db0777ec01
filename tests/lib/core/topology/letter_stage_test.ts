import { assertEquals } from "@std/assert";
import { Faults } from "../../../../lib/core/topology/faults.ts";
import { letterSelection } from "../../../../lib/core/topology/letter_stage.ts";
import { generated, logged, planFrom } from "../../../fixtures/flow/plans.ts";

Deno.test("letterSelection() refuses a second place for dead letters, and a stage with the connector's name", () => {
  const { config } = planFrom(
    { in: generated, dead_letter: logged },
    undefined,
    `dead_letter: { sink_service: letters, ${logged} }`,
  );
  const faults = new Faults();
  assertEquals(letterSelection(config, faults)?.serviceName, "p/dead_letter");
  assertEquals(faults.list().map(({ field }) => field), [
    "dead_letter.sink_service",
    "stages[1].id",
  ]);
  assertEquals(
    letterSelection({ ...config, deadLetter: undefined }, faults),
    undefined,
  );
});
