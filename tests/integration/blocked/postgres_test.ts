/** A blocked pipeline keeps no statement and no shutdown of PostgreSQL waiting, and loses nothing. */
import { assert, assertEquals } from "@std/assert";
import { isAwaited } from "../../../lib/connectors/postgres/query/watch.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { BlockedSink, manyRows, passes, rowBytes } from "./blocked_sink.ts";

shortenPolls();
const isLong = Deno.args.includes("long");
const version = isLong ? 18 : undefined;
const columns = "(id int primary key, note text)";
const fill = (table: string) =>
  `insert into ${table} select n, repeat('x', ${rowBytes}) from generate_series(1, ${manyRows}) n`;

/** Waits until this many sessions cannot send. */
function untilWaiting(
  { superuser }: PostgresServer,
  count: number,
): Promise<void> {
  return until(async () =>
    (await superuser`select from pg_stat_activity
      where wait_event in ('WalSenderWriteData', 'ClientWrite') and now() - query_start > '1s'`)
      .length >=
    count
  );
}

for (const mode of ["fast", "smart"] as const) {
  testOrSkip(
    postgresMissing,
    `blocked sources leave at a ${mode} shutdown, and then deliver all`,
    async () => {
      await using server = await PostgresServer.start({ version });
      await using sink = await BlockedSink.start();
      const run = (text: string) => server.sql.unsafe(text);
      // Only one kind of socket has TLS above it.
      const url = `${server.url}?sslmode=${
        mode === "fast" ? "require" : "disable"
      }`;
      await run(
        `create table few ${columns}; create table many ${columns}; create table old ${columns}; ${
          fill("old")
        }`,
      );
      await sink.add("reads", { postgres: { url, tables: ["few"] } });
      await sink.add("full", { postgres: { url, tables: ["many"] } });
      await sink.add("copy", {
        postgres: { url, tables: ["old"], existing_rows: true },
      });
      await sink.add("query", { postgres: { url, query: "table old" } });
      await run("insert into few values (1, '')");
      await run(fill("many"));
      await sink.reached();
      await untilWaiting(server, 2);
      await passes(server.shutDown(mode));
      await server.restart();
      await run("insert into few values (2, '')");
      await sink.delivers({
        reads: 2,
        full: manyRows,
        copy: manyRows,
        query: manyRows,
      });
    },
  );
}

