/** A move from MariaDB with a proof. The mirror copies its table without a key again after each write. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { mysqlMissing, MySqlServer } from "../servers/mysql.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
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
    );
    await write(1);
    await moving.mirror();
    await moving.cutover(0, "--prepare", "--verify", "before");
    await write(2);

    const { proof, rows } = await moving.cutover(0, "--verify", "before");
    assertEquals([proof!.tables, rows], [1, 2]);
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
