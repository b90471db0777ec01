import { assertEquals } from "@std/assert";
import { frameWithoutWords } from "../../../../lib/router/dashboard/view_words.ts";

Deno.test("frameWithoutWords() leaves the code of each error in each graph", () => {
  const troubles = [{ reason: "INTERNAL: secret", places: ["router 1"] }];
  const graph = { stages: [{ lagError: "secret", troubles }] };
  const mirrors = [{ tables: { rows: [{ waitsFor: "a fix: secret" }] } }];
  for (
    const view of [
      { kind: "overview", graphs: [graph] },
      { kind: "pipeline", graph, mirrors },
    ]
  ) {
    const text = JSON.stringify(frameWithoutWords({ view }));
    assertEquals(text.match(/secret|INTERNAL|router 1/g), [
      "INTERNAL",
      "router 1",
    ]);
  }
});

Deno.test("frameWithoutWords() hides a text without a class", () => {
  const view = { kind: "nodes", nodes: [{ id: 1, extra: ["secret"] }] };
  assertEquals(frameWithoutWords({ view }).view.nodes, [
    { id: 1, extra: ["only an operator sees the whole error"] },
  ]);
});
