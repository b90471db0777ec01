import { assertEquals } from "@std/assert";
import { viewWithoutWords } from "../../../../lib/router/dashboard/view_words.ts";

Deno.test("viewWithoutWords() leaves the code of each error in each graph", () => {
  const troubles = [{ reason: "INTERNAL: secret", places: ["router 1"] }];
  const graph = { stages: [{ lagError: "secret", troubles }] };
  for (
    const view of [{ kind: "overview", graphs: [graph] }, {
      kind: "pipeline",
      graph,
      mirrors: [{ tables: { rows: [{ waitsFor: "a fix: secret" }] } }],
    }]
  ) {
    const text = JSON.stringify(viewWithoutWords(view));
    assertEquals(text.match(/secret|INTERNAL|router 1/g), [
      "INTERNAL",
      "router 1",
    ]);
  }
});
