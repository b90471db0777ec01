/**
 * Goal: the remedies of docs/tasks/upgrade.md and CHANGELOG.md work. Method: a release from the Git
 * history leaves the damage or the old form, and the test takes the step of the page.
 */
import { gunzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, file, linesOf, push } from "../fixtures/releases/pipelines.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { copyPhases, said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";

const missing = postgresMissing ?? await releaseMissing("25c9b68");

/** Mirrors `public.items` into `copy.items`. `between` has the stages on the way. */
function mirror(url: string, options = {}, between = {}): string {
  const source = { url, tables: ["public.items"], existing_rows: true };
  const target = { url, mirror: true, table: "copy.{{table}}" };
  return JSON.stringify(chain("shop", {
    read: { connector: { postgres: { ...source, ...options } } },
    ...between,
    copy: { connector: { postgres: target } },
  }));
}

function untilCopied(router: HostedRouter): Promise<void> {
  return untilEqual(router, () => copyPhases(router, "shop"), [
    "public.items following",
  ]);
}

async function serverWithItems(): Promise<PostgresServer> {
  const server = await PostgresServer.start();
  await server.sql.unsafe(`
    create table items (id int primary key, stock int, body text);
    alter table items alter body set storage external;
    insert into items values (1, 5, repeat('x', 9000));
    create schema copy;
    create table copy.items (id int primary key, stock int, body text, size text)`);
  return server;
}

testOrSkip(
  missing,
  "verify --repair fills a computed column that release 4a8bf918 has erased",
  () =>
    withVersions("4a8bf918", async ({ released, present }) => {
      await using server = await serverWithItems();
      const { sql, url } = server;
      const rows = () => sql`select stock, size from copy.items`.values();
      const code = `export default (record) => {
        const { after } = record.json;
        if (after) after.size = after.body ? String(after.body.length) : null;
        return record;
      };`;
      {
        await using router = await HostedRouter.start(released);
        await router.apply(mirror(url, {}, { measure: { function: code } }));
        await untilCopied(router);
        await untilEqual(router, rows, [[5, "9000"]]);
        await sql`update items set stock = 4`;
        await untilEqual(router, rows, [[4, null]]);
        await router.restart("SIGTERM");
      }
      await using router = await HostedRouter.start(present);
      const report = await said(router, "verify", "shop", "--repair");
      assertMatch(report, /Rows repaired: 1/);
      await untilEqual(router, rows, [[4, "9000"]]);
    }),
);

testOrSkip(
  missing,
  "recopy erases a column that was excluded under release d4ace07",
  () =>
    withVersions("d4ace07", async ({ released, present }) => {
      await using server = await serverWithItems();
      const { sql, url } = server;
      const rows = () => sql`select stock from copy.items order by id`.values();
      {
        await using router = await HostedRouter.start(released);
        await router.apply(mirror(url));
        await untilCopied(router);
        await router.apply(mirror(url, { exclude_columns: ["items.stock"] }));
        await router.restart("SIGTERM");
        await sql`insert into items values (2, 6)`;
        await untilEqual(router, rows, [[5], [null]]);
        // A stop stores the cursor. With an older cursor, this version would take the exclusion as new.
        await router.restart("SIGTERM");
      }
      await using router = await HostedRouter.start(present);
      await sql`insert into items values (3, 7)`;
      await untilEqual(router, rows, [[5], [null], [null]]);
      await said(router, "recopy", "shop");
      await untilEqual(router, rows, [[null], [null], [null]]);
    }),
);

testOrSkip(
  missing,
  "a new path ends the plain text that release 25c9b68 wrote into a .gz file",
  () =>
    withVersions("25c9b68", async ({ folder, released, present }) => {
      const into = (path: string) =>
        JSON.stringify(chain("keep", {
          read: { source: "events" },
          out: file({ path }),
        }));
      {
        await using router = await HostedRouter.start(released);
        await router.apply(into("old.jsonl.gz"));
        await push(router, "events", 1, { n: 1 });
      }
      await using router = await HostedRouter.start(present);
      await router.apply(into("new.jsonl.gz"));
      await push(router, "events", 3, { n: 3 });
      assertEquals(linesOf(`${folder}/old.jsonl.gz`), ['{"n":1}']);
      const packed = await Deno.readFile(`${folder}/new.jsonl.gz`);
      assertEquals(gunzipSync(packed).toString(), '{"n":3}\n');
    }),
);

testOrSkip(
  missing,
  "after an upgrade, the last release restores its backup into an empty directory",
  () =>
    withVersions(lastRelease, async ({ folder, released, present }) => {
      let before: string;
      {
        await using router = await HostedRouter.start(released);
        await router.apply(JSON.stringify(chain("kept", {
          read: { source: "events" },
          out: { connector: "log" },
        })));
        before = await said(router, "get", "kept");
        await said(router, "backup", "create", "before");
        await said(router, "backup", "download", "before", "snapshot");
      }
      {
        await using router = await HostedRouter.start(present);
        await said(router, "disable", "kept");
      }
      await Deno.rename(`${folder}/data`, `${folder}/upgraded`);
      await using router = await HostedRouter.start(released);
      await said(router, "backup", "restore", "--file", "snapshot");
      assertEquals(await said(router, "get", "kept"), before);
    }),
);
