/**
 * Goal: a failover costs a mirror no copy, unless its target may have changes that the new primary lacks.
 * Method: the router gets an older data directory back, as if it had died before it stored its cursor.
 * MySQL runs with the argument `long`.
 */
import { cpSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { SqliteFile } from "../sqlite/file.ts";

for (
  const flavor of Deno.args.includes("long") ? flavors : ["mariadb"] as const
) {
  testOrSkip(mysqlMissing(flavor), `a failover of ${flavor}`, async (t) => {
    await using first = await MySqlServer.start(flavor);
    await using second = await first.startReplica();
    await using router = await HostedRouter.start({
      args: ["--data-dir", "data"],
    });
    using file = new SqliteFile();
    const mirror = ({ url }: MySqlServer) =>
      router.apply(JSON.stringify({
        id: "shop",
        enabled: true,
        stages: [
          {
            id: "read",
            connector: {
              mysql: { url, tables: ["items"], existing_rows: true },
            },
          },
          {
            id: "copy",
            connector: { sqlite: { path: file.path, mirror: true } },
          },
        ],
        edges: ["read -> copy"],
      }));
    const has = (ids: string) =>
      until(
        () => `${file.values("select id from shop_items order by id")}` === ids,
        50,
      );
    const logged = (text: string) =>
      router.process.lines.filter((line) => line.includes(text)).length;
    await first.query(
      "create table items (id int primary key)",
      "insert into items values (1)",
    );
    await mirror(first);
    await until(async () =>
      /following/.test((await router.ctl("status", "shop")).stdout)
    );

    await t.step("without a loss needs no copy", async () => {
      await first.query("insert into items values (2)");
      await has("1,2");
      await second.catchUp(first);
      await first.kill();
      await router.process.line("Pull from source failed");
      await second.promote();
      await second.query("insert into items values (3)");
      await mirror(second);
      await has("1,2,3");
      assertEquals([logged("Table copied"), logged("copied again")], [1, 0]);
    });

    await t.step(
      "removes lost changes that the cursor does not show",
      async () => {
        await first.restart();
        await first.follow(second);
        await first.catchUp(second);
        await first.promote();
        const data = `${router.folder}/data`, older = `${router.folder}/older`;
        await router.restart(
          "SIGKILL",
          () => cpSync(data, older, { recursive: true }),
        );
        await second.query("insert into items values (4)");
        await has("1,2,3,4");
        await router.restart("SIGKILL", async () => {
          await second.kill();
          Deno.removeSync(data, { recursive: true });
          Deno.renameSync(older, data);
        });
        await first.query("insert into items values (5)");
        await mirror(first);
        await has("1,2,3,5");
        assertEquals(logged("copied again"), 1);
      },
    );
  });
}
