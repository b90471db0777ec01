import { assertEquals } from "@std/assert";
import { findingsOf } from "../../../../../lib/cli/commands/once/run_findings.ts";
import type { StageReport } from "../../../../../lib/core/flow/front/flow_report.ts";
import {
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../../fixtures/flow/plans.ts";

const condition =
  'condition: { and: { conditions: [{ expression: "record.payload.n > 1" }, { not: { condition: { record_type: test } } }] } }';
const plan = planFrom({
  in: generated,
  f: 'function: "(r) => null"',
  new: "dedupe: { key: json.id, within: 1h }",
  find: postgres('query: "select $1"') + ", lookup: { key_fields: [json.id] }",
  out: `${logged}, on_unavailable: drop`,
}, `{ from_stage: in, to_stage: f, ${condition} }, f -> new -> find -> out`);

function warningsOf(
  stages: Readonly<Record<string, Partial<StageReport>>>,
  counts = { read: 9, written: 1, filtered: 8, refused: 0 },
  isFirst = true,
): readonly string[] {
  const none = { filtered: 0, unrouted: 0, dropped: 0, missed: 0 };
  const reports = Object.entries(stages)
    .map(([id, some]) => [id, { ...none, ...some } as StageReport] as const);
  return findingsOf(plan, new Map(reports), counts, isFirst).warnings;
}

Deno.test("a run that filters all its records says by what", () => {
  const stages = {
    in: { filtered: 5, unrouted: 5 },
    f: { filtered: 3 },
    new: { filtered: 1 },
  };
  assertEquals(warningsOf(stages), []);
  assertEquals(
    warningsOf(stages, { read: 9, written: 0, filtered: 9, refused: 0 }),
    [
      'No record was written. Filtered: 5 by the conditions behind "in" (("record.payload.n > 1" and not record_type "test") to "f"); ' +
      '3 by the function "f", which returned no record; 1 by the dedupe stage "new", as duplicates',
    ],
  );
});

Deno.test("a run that writes records still warns of drops, and of a lookup without any answer", () => {
  assertEquals(
    warningsOf({
      find: { processed: 3, missed: 3 },
      out: { dropped: 2 },
    }),
    [
      'The lookup "find" found nothing for any record. Check its "key_fields" and its query',
      'Records dropped by "on_unavailable" of "out": 2',
    ],
  );
  assertEquals(warningsOf({ find: { processed: 3, missed: 2 } }), []);
});

Deno.test("a run warns of empty sources only if no earlier run can have read them", () => {
  const counts = { read: 0, written: 0, filtered: 0, refused: 0 };
  assertEquals(warningsOf({}, counts), ["The sources have no records"]);
  assertEquals(warningsOf({}, counts, false), []);
});
