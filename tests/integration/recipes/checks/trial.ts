/** The recipes that need no server. */
import { assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { init } from "../../../../lib/cli/commands/init/init.ts";
import { templates } from "../../../../lib/cli/commands/init/templates.ts";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";

export const checks: RecipeChecks = {
  "Start a project": async (recipe) => {
    await recipe.runNext();
    using database = new DatabaseSync(`${recipe.folder}/shop.db`);
    assertEquals(
      database.prepare("select * from orders").all().map(Object.values),
      [
        [1, "ada@example.com", 19.9, "2026-01-30"],
        [3, "eve@example.com", 5.25, "2026-01-31"],
      ],
    );
    assertEquals((await recipe.run()).match(/\w+(?=@example)/g), [
      "ada",
      "eve",
    ]);

    if (!Deno.args.includes("long")) return;
    // The types and the cases of all recipes. "media" needs its service, and "services" its package, so their own checks run them.
    const names = templates.map(({ name }) => name).filter((name) =>
      name !== "media" && name !== "services"
    );
    for (const name of names) {
      init({ words: [name, `${recipe.folder}/all/${name}`], say: () => {} });
    }
    const output = await recipe.shell(
      `${Deno.execPath()} check --quiet all; conveyor test all`,
    );
    assertEquals(
      new Set(output.match(/(?<=^ok +all\/)\w+/gm)),
      new Set(names),
    );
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
