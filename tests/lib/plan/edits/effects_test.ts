import { assertEquals, assertMatch } from "@std/assert";
import {
  changes,
  file,
  linesOf,
  planWith,
} from "../../../fixtures/flow/edits.ts";

Deno.test("an id that comes back meets its old position, if it reads the same", () => {
  const back = (source: string) =>
    linesOf({
      plan: planWith({ in: source }),
      earlier: [planWith({ in: file }).config],
    });
  assertMatch(back(file), /left behind.*never read.*offsets reset p\/in/);
  assertEquals(back(file.replace("a.csv", "b.csv")), "");
});

Deno.test("a pipeline under a new id warns, and the deletion of the old one is the gap", () => {
  const old = planWith({ in: changes }), next = old.named("q");
  assertMatch(
    linesOf({ plan: next, others: [old] }),
    /never read.*"was: p".*--force$/,
  );
  assertMatch(linesOf({ before: old, others: [next] }), /slot .* GAP$/);
  assertMatch(linesOf({ before: old }), /slot .* never read \(5\)$/);
  assertEquals(linesOf({ before: old, others: [next] }, 0), "");
  assertEquals(linesOf({ before: planWith({ in: file }) }), "");
});

Deno.test("a pipeline under a new id lacks the keys of dedupe", () => {
  const old = planWith({
    in: "source: a",
    d: "dedupe: { key: key, within: 1h }",
  });
  assertMatch(
    linesOf({ plan: old.named("q"), others: [old] }),
    /keys of dedupe are left behind/,
  );
});

Deno.test("a pipeline that is created again is no rename of itself", () => {
  const old = planWith({ a: changes });
  assertEquals(linesOf({ plan: old, deleted: [old] }), "");
  assertMatch(
    linesOf({ plan: old.named("q"), deleted: [old] }),
    /since the deletion is never read$/,
  );
});
