/** The recipe of a query with a cursor, and its advice for deletes. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

export const checks: RecipeChecks = {
  "Copy what is new from a query": {
    missing: postgresMissing,
    async check(recipe) {
      await using server = await PostgresServer.start();
      const { sql } = server, path = `${recipe.folder}/sync.yaml`;
      await sql.unsafe(
        `create table orders (id int primary key, total numeric(9, 2), updated_at timestamptz default now());
        insert into orders values (1, 9.5), (2, 20);
        create user ada password 'lovelace'; grant select on orders to ada`,
      );
      recipe.replace(
        "postgres://ada@localhost/shop",
        server.url.replace("postgres:elephant", "ada:lovelace"),
      );
      const copied = (): string[] => {
        using local = new DatabaseSync(`${recipe.folder}/shop.db`);
        return local.prepare("select * from orders order by id").all()
          .map(({ id, total }) => `${id} ${total}`);
      };
      await recipe.runNext();
      await sql`update orders set total = 12.25, updated_at = now() where id = 1`;
      await recipe.run();
      assertEquals(copied(), ["1 12.25", "2 20"]);

      await sql`delete from orders where id = 1`;
      Deno.writeTextFileSync(
        path,
        Deno.readTextFileSync(path).replace(/ *cursor: .*\n/, "").replace(
          "on_conflict: update",
          "replace: true",
        ),
      );
      await recipe.shell("conveyor once sync.yaml --data-dir state");
      assertEquals(copied(), ["2 20"]);
    },
  },
};
