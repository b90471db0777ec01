/** PostgreSQL to PostgreSQL through a router, with the pipeline file that a user writes. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type postgres from "postgres";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";
import { serversFolder } from "../../fixtures/servers/server_program.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import { Trial } from "./trial.ts";

shortenPolls();

const shapeOf = async (sql: postgres.Sql, table: string) => [
  ...await sql`
    select attname, format_type(atttypid, atttypmod), (
      select pg_get_constraintdef(oid) from pg_constraint where conrelid = attrelid and contype = 'p'
    ) from pg_attribute where attrelid = ${table}::regclass and attnum > 0 order by attnum`
    .values(),
];

async function everyType(
  server: PostgresServer,
  router: HostedRouter,
): Promise<void> {
  await using trial = await Trial.start(server, router, "types");
  const { source, target } = trial;
  for (const name of ["types", "types_copy"]) {
    await source.unsafe(`
      alter database ${name} set DateStyle = 'SQL, DMY'; alter database ${name} set TimeZone = 'Asia/Kolkata';
      alter database ${name} set IntervalStyle = sql_standard; alter database ${name} set array_nulls = off`);
  }
  await createEveryType(source);
  await insertEveryValue(source);
  // The first chunk has 1,000 records. The other rows travel in blocks.
  await source`insert into every_type (id) select -generate_series(1, 4000)`;
  await trial.apply();
  await trial.equal();
  await insertEveryValue(source);
  await source`update every_type set id = id + 1000 where id > 0`;
  await trial.equal();
  assertEquals(
    await shapeOf(target, "every_type"),
    await shapeOf(source, "every_type"),
  );
}

testOrSkip(
  postgres18Missing,
  "a mirror of PostgreSQL 18 has every type exactly",
  async () => {
    await using server = await PostgresServer.start(18);
    await using router = await HostedRouter.start();
    await everyType(server, router);
  },
);

testOrSkip(postgresMissing, "a mirror of PostgreSQL", async (t) => {
  await using server = await PostgresServer.start();
  await using router = await HostedRouter.start();
  const start = (id: string) => Trial.start(server, router, id);
  const items = `create table items (id int primary key, name text);
    insert into items select n, 'name ' || n from generate_series(1, 5) n`;

  await t.step("has every type exactly", () => everyType(server, router));

  await t.step(
    "follows migrations of a table whose names are odd",
    async () => {
      await using trial = await start("migrations");
      const { source, target } = trial;
      await source.unsafe(
        `create type mood as enum ('a', 'z'); create domain kind as mood;
      create table "t;"" {{table}}$&" ("k'""" mood, "%s" kind, n int, gone int, primary key ("k'"""));
      insert into "t;"" {{table}}$&" values ('a', 'a', 1, 1); ${items}`,
      );
      await trial.apply();
      await trial.equal();
      await source`alter type mood add value 'm' before 'z'`;
      await source.unsafe(
        `alter table "t;"" {{table}}$&" alter n type bigint, drop gone, add r float8 default random();
      insert into "t;"" {{table}}$&" values ('m', 'm', 1e15)`,
      );
      await trial.equal();
      const [{ labels, kept }] = await target.unsafe(
        `select enum_range(null::mood)::text as labels, sum(gone)::int as kept from "t;"" {{table}}$&"`,
      ) as [postgres.Row];
      assertEquals([labels, kept], ["{a,m,z}", 1]);
      await source`alter table items alter id type text using 'id ' || id`;
      await trial.equal();
    },
  );

  await t.step(
    "stops at a function that throws and at a refused change, and loses neither",
    async () => {
      await using trial = await start("stops");
      const { source, target } = trial;
      await source.unsafe(items);
      await target`create table items (id int primary key, name text constraint picky check (id <> 4))`;
      await trial.apply({
        code:
          '(r) => { if (r.json.after?.id === 2) throw new Error("two"); return r; }',
      });
      assertStringIncludes(await trial.stopped("mask", "two"), '{"id":2}');
      await source`update items set name = 'later'`;
      await trial.apply({ code: "(r) => r" });
      assertStringIncludes(
        await trial.shown('refuses a change with the key {"id":4}'),
        "picky",
      );
      await target`alter table items drop constraint picky`;
      await trial.equal();
    },
  );

  await t.step(
    "is refused if it would write its source, and knows its tables after a delete",
    async () => {
      await using trial = await start("refusals");
      const { source, target, urls: [url] } = trial;
      await source.unsafe(`${items}; create table others (id int primary key)`);
      for (const table of [undefined, "public.{{table}}_copy"]) {
        const sink = {
          url: url.replace("127.0.0.1", "localhost"),
          table,
          replace_rows: true,
        };
        assertStringIncludes(
          await trial.refusal({ sink }),
          "would come back without end",
        );
      }
      await trial.apply();
      await trial.equal();
      await trial.delete();
      await source`delete from items where id < 3`;
      await trial.apply();
      // If the first pipeline has stored a cursor, the source waits at a gap.
      await until(async () => {
        await router.ctl("gaps", "accept", "refusals");
        return (await target`table items`).length === 3;
      });
      await trial.equal();
    },
  );

  await t.step(
    "needs few rights for tables with foreign keys, and sets their sequences",
    async () => {
      await using trial = await start("rights");
      const { source, target, urls: [, url] } = trial;
      const tables = `create table b (id serial primary key);
      create table a (id int generated always as identity primary key, b int references b)`;
      await source.unsafe(
        `${tables}; create table made (id bigserial primary key);
      insert into b values (7); insert into a (b) values (7), (7); insert into made values (40)`,
      );
      await target.unsafe(`create role writer login password 'secret';
      grant create on database rights_copy to writer; grant create on schema public to writer;
      set local role writer; ${tables}`);
      const sink = { url: url.replace("postgres:elephant", "writer:secret") };
      await target.unsafe(
        /grant set .*"/.exec(await trial.refusal({ sink }))![0],
      );
      await trial.apply({ sink });
      await trial.equal();
      await source.unsafe(
        "truncate b cascade; insert into b values (9); insert into a (b) values (9)",
      );
      await trial.equal();
      await target`select * from conveyor.set_sequences()`;
      for (const [table, id] of [["a", 4], ["b", 10], ["made", 41]]) {
        const [row] = await target.unsafe(
          `insert into ${table} default values returning id::int`,
        );
        assertEquals(row!.id, id);
      }
    },
  );
});

testOrSkip(
  postgresMissing ?? natsMissing,
  "a mirror stops at a row that is too large for its buffer or its router",
  async () => {
    await using server = await PostgresServer.start();
    await using nats = await NatsServer.start("max_payload: 4MB");
    await using router = await HostedRouter.start({
      args: [
        "--max-message-bytes",
        `${2 ** 21}`,
        "--buffer-total-bytes",
        `${2 ** 23}`,
      ],
    });
    await using trial = await Trial.start(server, router, "large");
    const { source, target } = trial;
    const insert = (id: number, bytes: number) =>
      source`insert into items values (${id}, repeat('x', ${bytes})), (${
        id + 1
      }, '')`;
    const buffer = (max_bytes: number) => ({
      jetstream: {
        servers: [nats.address],
        stream: "large",
        partitions: 1,
        max_bytes,
      },
    });
    await source`create table items (id int primary key, name text)`;
    await insert(1, 1);
    await trial.apply({ buffer: buffer(2 ** 21) });
    await trial.equal();
    await insert(3, 2_500_000);
    await trial.stopped("read.to-buffer", '{"id":3}');
    await trial.apply({ buffer: buffer(2 ** 23) });
    await trial.equal();
    await insert(5, 2 ** 23);
    await trial.stopped("read", "raise --buffer-total-bytes");
    assertEquals((await target`table items`).length, 4);
  },
);

testOrSkip(
  postgres18Missing,
  "pgbench's tables are mirrored while it runs",
  async () => {
    await using server = await PostgresServer.start(18);
    await using router = await HostedRouter.start();
    await using trial = await Trial.start(server, router, "bank");
    const pgbench = (...args: string[]) =>
      new Deno.Command(`${serversFolder}/postgres18/bin/pgbench`, {
        args: [...args, trial.urls[0]],
        stdout: "null",
        stderr: "null",
      }).spawn();
    assert((await pgbench("--initialize").status).success);
    {
      await using _load = pgbench("--time=600", "--client=2", "--rate=500");
      assertStringIncludes(await trial.apply(), "pgbench_history");
      await until(async () =>
        (await router.ctl("status")).stdout.includes("3 of 4 tables copied")
      );
    }
    // This table has no key, so it is left out.
    assert((await trial.source`table pgbench_history limit 1`).length > 0);
    await trial.source`drop table pgbench_history`;
    await trial.equal();
  },
);
