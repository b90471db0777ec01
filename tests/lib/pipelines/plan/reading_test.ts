import { assertEquals, assertMatch } from "@std/assert";
import { readingOf } from "../../../../lib/pipelines/plan/reading.ts";
import { logged, planFrom } from "../../../fixtures/flow/plans.ts";

Deno.test("readingOf() has options and facts only for a stage whose own options are valid", () => {
  const { config } = planFrom({
    in: "connector: { generate: { rate: 0 } }",
    mask: "transform: mask",
    out: "connector: { file: { path: out/a.csv, columns: [a] } }",
  });
  const { stages: [source, service, sink], faults } = readingOf(config);
  assertEquals(faults.list().map(({ field }) => field), [
    "stages[0].connector.generate.rate",
  ]);
  assertEquals(
    [source!.options, source!.facts, service!.facts],
    [undefined, {}, {}],
  );
  assertEquals(sink!.facts.uses, { hosts: [], paths: ["out", "out/a.csv"] });
});

Deno.test("readingOf() has the facts of a stage whose server is a secret", () => {
  const { config } = planFrom({
    in: 'connector: { postgres: { url: "${env:URL}", tables: [a], slot: s } }',
    out: 'connector: { http: { url: "${env:URL}" } }',
  });
  const [source, sink] = readingOf(config).stages;
  assertEquals(source!.facts.creates, 'replication slot "s"');
  assertEquals(sink!.facts.keyScope, "an HTTP server");
});

Deno.test("readingOf() refuses the connector of a polling function in a file", () => {
  const { config } = planFrom({ in: "connector: function", out: logged });
  assertMatch(
    readingOf(config).faults.list()[0]!.description,
    /write "function:"/,
  );
});
