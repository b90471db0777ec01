/**
 * The slow tests of `conveyor verify` for mirrors in ClickHouse, OpenSearch and SQLite. They run only with the
 * argument `long`.
 */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openSearchMissing } from "../servers/opensearch.ts";
import { postgresMissing } from "../servers/postgres.ts";
import { pythonMissing } from "../servers/python_server.ts";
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
