/** Each condition of MySQL and MariaDB is real, and records arrive under it. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `a mirror of a distant ${flavor}, without a superuser`,
    async () => {
      await using source = await MySqlServer.start({
        flavor,
        roundTripMs: 10,
        superuser: false,
      });
      const { url, link } = source;
      await withConnection({ url }, async (db) => {
        link.roundTrips = 0;
        const startMs = performance.now();
        await db.query("create table orders (id int primary key)");
        await db.query("insert into orders values (1), (2)");
        await assertRejects(
          () => db.query("set global binlog_row_metadata = FULL"),
          Error,
          "SUPER",
        );
        assertEquals(link.roundTrips, 3);
        assert(performance.now() - startMs >= 30);
      });

      await using target = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      const mysql = { url, tables: ["shop.*"], existing_rows: true };
      const postgres = { url: target.url, mirror: true };
      await router.apply(JSON.stringify({
        id: "shop",
        enabled: true,
        stages: [
          { id: "read", connector: { mysql } },
          { id: "copy", connector: { postgres } },
        ],
        edges: ["read -> copy"],
      }));
      const ids = () =>
        target.sql`select id from shop.orders order by id`.values().then(
          String,
          String,
        );
      await until(async () => await ids() === "1,2");
      await source.query("update orders set id = 3 where id = 1");
      await until(async () => await ids() === "2,3");
    },
  );
}
