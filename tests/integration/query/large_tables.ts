/** Reads tables of PostgreSQL that are large enough for blocks, and for several connections. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { range, Runs } from "./runs.ts";
import { assertSameBothWays } from "./snapshots.ts";

const times = [
  ...["2026-01-31 10:00:00.5+02", "0001-01-01 00:00+00", "12345-01-01 00:00"],
  ...["0044-03-15 12:00 BC", "infinity", "-infinity"],
];
const floats = ["1e30", "-0", "0.1", "NaN", "-Infinity"];
const values = {
  "boolean": ["t", "f"],
  "smallint": ["-32768"],
  "bigint": ["9223372036854775807"],
  "real": floats,
  "float8": floats,
  "numeric": floats,
  "kinds.price": ["-1.50", "NaN"],
  "text": ["", "\\N", "\\.", '\b\t\n\v\f\r\x01"\\', "Zoë 😀", "null"],
  "char(3)": ["abc", "a", "\t"],
  '"char"': ["a"],
  "bytea": ["\\x005c0aff", ""],
  "uuid": ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
  "json": ['{"a":\r\n\t"\\n"}', "null", '"null"', " 1"],
  "jsonb": ["null", '{"a": null}', '"\\\\"'],
  "date": times,
  "timestamp": times,
  "timestamptz": times,
  "time": ["24:00"],
  "timetz": ["10:00+00"],
  "interval": ["1 year -2 seconds"],
  "tstzrange": ["[2026-01-31 10:00+00,)"],
  "oid": ["7"],
  "money": ["1.5"],
  "int[]": ["{}", "{{1},{NULL}}", "[0:0]={1}"],
  "text[]": ['{"a\tb","\\\\"}'],
  "timestamptz[]": ['{"2026-01-31 10:00+00"}'],
  "kinds.price[]": ["{1.5}"],
};

const kinds = `create schema kinds; create domain kinds.price as numeric(6, 2);
  create table kinds.a as select 1 as n;
  create table kinds.b as select ${
    Object.entries(values).map(([type, texts], n) =>
      `(array[${texts.map((it) => `'${it}'`)}])[n % ${
        texts.length + 1
      }]::${type} as c${n}`
    )
  }, repeat('x', case n when 700 then 1000000 else 100 end) as note from generate_series(1, 1000) n;
  create view kinds.c as select c16::text as local, c16 from kinds.b;
  create table kinds.d as select 2 as n`;

const rows = 40_000;
/** The order of the partitions is neither that of their names, nor of their ids. */
const big = `create role copier login password 'elephant'; create schema big;
  create table big.events (id int, note text) partition by range (id);
  create table big.events_a partition of big.events default;
  create table big.events_b partition of big.events for values from (1) to (30000);
  create table big.events_c partition of big.events for values from (-9) to (0);
  insert into big.events select n, repeat('x', 1000) from generate_series(1, ${rows}) n;
  create index newest on big.events_a (id);
  create table big.last as select ${rows + 1} as id;
  grant usage on schema big to copier; grant select on all tables in schema big to copier`;

