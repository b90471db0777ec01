import { assertEquals } from "@std/assert";
import { firstPlan } from "../../../../lib/pipelines/plan/edits/renames.ts";
import { Ids } from "../../../../lib/pipelines/plan/shown_ids.ts";
import {
  shownAnswer,
  shownStatus,
} from "../../../../lib/router/handlers/shown_calls.ts";
import { planFrom, postgres } from "../../../fixtures/flow/plans.ts";

const plan = firstPlan(planFrom(
  {
    in: postgres("tables: [orders]"),
    copy: postgres("mirror: true"),
    mail: "sink: mail, was: send",
  },
  "in -> copy, in -> mail",
  "was: old",
));
const stored = 'Stage "send" stops. Run: conveyor recopy old';
const shown = 'Stage "mail" stops. Run: conveyor recopy p';

Deno.test("a rename changes no key, name or statement in an answer", () => {
  const data = {
    rows: [{ table: stored, key: stored, columns: [stored] }],
    difference: { object: stored, statement: stored },
  };
  assertEquals(
    shownAnswer(Ids.showing(plan.config), {
      ...data,
      stageId: "send",
      warnings: [stored],
      leftOut: { [stored]: stored },
    }),
    {
      ...data,
      stageId: "mail",
      warnings: [shown],
      leftOut: { [stored]: shown },
    },
  );
});

Deno.test("a rename changes the advice at a mirror or a gap, but not the error of a service", () => {
  const status = { trouble: stored, conditionFailure: stored };
  const { stageStatuses, gaps } = shownStatus(plan, {
    stageStatuses: { in: status, copy: status, send: status },
    gaps: { in: { summary: stored } },
  });
  const advised = { ...status, trouble: shown };
  assertEquals(stageStatuses, { in: advised, copy: advised, mail: status });
  assertEquals(gaps, { in: { summary: shown } });
});

Deno.test("a full store of dead letters names the renamed pipeline", () => {
  const full = (id: string) => ({
    trouble:
      `RESOURCE_EXHAUSTED: Cannot store another dead letter of pipeline "${id}": it has 5, which is its limit`,
  });
  const { stageStatuses } = shownStatus(plan, {
    stageStatuses: { copy: full("old"), send: full("old") },
  });
  assertEquals(stageStatuses, { copy: full("p"), mail: full("p") });
});
