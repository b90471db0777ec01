/** A move from MariaDB with a proof. The mirror copies its table without a key again after each write. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { MySqlMoving } from "./mysql_moving.ts";

shortenPolls();

const flavor = "mariadb";

testOrSkip(
  mysqlMissing(flavor) ?? postgresMissing,
  "a proof outlives a write to a table without a key",
  async () => {
    await using from = await MySqlServer.start({ flavor, superuser: false });
    await using server = await PostgresServer.start({ superuser: false });
    await using router = await EmbeddedRouter.start();
    await using moving = await MySqlMoving.create("shop", router, from, server);
    const write = (n: number) =>
      moving.source(
        `insert into orders values (${n})`,
        `insert into notes values (${n})`,
      );
    await moving.source(
      "create table orders (id int primary key)",
      "create table notes (n int)",
      "create table `Odd Name` (id int primary key)",
    );
    await write(1);
    await moving.mirror({}, { lower_case: true });
    await moving.cutover(0, "--prepare", "--verify", "before");
    await write(2);

    const before = ["--verify", "before"];
    await moving.target`insert into orders values (7)`;
    assertStringIncludes(
      (await moving.cutover(78, ...before)).stderr,
      "wrong rows in shop.orders",
    );
    await moving.target`delete from orders where id = 7`;
    await moving.cutover(0, "--prepare", ...before);
    await moving.source("insert into orders values (4), (5)");

    const { proof, rows, since_proof } = await moving.cutover(0, ...before);
    assertEquals([proof!.tables, rows], [2, 2]);
    assertEquals(since_proof, { changed_rows: 2, doubted: [] });
    assertEquals(await moving.texts("select tgname from pg_trigger"), []);
    assertEquals(
      await moving.texts(
        "select attname from pg_stats where tablename = 'orders'",
      ),
      ["id"],
    );
    assertEquals(
      await moving.texts(
        "select concat(id, n) from orders join notes on n = id order by 1",
      ),
      ["11", "22"],
    );
    await moving.cutover(0);
    await write(3);
    assertStringIncludes(
      (await router.ctl("delete", "shop")).stderr,
      "lacks these changes: table shop.orders, table shop.notes",
    );
  },
);
