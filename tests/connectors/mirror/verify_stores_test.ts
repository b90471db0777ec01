/** `conveyor verify` for mirrors in ClickHouse, OpenSearch and SQLite. The tests damage the targets. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openSearchMissing } from "../servers/opensearch.ts";
import { postgresMissing } from "../servers/postgres.ts";
import { pythonMissing } from "../servers/python_server.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import {
  clickHouseTarget,
  openSearchTarget,
  sqliteTarget,
  type StoreTarget,
} from "./stores.ts";
import { difference } from "./targets.ts";
import { longStep, VerifiedMirror } from "./verified_mirror.ts";

interface Damage {
  /** In `orders`, removes row 7, adds row 9999, and changes a digit of `total` in row 8. */
  rows(): Promise<void>;
  /** Removes the target of `Tags`, and adds a row to `orders` whose key is no integer of the source. */
  tables(): Promise<void>;
}

async function steps(
  t: Deno.TestContext,
  target: StoreTarget,
  damage: Damage,
): Promise<void> {
  await using mirror = await VerifiedMirror.start();
  const { sql } = mirror.source;
  await createEveryType(sql);
  await insertEveryValue(sql);
  await mirror.apply(target.connector);

  await t.step("finds every type equal", async () => {
    const { tables } = await mirror.assertSound();
    assertEquals(tables.map(({ table }) => table), [
      "public.Tags",
      "public.every_type",
      "public.orders",
    ]);
    await sql`drop table every_type`;
  });

  await longStep(
    t,
    "raises no false alarm in 20 runs under writes",
    () => mirror.assertSoundUnderWrites(),
  );

  await t.step("names wrong rows under writes, and repairs them", async () => {
    await using _ = mirror.writes();
    await damage.rows();
    await mirror.assertMends([
      'public.orders {"id":7} missing',
      'public.orders {"id":8} different total',
      'public.orders {"id":9999} extra',
    ]);
  });

  await longStep(
    t,
    "copies a table that is lost, or has an impossible key",
    async () => {
      await mirror.assertSound();
      await damage.tables();
      const { code, repaired } = await mirror.verify("--repair");
      assertEquals([code, repaired], [0, 1201]);
      assertEquals(await difference(sql, target), undefined);
    },
  );
}

testOrSkip(postgresMissing, "verify of SQLite", async (t) => {
  await using target = sqliteTarget();
  const run = (sql: string) => () => Promise.resolve(target.file.exec(sql));
  await steps(t, target, {
    rows: run(`
      insert into public_orders (id) values (9999);
      delete from public_orders where id = 7;
      update public_orders set total = total || '1' where id = 8`),
    tables: run(
      "insert into public_orders (id) values (1099511627776); drop table public_Tags",
    ),
  });
});

testOrSkip(
  postgresMissing ?? pythonMissing,
  "verify of ClickHouse",
  async (t) => {
    await using target = await clickHouseTarget();
    const add = (id: string) =>
      target.sql(`INSERT INTO public_orders (id) VALUES (${id})`);
    await steps(t, target, {
      rows: async () => {
        await add("9999");
        const now = "SETTINGS mutations_sync = 1";
        await target.sql(
          `ALTER TABLE public_orders DELETE WHERE id = 7 ${now}`,
        );
        await target.sql(
          `ALTER TABLE public_orders UPDATE total = total + toDecimal64('0.01', 2) WHERE id = 8 ${now}`,
        );
      },
      tables: async () => {
        await add("1099511627776");
        await target.sql("DROP TABLE public_Tags");
      },
    });
  },
);

testOrSkip(
  postgresMissing ?? openSearchMissing,
  "verify of OpenSearch",
  async (t) => {
    await using target = await openSearchTarget();
    const { server } = target;
    await steps(t, target, {
      rows: async () => {
        await server.ask("DELETE", "public.orders/_doc/7");
        await server.ask("PUT", "public.orders/_doc/9999", { id: 9999 });
        await server.ask("POST", "public.orders/_update/8", {
          doc: { total: "123456789012345678.91" },
        });
      },
      tables: async () => {
        await server.ask("PUT", "public.orders/_doc/007", { id: 7 });
        await server.ask("DELETE", "public.tags");
      },
    });
  },
);
