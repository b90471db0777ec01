import { assertEquals, assertMatch } from "@std/assert";
import {
  edit,
  file,
  linesOf,
  type Stages,
} from "../../../../fixtures/flow/edits.ts";
import { logged, planFrom, postgres } from "../../../../fixtures/flow/plans.ts";

const dedupe = "dedupe: { key: json.id, within: 1h }";

Deno.test("other stages have a line only if they leave state behind", () => {
  const first = { in: file, d: dedupe };
  for (const next of [{ d: dedupe.replace("id", "n") }, {}]) {
    assertMatch(
      edit(first, { in: file, ...next as Stages }),
      /keys .* left behind/,
    );
  }
  assertMatch(edit(first, { in: file, e: dedupe }), /^REFUSED .*must be "d"/);
  assertEquals(edit(first, { in: file, e: `${dedupe}, was: d` }), "");
  const renamed = (sink: string, letters = 0, source = file) =>
    linesOf(
      {
        before: planFrom({ in: source, a: sink }),
        plan: planFrom({ in: source, b: sink }),
      },
      0,
      letters,
    );
  assertEquals(renamed(logged), "");
  assertMatch(renamed(logged, 2), /dead letters .* left behind.*"was: a"/);
  assertMatch(renamed(`${logged}, own_keys: true`), /idempotency keys/);
  assertMatch(
    renamed(
      postgres("mirror: true"),
      0,
      postgres("tables: [a], existing_rows: true"),
    ),
    /claims .* left behind/,
  );
});