if (isLong) {
  testOrSkip(
    postgresMissing,
    "a commit with NOTIFY ends no held query",
    async () => {
      await using server = await PostgresServer.start({ version });
      await server.restart(
        "synchronous_commit=local",
        "synchronous_standby_names=nobody",
      );
      const { sql, url } = server;
      const committed = sql.unsafe(
        "set local synchronous_commit = on; create table t (); notify news",
      ).execute();
      const held = "from pg_stat_activity where wait_event = 'SyncRep'";
      await until(async () => (await sql.unsafe(`select ${held}`)).length > 0);
      const awaited = await isAwaited({ url, tls: undefined }, "0");
      await sql.unsafe(`select pg_cancel_backend(pid) ${held}`);
      await committed;
      assertEquals(awaited, false);
    },
  );

  testOrSkip(
    postgresMissing,
    "behind a balancer that has dropped the server, only a blocked source leaves",
    async () => {
      await using server = await PostgresServer.start({ version });
      await using proxy = new TcpProxy(server.port);
      await using blocked = await BlockedSink.start();
      await using healthy = await BlockedSink.start();
      const url = server.url.replace(`${server.port}`, `${proxy.port}`);
      const source = { postgres: { url, tables: ["t"] } };
      healthy.isOpen = true;
      await server.sql.unsafe(`create table t ${columns}`);
      await blocked.add("blocked", source);
      await healthy.add("healthy", source);
      await server.sql`insert into t values (1, '')`;
      await Promise.all([blocked.reached(), healthy.reached()]);
      const nowhere = freePort();
      proxy.route = () => nowhere;
      await until(async () => await server.count("pg_stat_replication") === 1);
      await server.sql`insert into t values (2, '')`;
      await healthy.delivers({ healthy: 2 });
      await passes(server.shutDown("fast"));
      await server.restart();
      proxy.route = () => server.port;
      await blocked.delivers({ blocked: 2 });
    },
  );

  testOrSkip(
    postgresMissing,
    "the application migrates, vacuums and drops databases beside blocked sources",
    async () => {
      await using server = await PostgresServer.start({
        version,
        superuser: false,
      });
      await using sink = await BlockedSink.start();
      const run = (text: string) => server.superuser.unsafe(text);
      const { url } = server;
      await server.sql.unsafe(
        `create table changed ${columns}; create table copied ${columns}; create table queried ${columns};
      create table dead (id int); ${fill("copied")}; ${fill("queried")}`,
      );
      const vacuums = async () => {
        await run("insert into dead values (1); delete from dead");
        await until(async () => {
          await run("vacuum dead");
          return (await run("select where pg_relation_size('dead') = 0"))
            .length >
            0;
        });
      };
      const dropsDatabase = async () => {
        await run("create database other");
        await passes(run("drop database other"));
      };
      await sink.add("changes", { postgres: { url, tables: ["changed"] } });
      await sink.add("copy", {
        postgres: { url, tables: ["copied"], existing_rows: true },
      });
      await run(fill("changed"));
      await sink.reached();
      await untilWaiting(server, 1);
      await passes(run("alter table changed add more int; truncate changed"));
      await passes(run("create index concurrently on copied (id)"));
      await passes(
        run(
          "alter table copied set (fillfactor = 90), alter note drop default",
        ),
      );
      await vacuums();
      await dropsDatabase();

      const query = { url, query: "select id, note from queried" };
      const queries = {
        dropped: [query, dropsDatabase],
        altered: [query, () => passes(run("alter table queried add more int"))],
        vacuumed: [{ ...query, cursor: "id", key: ["id"] }, vacuums],
      } as const;
      const counts: Record<string, number> = {
        changes: manyRows,
        copy: manyRows,
      };
      for (const [id, [postgres, work]] of Object.entries(queries)) {
        await sink.add(id, { postgres });
        await sink.reached();
        await untilWaiting(server, 1);
        await work();
        counts[id] = manyRows;
      }
      await sink.delivers(counts);
    },
  );

  testOrSkip(
    postgresMissing,
    "a mirror waits for a locked table with one session, and its source leaves",
    async () => {
      await using source = await PostgresServer.start({ version });
      await using target = await PostgresServer.start({ version });
      await using router = await EmbeddedRouter.start();
      await source.sql.unsafe(
        `create table t ${columns}; insert into t values (0, '')`,
      );
      const read = { url: source.url, tables: ["t"], existing_rows: true };
      await router.apply(JSON.stringify({
        id: "p",
        enabled: true,
        stages: [
          { id: "read", connector: { postgres: read } },
          {
            id: "copy",
            connector: { postgres: { url: target.url, mirror: true } },
          },
        ],
        edges: ["read -> copy"],
      }));
      await until(async () => await target.count("t").catch(() => 0) === 1);
      await target.sql.begin(async (locking) => {
        await locking`lock t`;
        await source.sql.unsafe(fill("t"));
        await untilWaiting(source, 1);
        await passes(source.sql`create index concurrently on t (id)`);
        await passes(source.shutDown("smart"));
        await source.restart();
        const waiters = new Set<number>();
        await until(async () => {
          const waiting = await target
            .sql`select pid from pg_locks where not granted`;
          assert(waiting.length <= 1);
          for (const { pid } of waiting) waiters.add(pid);
          return waiters.size >= 4;
        });
      });
      const { code, stdout, stderr } = await router.ctl("verify", "p");
      assertEquals(code, 0, stdout + stderr);
      assertEquals(await target.count("t"), manyRows + 1);
    },
  );

  testOrSkip(
    postgresMissing,
    "a run of once that is blocked at its end holds no snapshot, and moves its slot",
    async () => {
      await using server = await PostgresServer.start({ version });
      using folder = new OnceFolder();
      const { sql, url } = server;
      await sql.unsafe(
        `create table t ${columns}; create table copy (id int unique)`,
      );
      const write = { url, table: "copy", columns: { id: "json.after.id" } };
      folder.pipeline({
        read: { connector: { postgres: { url, tables: ["t"], slot: "runs" } } },
        write: { connector: { postgres: write } },
      });
      await folder.once("--data-dir data");
      await sql`insert into t values (0, '')`;
      let run!: Promise<unknown>, lsn!: string;
      await sql.begin(async (locking) => {
        await locking`insert into copy values (0)`;
        run = folder.once("--data-dir data");
        await until(async () =>
          (await sql`select from pg_locks where not granted`).length > 0
        );
        await sql.unsafe(fill("t"));
        [{ lsn }] = await sql<
          [{ lsn: string }]
        >`select confirmed_flush_lsn as lsn from pg_replication_slots`;
        const [{ end }] = await sql<
          [{ end: string }]
        >`select pg_current_wal_lsn() as end`;
        await until(async () =>
          (await sql`select from pg_stat_replication where sent_lsn >= ${end} and backend_xmin is null`)
            .length > 0
        );
        await locking`delete from copy`;
      });
      await run;
      assertEquals(
        (await sql`select from pg_replication_slots where confirmed_flush_lsn > ${lsn}`)
          .length,
        1,
      );
      await folder.once("--data-dir data");
      assertEquals(await server.count("copy"), manyRows + 1);
    },
  );
}
