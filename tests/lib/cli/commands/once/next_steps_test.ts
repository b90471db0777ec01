import { assertEquals } from "@std/assert";
import {
  gapSteps,
  letterSteps,
  onDirectory,
  surroundings,
} from "../../../../../lib/cli/commands/once/next_steps.ts";
import { recopyWayOut } from "../../../../../lib/connectors/shared/mirror/options.ts";
import { generated, planFrom } from "../../../../fixtures/flow/plans.ts";

const plan = planFrom({
  in: generated,
  f: 'function: { code: "(r) => r", secrets: { a: "${env:TOKEN}", b: "${file:k}" } }',
  out: 'connector: { postgres: { url: "${env:PG_URL}", table: t } }',
});

function runWith(flags: Readonly<Record<string, string>>, path = "p.yaml") {
  return {
    plan,
    path,
    flags: { text: (name: string) => flags[name], texts: () => [] },
  };
}

Deno.test("advice keeps a path that begins with a dash from becoming a flag", () => {
  assertEquals(
    letterSteps(runWith({ wait: "5m" }, "-a.yaml"), "-r", {
      mayStartLate: false,
    }),
    [
      "To replay them: conveyor once ./-a.yaml --wait 5m --replay=-r",
    ],
  );
});

Deno.test("the ways out of a gap name the data directory", () => {
  const run = runWith({ "data-dir": "my state" });
  assertEquals(
    [onDirectory("my state", recopyWayOut("p")), ...gapSteps(run)],
    [
      "To copy the tables again, run: conveyor recopy p --data-dir 'my state'",
      "To accept the loss: conveyor gaps accept p --data-dir 'my state'",
    ],
  );
});

Deno.test("advice names the folder and the variables of the run", () => {
  assertEquals(
    surroundings(plan, "/srv/night job"),
    "Run these commands in the folder '/srv/night job', with the variables TOKEN, PG_URL",
  );
});
