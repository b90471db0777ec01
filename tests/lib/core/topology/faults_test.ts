import { assertEquals } from "@std/assert";
import { pipelineFaultsMax } from "../../../../lib/core/limits.ts";
import { Faults } from "../../../../lib/core/topology/faults.ts";

Deno.test("Faults.list() returns each fault with its field, rule and value", () => {
  const faults = new Faults();
  assertEquals([faults.none, faults.list()], [true, []]);
  faults.add("stages[0].id", "must not be empty", "");
  faults.addDescription("stages", "must have a source");
  assertEquals(
    [faults.none, faults.list()],
    [false, [
      { field: "stages[0].id", description: 'must not be empty, found ""' },
      { field: "stages", description: "must have a source" },
    ]],
  );
});

Deno.test("Faults.list() counts the faults above its maximum", () => {
  const faults = new Faults();
  for (let i = 0; i < pipelineFaultsMax + 7; i++) {
    faults.addDescription(`f${i}`, "bad");
  }
  const list = faults.list();
  assertEquals(list.length, pipelineFaultsMax + 1);
  assertEquals(list.at(-1)?.description.split(" ")[0], "7");
});

Deno.test("Faults skips the rules of addIfNew() for a stored pipeline", () => {
  for (const isStored of [false, true]) {
    const faults = new Faults(isStored);
    faults.addIfNew("id", "must be short", "x");
    assertEquals(faults.none, isStored);
    faults.add("id", "must be long", "x");
    assertEquals(faults.list().length, isStored ? 1 : 2);
  }
});

Deno.test("Faults.withoutValues() keeps the whole rule, and drops the value", () => {
  const faults = new Faults();
  faults.add("a", "must be lost, found or new", "secret");
  faults.addDescription("b", { rule: "must be one", found: "two" });
  assertEquals(faults.withoutValues(), [
    { field: "a", description: "must be lost, found or new" },
    { field: "b", description: "must be one" },
  ]);
});
