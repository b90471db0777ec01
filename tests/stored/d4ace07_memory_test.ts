/**
 * Goal: this version finds a loss that only the memory of release d4ace07 can show. Method: the release
 * comes from the Git history, and stores what it has seen. The loss happens while no router runs.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { postgresCopies } from "../contract/mirrors/postgres.ts";
import { sqliteCopies } from "../contract/mirrors/sqlite.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { shopMirror } from "../fixtures/releases/half_copy.ts";
import { chain } from "../fixtures/releases/pipelines.ts";
import {
  copyPhases,
  said,
  storedText,
  untilEqual,
} from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { SqliteFile } from "../integration/sqlite/file.ts";

const missing = postgresMissing ?? await releaseMissing("d4ace07");

const items = { schema: "public", name: "items" };

/** The cluster remembers a position for PostgreSQL, and a mark of each table for SQLite. */
const targets = {
  postgres: async (open: AsyncDisposableStack) =>
    postgresCopies(open.use(await PostgresServer.start())),
  sqlite: (open: AsyncDisposableStack) =>
    sqliteCopies(open.use(new SqliteFile())),
};

for (const [name, copiesIn] of Object.entries(targets)) {
  testOrSkip(
    missing,
    `a mirror into ${name} stops if the target has lost a write of release d4ace07`,
    () =>
      withVersions("d4ace07", async ({ released, present }) => {
        await using open = new AsyncDisposableStack();
        const source = open.use(await PostgresServer.start());
        const copies = await copiesIn(open);
        const { sql } = source, env = { SOURCE_URL: source.url };
        const ids = async () =>
          (await copies.read(items, ["id"])).flat().sort();
        await sql`create table items (id int primary key)`;
        await sql`insert into items values (1)`;
        {
          await using router = await HostedRouter.start({ ...released, env });
          await router.apply(
            shopMirror({ [name]: { ...copies.options, mirror: true } }),
          );
          await untilEqual(router, () => copyPhases(router, "shop"), [
            "public.items following",
          ]);
          // After a restart, no save of the memory is pending.
          await router.restart("SIGTERM");
          const restore = await copies.backUp!(items);
          const stored = () => storedText(router, "shop/copy");
          const before = await stored();
          await sql`insert into items values (2)`;
          await untilEqual(router, ids, ["1", "2"]);
          await until(async () => await stored() !== before);
          await untilCursorPasses(source);
          await router[Symbol.asyncDispose]();
          await restore();
        }
        await sql`insert into items values (3)`;

        await using router = await HostedRouter.start({ ...present, env });
        await router.process.line("Run: conveyor recopy shop");
        assertEquals(await ids(), ["1"]);
        await said(router, "recopy", "shop");
        await untilEqual(router, ids, ["1", "2", "3"]);
      }),
  );
}

testOrSkip(
  missing,
  "a source reports a table that has left its publication since release d4ace07 has seen it",
  () =>
    withVersions("d4ace07", async ({ released, present }) => {
      await using source = await PostgresServer.start();
      const { sql, url } = source;
      await sql.unsafe(`
        create table stays (id int primary key);
        create table leaves (id int primary key);
        create publication mine for table stays, leaves`);
      {
        await using router = await HostedRouter.start(released);
        await router.apply(JSON.stringify(chain("own", {
          read: { connector: { postgres: { url, publication: "mine" } } },
          out: { connector: "log" },
        })));
        await sql`insert into leaves values (1)`;
        await untilEqual(router, () => router.logged.length, 1);
      }
      await sql`alter publication mine drop table leaves`;

      await using router = await HostedRouter.start(present);
      await router.process.line("Gap found");
      const gaps = JSON.parse(await said(router, "gaps", "-o", "json"));
      assertEquals(gaps.length, 1);
      assertMatch(gaps[0].what, /changes of leaves are not read/);
    }),
);

/** Waits until the source will not send the present rows again, which would mend the target. */
async function untilCursorPasses({ sql }: PostgresServer): Promise<void> {
  const [{ lsn } = {}] = await sql`select pg_current_wal_lsn()::text as lsn`;
  await until(async () =>
    (await sql`select from pg_replication_slots where confirmed_flush_lsn >= ${lsn}::pg_lsn`)
      .length > 0
  );
}