export async function readLargeTables(
  t: Deno.TestContext,
  server: PostgresServer,
): Promise<void> {
  const { sql } = server, all = range(1, rows + 1);
  const at = (url: string) => ({ connector: "postgres", options: { url } });
  const copier = server.directUrl.replace("postgres:e", "copier:e");
  const runsOf = (url = copier, options = {}) =>
    new Runs(at(url), { snapshot: ["big.*"], ...options }).withBlocks();
  const sessions = async (role = "copier") =>
    (await sql`select pid from pg_stat_activity
      where usename = ${role} and backend_xmin is not null and pid <> pg_backend_pid() order by backend_start`)
      .map(({ pid }) => pid);
  const untilSessions = (count: number, role?: string) =>
    until(async () => (await sessions(role)).length === count);
  /** Runs `act` once, while the read waits after its first event. */
  const once = (act: () => Promise<unknown>) => {
    let done: Promise<unknown> | undefined;
    return () => done ??= act();
  };
  await sql.unsafe(`${kinds}; ${big}`);

  await t.step(
    "blocks stand for the same records, in each time zone",
    async () => {
      for (const zone of ["UTC", "Asia/Kolkata"]) {
        const { lines, stage } = await assertSameBothWays(
          at(`${server.directUrl}?TimeZone=${zone}`),
          { snapshot: ["kinds.*", "kinds.c"] },
        );
        assertEquals(lines.split("\n").length, 2_001);
        assertMatch(`${stage.logged}`, /null of JSON.*padding/s);
        // A sink would store these as they are.
        assertEquals(lines.match(/\tnull\t/g)?.length, 143);
        assertMatch(lines, /\t2026-01-31 08:00:00.5\+00\t/);
      }
    },
  );

  await t.step("what a block cannot express goes as records", async () => {
    await sql`create database ascii encoding 'SQL_ASCII' template template0`;
    const other = server.clientOf("ascii");
    await other.unsafe(
      `create view bytes as select E'\\xe9' as text; create view spaced as select E'\\n null'::json;
      create view typed as select '7' as n`,
    ).finally(() => other.end());
    const { lines } = await assertSameBothWays(
      at(server.directUrl.replace(/postgres$/, "ascii")),
      { snapshot: ["bytes", "spaced", "typed"], types: { n: "integer" } },
    );
    assertEquals(lines, "");
  });

  await t.step(
    "four connections read one snapshot in order, while a migration waits",
    async () => {
      await using runs = runsOf();
      let migration: Promise<unknown> | undefined;
      const ids = await runs.ids(
        Infinity,
        once(async () => {
          await untilSessions(4);
          await sql`update big.events set id = id + 1 where id % 100 = 0`;
          migration = sql`alter table big.events add extra int`.execute();
        }),
      );
      assertEquals(ids, all);
      await migration;
      await sql.unsafe(
        `truncate big.events; insert into big.events select n, repeat('x', 1000) from generate_series(1, ${rows}) n`,
      );
    },
  );

  await t.step(
    "a connection that would wait behind a migration gives up",
    async () => {
      await using runs = runsOf();
      // The source asks this after its locks, and before it opens further connections.
      const answer = Promise.withResolvers();
      Object.assign(runs.stage, { sinksBehind: () => answer.promise });
      const waiting = (count: number) =>
        until(async () =>
          (await sql`select from pg_locks where not granted`).length === count
        );
      const read = runs.ids(Infinity, once(() => waiting(4)));
      await until(async () =>
        (await sql`select from pg_locks where relation = 'big.newest'::regclass`)
          .length > 0
      );
      const migration = sql`reindex index big.newest`.execute();
      await waiting(1);
      answer.resolve({ takeBlocks: true });
      assertEquals([await read, runs.stage.logged], [all, []]);
      await migration;
    },
  );

  await t.step(
    "a limit of connections is left some room, and a partition needs its own right",
    async () => {
      const most = async (runs: Runs, atLeast: number) => {
        let count = 0;
        await untilSessions(0);
        const ids = await runs.ids(Infinity, async () => {
          if (count === 0) await untilSessions(atLeast);
          count = Math.max(count, (await sessions()).length);
        });
        assertEquals([ids, runs.stage.logged, count], [all, [], atLeast]);
      };
      await sql`alter role copier connection limit 5`;
      await most(runsOf(), 2);
      await sql`alter role copier connection limit -1`;
      await sql`revoke select on big.events_a from copier`;
      await most(runsOf(), 1);
      await sql`grant select on big.events_a to copier`;
    },
  );

  await t.step(
    "behind a stalled sink, the connections of a pooler are given back",
    async () => {
      await using runs = runsOf(server.url);
      const joined = once(() => untilSessions(4, "postgres"));
      const stalled = once(() => untilSessions(1, "postgres"));
      const ids = await runs.ids(Infinity, async () => {
        await joined();
        // A range has 128 pages of 7 rows, and the empty partition has range 0.
        const number = 1 + Math.floor(runs.records.length / (128 * 7));
        // With 2, 3 or 4 connections in turn, these are not for the first.
        if ([11, 13, 17, 19].includes(number)) await stalled();
      });
      assertEquals(ids, all);
    },
  );

  await t.step(
    "a killed connection or a renamed schema ends the read",
    async () => {
      const faults = {
        "terminating connection|closed|reset|Broken pipe": async () =>
          sql`select pg_terminate_backend(${(await sessions()).at(-1)})`,
        "schema big was renamed": () =>
          sql.unsafe(
            `alter schema big rename to old; create schema big; grant usage on schema big to copier;
          create table big.events_a (like old.events); create table big.events_b (like old.events);
          create table big.last (id int); grant select on all tables in schema big to copier`,
          ),
      };
      for (const [reason, fault] of Object.entries(faults)) {
        await untilSessions(0);
        await using runs = runsOf();
        const { message } = await rejection(
          runs.run(Infinity, once(() => untilSessions(4).then(fault))),
          Code.FailedPrecondition,
        );
        assertMatch(message, new RegExp(`snapshot has ended.*(${reason})`));
        assert(runs.records.length < rows);
      }
    },
  );
}
