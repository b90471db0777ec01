/** The recipe with a lookup in a database. */
import { assertEquals } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

export const checks: RecipeChecks = {
  "Enrich from a table": {
    missing: postgresMissing,
    check: async (recipe) => {
      await using server = await PostgresServer.start();
      await server.sql.unsafe(`
        create table customers (id int primary key, name text, zip text);
        insert into customers values (7, 'Ann', '01067')`);
      recipe.replace("postgres://ada@localhost/shop", server.url);
      await recipe.run();
      using database = new DatabaseSync(`${recipe.folder}/orders.db`);
      assertEquals(
        database.prepare("select * from orders").all().map(Object.values),
        [[1, "Ann", "01067"], [2, null, null]],
      );
    },
  },
};
