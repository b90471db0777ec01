import { assertEquals, assertMatch } from "@std/assert";
import { storedForm } from "../../../../../lib/pipelines/plan/edits/renames.ts";
import { shownConfig } from "../../../../../lib/pipelines/plan/shown_config.ts";
import type { PipelineConfig } from "../../../../../proto/messages/router.ts";
import { logged, planFrom } from "../../../../fixtures/flow/plans.ts";

/** A version lists its sources. `b<a:x` has the id `b`, was `a`, and takes the source `x`. */
function written(version: string): PipelineConfig {
  const sources = version.split(" ").map((word) => {
    const [, id, was, name = "x"] = /^(\w+)(?:<(\w+))?(?::(\w+))?$/.exec(word)!;
    return [id!, `source: ${name}${was ? `, was: ${was}` : ""}`] as const;
  });
  const edges = sources.map(([id]) => `${id} -> out`).join();
  return planFrom(
    { ...Object.fromEntries(sources), out: logged },
    edges,
  ).config;
}

/** Applies each version. A number is a rollback. */
function applied(versions: readonly (string | number)[]) {
  const all: PipelineConfig[] = [];
  let faults = "";
  for (const version of versions) {
    const restored = typeof version === "number" ? all.at(-version) : undefined;
    const config = restored ? shownConfig(restored) : written(`${version}`);
    const [present, ...earlier] = all;
    const form = storedForm(config, {
      storedId: "p",
      present,
      earlier,
      restored,
      hasRun: () => false,
    });
    assertEquals(shownConfig(form.config), config);
    faults += form.faults.map((it) => `${it.field} ${it.description}`).join();
    all.unshift(form.config);
  }
  return { stored: all[0]!, faults };
}

const swap = "b<a:x a<b:y";
const histories: Record<string, [versions: (string | number)[], ids: string]> =
  {
    "a rename": [["a", "b<a"], "a"],
    "the same file twice": [["a", "b<a", "b<a"], "a"],
    "a file that drops was": [["a", "b<a", "b"], "a"],
    "a chain": [["a", "b<a", "c<b"], "a"],
    "a chain that keeps its first was": [["a", "b<a", "c<a"], "a"],
    "a rename back": [["a", "b<a", "a<b"], "a"],
    "a reverted file": [["a", "b<a", "c<b", "b", "a"], "a"],
    "a fresh cluster": [["b<a"], "a"],
    "a rename without was": [["a", "b"], "b"],
    "a late was": [["a", "b", "b<a"], "a"],
    "a late was in a chain": [["a", "b<a", "c", "c<b"], "a"],
    "a freed id": [["a", "a:y b<a", "a:y b<a"], "a~2 a"],
    "a freed id and a was that returns": [
      ["a", "b<a", "b a", "b<a a"],
      "a a~2",
    ],
    "a freed id and an older file": [
      ["a", "b<a a:y", "c<b a:y", "b<a a:y"],
      "a a~2",
    ],
    "a freed id in a fresh cluster": [["a:y b<a"], "a~2 a"],
    "a swap, twice": [["a:x b:y", swap, swap], "a b"],
    "a swap back": [["a:x b:y", swap, "a<b:x b<a:y"], "a b"],
    "a rollback of a swap": [["a:x b:y", swap, 1], "a b"],
    "a rollback of a freed id": [["a", "b<a a:y", 1], "a"],
    "a shift of two ids": [["a:x b:y", "b<a:x c<b:y", "b<a:x c<b:y"], "a b"],
  };

for (const [name, [versions, ids]] of Object.entries(histories)) {
  Deno.test(`storedForm() finds the state after ${name}`, () => {
    const { stored: { stages, edges }, faults } = applied(versions);
    assertEquals(faults, "");
    assertEquals(stages.map(({ id }) => id).join(" "), `${ids} out`);
    assertEquals(edges.map(({ fromStage }) => fromStage).join(" "), ids);
  });
}

Deno.test("a wrong was is refused with its field and its value", () => {
  assertMatch(
    applied(["read", "b<raed"]).faults,
    /^stages\[0\].was .* such as "read", found "raed"$/,
  );
  assertMatch(applied(["a", "b<a c<a"]).faults, /"b" does not continue too/);
  assertMatch(applied(["a", "a b<out"]).faults, /of the same type/);
  for (const wrong of ["was: in", "was: a/b", 'was: ""', "shown_id: a"]) {
    const { faults } = planFrom({ in: `source: x, ${wrong}`, out: logged });
    assertEquals(faults.map(({ field }) => field), [
      `stages[0].${wrong.split(":")[0]}`,
    ]);
  }
});
