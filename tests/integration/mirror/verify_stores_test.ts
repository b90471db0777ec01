/**
 * The slow tests of `conveyor verify` for mirrors in ClickHouse, OpenSearch and SQLite. They run only with the
 * argument `long`.
 */
import { assertEquals } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { openSearchMissing } from "../../fixtures/servers/opensearch.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { pythonMissing } from "../../fixtures/servers/python_server.ts";
import {
  clickHouseTarget,
  openSearchTarget,
  sqliteTarget,
  type StoreTarget,
} from "./stores.ts";
import { difference } from "./targets.ts";
import { VerifiedMirror } from "./verified_mirror.ts";

const isLong = Deno.args.includes("long");

/** `damage` removes the target of `Tags`, and adds a row to `orders` whose key is no integer of the source. */
async function steps(
  t: Deno.TestContext,
  target: StoreTarget,
  damage: () => unknown,
): Promise<void> {
  await using mirror = await VerifiedMirror.start();
  const { sql } = mirror.source;
  await mirror.apply(target.connector);

  await mirror.assertSound();
  await t.step(
    "raises no false alarm in 20 runs under writes",
    () => mirror.assertSoundUnderWrites(),
  );

  await t.step(
    "copies a table that is lost, or has an impossible key",
    async () => {
      await mirror.assertSound();
      await damage();
      const { code, repaired } = await mirror.verify("--repair");
      assertEquals([code, repaired], [0, 1201]);
      assertEquals(await difference(sql, target), undefined);
    },
  );
}

if (isLong) {
  testOrSkip(postgresMissing, "verify of SQLite", async (t) => {
    await using target = sqliteTarget();
    await steps(t, target, () =>
      target.file.exec(
        "insert into public_orders (id) values (1099511627776); drop table public_Tags",
      ));
  });

  testOrSkip(
    postgresMissing ?? pythonMissing,
    "verify of ClickHouse",
    async (t) => {
      await using target = await clickHouseTarget();
      await steps(t, target, async () => {
        await target.sql(
          "INSERT INTO public_orders (id) VALUES (1099511627776)",
        );
        await target.sql("DROP TABLE public_Tags");
      });
    },
  );

  testOrSkip(
    postgresMissing ?? pythonMissing,
    "a repair ends the problem of a replaced target",
    async () => {
      await using target = await clickHouseTarget();
      await using mirror = await VerifiedMirror.start();
      await using admin = await AdminClient.connect(mirror.router.url);
      const isOpen = async () =>
        (await admin.problems()).open.some((it) =>
          it.subject === "replaced_target"
        );
      const { sql } = mirror.source;
      // This server gives the tables of its default database no UUID.
      await target.sql("CREATE DATABASE shop ENGINE Atomic");
      await mirror.apply({
        clickhouse: { url: target.url, database: "shop", mirror: true },
      });
      await mirror.assertSound();
      await sql`update orders set share = 1 where id = 2`;
      await mirror.assertSound();
      await target.sql("CREATE TABLE shop.twin AS shop.public_orders");
      await target.sql(
        "INSERT INTO shop.twin SELECT * FROM shop.public_orders WHERE id > 1",
      );
      await target.sql("EXCHANGE TABLES shop.twin AND shop.public_orders");
      await until(async () => {
        await sql`update orders set share = share + 1 where id = 2`;
        return await isOpen();
      });
      assertEquals((await mirror.verify("--repair")).repaired, 1);
      await until(async () => !await isOpen());
    },
  );

  testOrSkip(
    postgresMissing ?? openSearchMissing,
    "verify of OpenSearch",
    async (t) => {
      await using target = await openSearchTarget();
      await steps(t, target, async () => {
        await target.server.ask("PUT", "public.orders/_doc/007", { id: 7 });
        await target.server.ask("DELETE", "public.tags");
      });
    },
  );
}
