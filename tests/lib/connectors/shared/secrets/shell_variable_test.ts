import { assertEquals, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";

function warningsOf(connector: string): readonly string[] {
  const text = `id: a
stages:
  - { id: in, source: a }
  - { id: out, connector: { ${connector} } }
edges: [in -> out]`;
  return readPipelines("a.yaml", text)[0]!.plan.warnings;
}

Deno.test("a variable as in a shell, and a reference without quotes, get a hint that works", () => {
  const withUrl = (url: string) => () =>
    warningsOf(`postgres: { table: a, url: ${url} }`);
  assertThrows(withUrl('"${PG_URL}"'), Error, "write ${env:PG_URL} for");
  for (
    const bare of [
      "${PG_URL}",
      "${env:PG_URL}",
      "[${env:A}]",
      "postgres://${env:A}/b",
    ]
  ) {
    assertThrows(withUrl(bare), Error, 'quotes here, as in "${env:NAME}"');
  }
  assertEquals(withUrl('"postgres://ada:${PASSWORD}@db/shop"')(), [
    'Stage "out" takes ${PASSWORD} as text: write ${env:PASSWORD} for the value of the variable',
  ]);
  assertEquals(withUrl('"${env:PG_URL}"')(), []);
});
