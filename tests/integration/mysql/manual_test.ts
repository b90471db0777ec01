/** Runs the page "MySQL and MariaDB". */
import { assertEquals, assertMatch } from "@std/assert";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const missing = mysqlMissing("mysql") ?? postgresMissing;

testOrSkip(missing, "the manual's page of MySQL", async (t) => {
  await using source = await MySqlServer.start("mysql");
  await using target = await PostgresServer.start();
  await using router = await HostedRouter.start({
    env: {
      MYSQL_URL: source.url.replace("admin:dolphin", "reader:secret"),
      TARGET_URL: target.url,
    },
  });
  const [mirror, changes] = blocksOf(
    "docs/reference/connectors/mysql.md",
    "yaml",
  );
  await source.client(
    blocksOf("docs/reference/connectors/mysql.md", "sql")[0]!,
  );
  const hasSum = (wanted: string) =>
    until(() =>
      target.sql`select sum(total) from shop.orders`
        .then(([row]) => row!.sum === wanted, () => false)
    );
  await source.query(
    "create table orders (id int primary key, total decimal(8, 2))",
    "insert into orders values (1, 9.99)",
  );

  await t.step("writes the changes after apply to a file", async () => {
    const path = `${router.folder}/out/changes.jsonl`;
    await router.apply(changes!);
    await source.query("insert into orders values (2, 11.99)");
    const written = () => Deno.readTextFile(path).catch(() => "");
    await until(async () => (await written()).endsWith("\n"));
    assertEquals(JSON.parse(await written()).after, { id: 2, total: 11.99 });
    assertEquals((await router.ctl("delete", "shop", "--force")).code, 0);
  });

  await t.step("mirrors the rows, and recopy mends the target", async () => {
    await router.apply(mirror!);
    await hasSum("21.98");
    await target.sql`update shop.orders set id = 3, total = 1 where id = 1`;
    assertEquals((await router.ctl("recopy", "shop")).code, 0);
    await hasSum("21.98");
  });

  await t.step("refuses MySQL as a mirror", async () => {
    const refused = await router.tryApply(
      mirror!.replace("postgres:", "mysql:").replace("TARGET_URL", "MYSQL_URL"),
    );
    assertMatch(refused.stderr, /MySQL cannot be the target of a mirror/);
  });
});
