/** The recipes that need no server and write to no sink. */
import { assertEquals, assertMatch } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";

export const checks: RecipeChecks = {
  "Try a function": async (recipe) => {
    assertEquals((await recipe.run()).match(/"id":\d/g), ['"id":1']);
  },
  "Test a pipeline in CI": async (recipe) => {
    let requests = 0;
    await using api = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      () => Response.json(++requests),
    );
    recipe.replace("rates.example.com", `127.0.0.1:${api.addr.port}`);
    await recipe.run();
    const wrong = recipe.read("orders.yaml").replace("* rate", "+ rate");
    recipe.write("orders.yaml", wrong);
    assertMatch(
      await recipe.shell('conveyor test || echo "exit $?"'),
      /- .*"euros":9}[^]*\+ .*"euros":10.9}[^]*exit 1/,
    );
    assertEquals(requests, 0);
  },
};
