/** An excluded column stays out of a mirror when its rows move to another table with a partition. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  mysqlMissing("mariadb") ?? postgresMissing,
  "a table waits after an exchange of partitions",
  async () => {
    await using source = await MySqlServer.start("mariadb");
    await using target = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    const apply = (...exclude_columns: string[]) => {
      const tables = ["shop.*"], postgres = { url: target.url, mirror: true };
      const mysql = {
        url: source.url,
        tables,
        existing_rows: true,
        exclude_columns,
      };
      return router.apply(JSON.stringify({
        id: "shop",
        enabled: true,
        stages: [
          { id: "read", connector: { mysql } },
          { id: "copy", connector: { postgres } },
        ],
        edges: ["read -> copy"],
      }));
    };
    const sales = () =>
      target.sql`select * from shop.sales order by id`.values().then(
        String,
        String,
      );
    await source.query(
      "create table old (id int primary key, card text)",
      "create table sales like old",
      "alter table sales partition by range (id) (partition a values less than (9), partition b values less than (99))",
      "insert old values (1, 'secret')",
      "insert sales values (9, 'open')",
    );
    await apply("old.card");
    await until(async () => await sales() === "9,open");
    await source.query(
      "alter table sales exchange partition a with table old",
      "update sales set id = 2 where id = 1",
    );
    await until(async () =>
      /sales +left out.*excluded column "old.card"/.test(
        (await router.ctl("status", "shop")).stdout,
      )
    );
    assertEquals(await sales(), "9,open");
    await apply("old.card", "sales.card");
    await until(async () => await sales() === "2,,9,");
  },
);
