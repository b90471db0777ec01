import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";

export const checks: RecipeChecks = {
  "Drop duplicates": async (recipe) => {
    await recipe.run();
    // The same rows at the same places of an overwritten file are duplicates, not retries.
    recipe.write("orders-tuesday.csv", "id,total\n2,5\n4,1\n");
    await recipe.shell("conveyor once new.yaml --data-dir state");
    assertEquals(
      recipe.read("new.jsonl").match(/(?<="id":)\d+/g),
      ["1", "2", "3", "4"],
    );
  },
};
