import { assertEquals, assertMatch } from "@std/assert";
import { planFrom } from "../../../../fixtures/flow/plans.ts";

const read = "connector: { file: { path: a.csv, skip_lines: 1 } }";
const write = "connector: { file: { folder: out } }";

function faultsOf(edges: string, stages = { read, write }): string[] {
  return planFrom(stages, edges).faults
    .map(({ field, description }) => `${field} ${description}`);
}

Deno.test("a wrong edge causes no fault of options", () => {
  assertEquals(faultsOf("read -> wirte"), [
    'edges[0] must be the id of a stage, such as "write", found "wirte"',
  ]);
  const noEdge =
    'stages[1] has the options of a sink, but no edge leads to "write": correct "edges"';
  assertEquals(faultsOf(""), [noEdge]);
  assertEquals(faultsOf("write -> read"), [
    'stages[0] has the options of a source, but an edge leads to "read": correct "edges"',
    noEdge,
  ]);
});

Deno.test("right edges leave the fault at the option of another role", () => {
  const [fault, ...others] = faultsOf("read -> write", { read, write: read });
  assertMatch(
    fault!,
    /^stages\[1\].connector.file.skip_lines is not an option/,
  );
  assertEquals(others, []);
});
