/** The recipe of `conveyor once`. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

export const checks: RecipeChecks = {
  "Load a nightly CSV": {
    missing: postgresMissing,
    async check(recipe) {
      await using server = await PostgresServer.start();
      recipe.replace("postgres://ada@localhost/shop", server.url);
      await recipe.run();
      using local = new DatabaseSync(`${recipe.folder}/shop.db`);
      const query = "select id, status from orders order by id";
      for (
        const rows of [
          local.prepare(query).all(),
          await server.sql.unsafe(query),
        ]
      ) {
        assertEquals(
          rows.map(({ id, status }) => `${id} ${status}`),
          ["007 paid", "008 new"],
        );
      }
    },
  },
};
