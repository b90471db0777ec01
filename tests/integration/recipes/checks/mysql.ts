/** The recipe that moves an application from MySQL to PostgreSQL. */
import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { mysqlMissing, MySqlServer } from "../../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

export const checks: RecipeChecks = {
  "Move from MySQL": {
    missing: mysqlMissing("mariadb") ?? postgresMissing,
    async check(recipe) {
      const rights = { superuser: false };
      await using source = await MySqlServer.start({
        flavor: "mariadb",
        ...rights,
      });
      await using target = await PostgresServer.start(rights);
      await source.query(
        "set global log_bin_trust_function_creators = 1",
        "create table Users (ID bigint unsigned auto_increment primary key, IsActive bool, SeenAt datetime)",
        "insert into Users values (7, 1, '2026-01-02 03:04:05')",
      );
      recipe.replace("mysql://ada@localhost/shop", source.url);
      recipe.replace("postgres://ada@localhost/shop", target.url);
      await recipe.shell("conveyor test");
      await recipe.run();
      await recipe.shell("conveyor cutover shop");
      const rows = await target.sql`
        select pg_typeof(ID)::text as id, pg_typeof(SeenAt)::text as time from Users
        where IsActive and SeenAt = '2026-01-02 03:04:05Z'`;
      assertEquals(
        [...rows],
        [{ id: "bigint", time: "timestamp with time zone" }],
      );
      const [added] = await target
        .sql`insert into Users default values returning ID::int`;
      assertEquals(added!.id, 8);
    },
  },
};
