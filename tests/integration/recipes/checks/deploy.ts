import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";

export const checks: RecipeChecks = {
  "Deploy a folder and roll it back": async (recipe) => {
    await recipe.run();
    assertEquals(
      recipe.read("prices.jsonl"),
      '{"gross":1250}\n{"gross":125}\n',
    );
  },
};
