/** The recipes that need no server and write to no sink. */
import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../fixtures/recipe.ts";

export const checks: RecipeChecks = {
  "Try a function": async (recipe) => {
    assertEquals((await recipe.run()).match(/"id":\d/g), ['"id":1']);
  },
};
