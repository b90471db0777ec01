import { assertEquals, assertStringIncludes } from "@std/assert";
import type { FieldViolation } from "../../../../../lib/base/errors.ts";
import {
  cursorFaults,
  replaceFaults,
  replayFaults,
} from "../../../../../lib/pipelines/plan/checks/replace_checks.ts";
import { logged, planFrom } from "../../../../fixtures/flow/plans.ts";

const file = "connector: { file: { path: in.csv } }";
const sink = (options: string): string =>
  `connector: { sqlite: { path: a.db, ${options} } }`;
const out = sink("table: t, replace: true");
const words = (faults: readonly FieldViolation[]): string =>
  faults.map(({ description }) => description).join("\n");

Deno.test("replace is refused behind a source or a stage that gives only a part", () => {
  for (
    const [source, says] of [
      ["file: { path: a, start: end }", 'Remove "start"'],
      ["file: { path: a, when_done: { delete: true } }", 'Remove "when_done"'],
      ['kafka: { brokers: ["a:1"], topic: a, group: b }', 'Remove "group"'],
      ['postgres: { url: "postgres://a/b", tables: [a] }', "reads changes"],
    ]
  ) {
    const plan = planFrom({ in: `connector: { ${source} }`, out });
    assertStringIncludes(words(plan.faults), says!);
  }
  const dropping = planFrom({ in: file, out: `${out}, on_unavailable: drop` });
  assertStringIncludes(words(dropping.faults), "on_unavailable: drop");
  assertEquals(planFrom({ in: file, out }).faults, []);
});

Deno.test("replace is refused for a name with placeholders, and for a mirror", () => {
  for (
    const [options, says] of [
      ['table: "t_{{key}}"', "without placeholders"],
      ["mirror: true", "which a mirror does not use"],
    ]
  ) {
    const plan = planFrom({ in: file, out: sink(`${options}, replace: true`) });
    assertStringIncludes(words(plan.faults), says!);
  }
});

Deno.test("replace shares its table with no sink, and its run with no cursor and no replay", () => {
  const beside = (other: string) =>
    planFrom({ in: file, out, other }, "in -> out, in -> other");
  assertStringIncludes(
    words(replaceFaults(beside(sink("table: t")))),
    "the same table",
  );
  assertStringIncludes(
    words(cursorFaults(beside(logged))),
    "a pipeline of its own",
  );
  const two = beside(sink("table: u, replace: true"));
  assertEquals(
    [two.faults, cursorFaults(two), replayFaults(two).length],
    [[], [], 2],
  );
});
