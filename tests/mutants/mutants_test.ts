import { assert, assertEquals } from "@std/assert";
import { testFileOf } from "./mutant.ts";
import { mutants } from "./mutants.ts";

const root = new URL("../../", import.meta.url);

Deno.test("the source still contains the text that each planted bug replaces", async () => {
  for (const { name, edits } of mutants) {
    for (const { file, from } of edits) {
      const source = await Deno.readTextFile(new URL(file, root));
      assertEquals(source.split(from).length - 1, 1, `${name}: ${file}`);
    }
  }
});

Deno.test("planted bugs have unique names", () => {
  assertEquals(new Set(mutants.map(({ name }) => name)).size, mutants.length);
});

Deno.test("each planted bug names a test that exists", async () => {
  for (const mutant of mutants) {
    const { name, filter = "" } = mutant;
    const source = await Deno.readTextFile(new URL(testFileOf(mutant), root));
    assert(source.includes(filter), `${name}: no test has "${filter}"`);
  }
});
