/** The recipes with imports, `hosts` and `every`. */
import { assertEquals } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import type { Recipe, RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { LoopbackApi } from "../../../fixtures/mocks/loopback_api.ts";

function useApi(recipe: Recipe, { url, host }: LoopbackApi): void {
  recipe.replace("https://api.example.com", url);
  recipe.replace("api.example.com", `"${host}"`);
}

export const checks: RecipeChecks = {
  "Validate with zod": async (recipe) => {
    await recipe.run();
    assertEquals(
      recipe.read("valid.jsonl"),
      '{"id":1,"email":"ann@example.com"}\n',
    );
  },
  "Enrich from an API": async (recipe) => {
    let badPath = "";
    await using api: LoopbackApi = new LoopbackApi(({ pathname }) =>
      Response.json(
        { name: "Ann" },
        {
          status: api.requests.length === 1
            ? 429
            : pathname === badPath
            ? 400
            : pathname === "/customers/7"
            ? 200
            : 404,
        },
      )
    );
    useApi(recipe, api);
    await recipe.run();
    assertEquals(
      recipe.read("enriched.jsonl"),
      '{"id":1,"customer_id":7,"name":"Ann"}\n{"id":2,"customer_id":8}\n',
    );
    badPath = "/customers/7";
    await recipe.shell("rm enriched.jsonl; ! conveyor once enrich.yaml");
    assertEquals(recipe.read("enriched.jsonl"), '{"id":2,"customer_id":8}\n');
  },
  "Load a paged API into a table": async (recipe) => {
    const tickets = [1, 2, 3, 4, 5].map((id) => ({ id }));
    await using api = new LoopbackApi(({ searchParams }, { headers }) =>
      headers.get("authorization") === "Bearer s3cret"
        ? Response.json(
          tickets.slice(Number(searchParams.get("after"))).slice(0, 2),
        )
        : new Response(null, { status: 401 })
    );
    useApi(recipe, api);
    await recipe.run();
    tickets.push({ id: 6 });
    api.requests.length = 0;
    await recipe.shell("conveyor once tickets.yaml --data-dir state");
    assertEquals(api.requests, ["/tickets?after=5", "/tickets?after=6"]);
    using database = new DatabaseSync(`${recipe.folder}/tickets.db`);
    assertEquals(
      database.prepare("select id from tickets order by id").all()
        .map(({ id }) => ({ id })),
      tickets,
    );
  },
};
