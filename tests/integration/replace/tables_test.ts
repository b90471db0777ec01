/** Goal: a replaced table keeps all that belongs to it. Method: the drivers, on tables of many kinds. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { type Database, replace, write } from "./databases.ts";
import { databases, startPostgres } from "./postgres.ts";
import { runSituations, secondRuns } from "./second_runs.ts";

const situations: Record<string, (database: Database) => Promise<void>> = {
  async "views, indexes and computed columns stay"(db) {
    await db.run(`create table a (n int primary key, v text default 'none',
        twice int generated always as (n * 2) stored);
      create unique index a_v on a (lower(v)) where n > 0;
      create view a_view as select * from a; insert into a (n, v) values (1, 'x'), (2, 'y')`);
    await replace(db, { a: [{ n: 3, v: "x" }, { n: 2 }] });
    assertEquals(await db.rows("select * from a_view order by n"), [
      "2 none 4",
      "3 x 6",
    ]);
    await assertRejects(async () =>
      await db.run("insert into a (n, v) values (9, 'X')")
    );
  },

  async "a row that breaks a constraint is a dead letter that names the table"(
    db,
  ) {
    await db.run(
      `create table b (n int primary key, v text not null check (v <> 'bad'));
      create unique index b_v on b (lower(v)); insert into b values (1, 'old')`,
    );
    const writer = await db.open({ table: "b" });
    const refusals = await write(writer, [
      { n: 1, v: "old" },
      { n: 1, v: "x" },
      { n: 2, v: "bad" },
      { n: 3, v: null },
      { n: 4, v: "OLD" },
    ]);
    await writer.close!();
    assertEquals(refusals.length, 4);
    assertEquals(refusals.filter((each) => each.includes("draft")), []);
    assertEquals(await db.rows("select * from b"), ["1 old"]);
  },

  async "on_conflict decides between new rows, and never for an old one"(db) {
    await db.run(`create table c (${db.idColumn}, n int unique, v text);
      insert into c (n, v) values (1, 'old')`);
    for (const [on_conflict, kept] of [["nothing", "1 a"], ["update", "1 b"]]) {
      await replace(
        db,
        { c: [{ n: 1, v: "a" }, { n: 1, v: "b" }] },
        { on_conflict, key: ["n"] },
      );
      assertEquals(await db.rows("select n, v from c"), [kept]);
    }
  },

  async "ids come from the records, or go on with the table's sequence"(db) {
    await db.run(
      `create table d (${db.idColumn}, v text); insert into d (v) values ('a'), ('b')`,
    );
    await replace(db, { d: [{ v: "c" }, { id: 1, v: "d" }, { v: "e" }] });
    await db.run("insert into d (v) values ('f')");
    assertEquals(await db.rows("select * from d order by id"), [
      "1 d",
      "3 c",
      "4 e",
      "5 f",
    ]);
  },

  async "create makes the table at the swap, and adds and widens columns"(db) {
    const options = { create: true, key: ["n"] };
    const writer = await db.open({ table: "e", ...options });
    await write(writer, [{ n: 1 }]);
    await writer.close!();
    await assertRejects(async () => await db.rows("select * from e"));
    await replace(db, { e: [{ n: 1, v: 1, w: null }] }, options);
    await replace(db, { e: [{ n: 2, v: 1.5, w: 7, x: 1 }] }, options);
    assertEquals(await db.rows("select n, v, w + 1, x from e"), ["2 1.5 8 1"]);
    await replace(db, { e: [{ n: 3, v: "007", x: "0x" }] }, options);
    assertEquals(await db.rows("select * from e"), ["3 007 null 0x"]);
    await assertRejects(async () =>
      await db.run("insert into e (n) values (3)")
    );
  },

  async "rows that stay keep the rows that refer to them"(db) {
    await db.run(
      `create table f (${db.idColumn}, code text unique, v text unique);
      create table f_child (id int references f on delete cascade);
      insert into f (code, v) values ('a', '1'), ('b', '2'); insert into f_child values (2)`,
    );
    await replace(db, { f: [{ code: "c", v: "1" }, { code: "b", v: "3" }] });
    const joined = "select code, v from f join f_child using (id)";
    assertEquals(await db.rows(joined), ["b 3"]);
    await assertRejects(
      () => replace(db, { f: [{ code: "c" }] }),
      Error,
      "refer to rows of",
    );
    await assertRejects(
      () => replace(db, { f: [{ code: null }] }, {}),
      Error,
      "a unique key",
    );
    assertEquals(await db.rows(joined), ["b 3"]);
    assertEquals(await db.rows("select code from f order by 1"), ["b", "c"]);
  },

  async "tables that refer to each other change together"(db) {
    await db.run(
      `create table g1 (n int primary key, up int references g1 on delete cascade);
      create table g2 (n int primary key, up int references g1 on delete cascade);
      create table g3 (n int, up int, foreign key (up) references g2 (n) on delete restrict);
      insert into g1 values (1, null), (2, 1); insert into g2 values (1, 1), (2, 2);
      insert into g3 values (1, 2)`,
    );
    const all =
      "select * from g1 union all select * from g2 union all select * from g3 order by 1, 2";
    await replace(db, {
      g3: [{ n: 9, up: 1 }],
      g1: [{ n: 2, up: 3 }, { n: 3, up: 3 }],
      g2: [{ n: 1, up: 3 }],
    });
    assertEquals(await db.rows(all), ["1 3", "2 3", "3 3", "9 1"]);
    await assertRejects(
      () => replace(db, { g2: [{ n: 1, up: 2 }], g3: [{ n: 8, up: 7 }] }),
      Error,
      "refused the new rows",
    );
    assertEquals(await db.rows(all), ["1 3", "2 3", "3 3", "9 1"]);
  },

  async "a second run waits for the first"(db) {
    await db.run("create table h (n int)");
    const first = await db.open({ table: "h" });
    await assertRejects(() => db.open({ table: "H" }), Error, "Another run");
    await write(first, [{ n: 1 }]);
    await first.close!();
  },

  async "a batch that was written twice fails the run"(db) {
    await db.run("create table i (n int)");
    const writer = await db.open({ table: "i" });
    await write(writer, [{ n: 1 }]);
    await write(writer, [{ n: 1 }]);
    await assertRejects(() => writer.draft!(1), Error, "have become 2 rows");
    await writer.close!();
  },

  async "names stay text, and a view is refused"(db) {
    await db.run(
      `create table "j "" (x" ("a "", b" int unique check ("a "", b" > 0));
      create view j_view as select 1 as n`,
    );
    const table = db.connector === "sqlite" ? 'j " (x' : '"j "" (x"';
    await replace(db, { [table]: [{ 'a ", b': 1 }] });
    assertEquals(await db.rows('select * from "j "" (x"'), ["1"]);
    await assertRejects(
      () => db.open({ table: "j_view" }),
      Error,
      "needs a table",
    );
  },
};

for (const { name, missing, start } of databases) {
  testOrSkip(missing, `replace in ${name}`, async (t) => {
    await using database = await start();
    await runSituations(t, database, { ...situations, ...secondRuns });
  });
}

testOrSkip(
  postgresMissing,
  "replace on the tables and sessions of PostgreSQL",
  async (t) => {
    await using db = await startPostgres();
    const { sql, url } = db.server;

    await t.step(
      "an older snapshot sees the old rows, and no reader waits",
      async () => {
        await db.run(
          "create table a (n int); insert into a values (1); create table other ()",
        );
        await sql.begin("isolation level repeatable read", async (early) => {
          await early`table other`;
          await replace(db, { a: [{ n: 2 }] });
          assertEquals([...await early`table a`], [{ n: 1 }]);
          await replace(db, { a: [{ n: 3 }] });
        });
        assertEquals(await db.rows("table a"), ["3"]);
      },
    );

    await t.step(
      "an older snapshot sees all new rows if a column has widened",
      async () => {
        const load = (v: unknown) =>
          replace(
            db,
            {
              wide: Array.from({ length: 3_000 }, (_, n) => ({
                n,
                v,
                f: 1 / 3,
              })),
            },
            { create: true },
          );
        await load(1);
        await sql.begin("isolation level repeatable read", async (early) => {
          await early`table other`;
          await load("a\tb");
          const found =
            await early`select v, f::text, count(*)::int from wide group by 1, 2`;
          assertEquals(
            [...found],
            [{
              v: "a\tb",
              f: `${1 / 3}`,
              count: 3_000,
            }],
          );
        });
        await db.run(
          `create function refuse() returns trigger language plpgsql as $$
          begin raise 'no'; end $$;
          create trigger refuse after insert on wide for each row execute function refuse()`,
        );
        await assertRejects(
          () => replace(db, { wide: [{ n: "x" }] }, { create: true }),
          Error,
          "refused the new rows",
        );
        assertEquals(await db.rows("select count(*) from wide"), ["3000"]);
      },
    );

    await t.step(
      "a trigger mends the rows of a partitioned table",
      async () => {
        await db.run(
          `create table b (n int primary key, v text not null check (v = lower(v))) partition by range (n);
      create table b1 partition of b for values from (0) to (10);
      create table b2 partition of b for values from (10) to (20);
      create function mend() returns trigger language plpgsql as $$ begin
        new.v = lower(coalesce(new.v, 'none')) || '!'; return new; end $$;
      create trigger mend before insert on b for each row execute function mend();
      insert into b values (1, 'old'), (11, 'old')`,
        );
        await replace(db, { b: [{ n: 2, v: "A" }, { n: 3 }] });
        assertEquals(await db.rows("table b"), ["2 a!", "3 none!"]);
        await assertRejects(
          () => replace(db, { b: [{ n: 30 }] }),
          Error,
          "no partition",
        );
      },
    );

    await t.step("a column that a view uses keeps its type", async () => {
      await replace(db, { c: [{ n: 1, v: null }] }, { create: true });
      await db.run("create view c_view as table c");
      await replace(db, { c: [{ n: 2, v: 7 }] }, { create: true });
      const error = await assertRejects(() =>
        replace(db, { c: [{ n: "x" }] }, { create: true })
      );
      assertMatch(`${error}`, /A dead letter.* a view of c .* record again$/);
      assertEquals(await db.rows("table c_view"), ["2 7"]);
    });

    await t.step(
      "the check names each right that a user without ownership lacks",
      async () => {
        await db.run(
          `create schema s; create table s.d (${db.idColumn}, u uuid not null default gen_random_uuid(), n int);
      create user ada password 'elephant'; grant usage on schema s to ada; grant insert, select on s.d to ada`,
        );
        const load = () =>
          replace(
            db,
            { "s.d": [{ n: 1 }] },
            { url: url.replace("//postgres", "//ada") },
          );
        await assertRejects(load, Error, "DELETE privilege");
        await db.run("grant delete on s.d to ada");
        await assertRejects(load, Error, 'CREATE privilege on the schema "s"');
        await db.run("grant create on schema s to ada");
        await load();
        assertEquals(await db.rows("select id, n, u is null from s.d"), [
          "1 1 false",
        ]);
        await db.run("alter table s.d enable row level security");
        await assertRejects(load, Error, "row security");
      },
    );

    await t.step(
      "a swap waits for a writer, and can be tried again",
      async () => {
        await db.run("create table e (n int)");
        const writer = await db.open({ table: "e" });
        await write(writer, [{ n: 1 }]);
        const drafts = [await writer.draft!(1)];
        await sql.begin(async (other) => {
          await other`insert into e values (2)`;
          assert(!await writer.swap!(drafts));
        });
        assert(await writer.swap!(drafts));
        await writer.close!();
        assertEquals(await db.rows("table e"), ["1"]);
      },
    );

    await t.step(
      "a crash of the server fails the run, although it empties the draft without an error",
      async () => {
        await db.run(
          "create table f (n int primary key); insert into f values (0)",
        );
        const writer = await db.open({ table: "f", on_conflict: "nothing" });
        await write(writer, [{ n: 1 }]);
        await db.server.kill();
        await db.server.restart();
        await write(writer, [{ n: 2 }]).catch(() => {});
        const error = await assertRejects(() => writer.draft!(2));
        assertMatch(
          `${error}`,
          /Cannot trust the new rows, because the connection/,
        );
        await writer.close!();
        assertEquals(
          [await db.rows("table f"), await db.drafts()],
          [["0"], []],
        );
      },
    );
  },
);

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "replace keeps its lock behind a pooler",
  async () => {
    await using db = await startPostgres({ pgbouncer: { poolSize: 2 } });
    const options = { create: true };
    await replace(db, { t: [{ n: 1 }] }, options);
    const first = await db.open({ table: "t", ...options });
    await assertRejects(
      () => db.open({ table: "public.t", ...options }),
      Error,
      "Another run",
    );
    await write(first, [{ n: 2 }]);
    assert(await first.swap!([await first.draft!(1)]));
    await first.close!();
    assertEquals([await db.rows("table t"), await db.drafts()], [["2"], []]);
  },
);

// Only `.ci/run long` asks for it.
if (Deno.args.includes("long")) {
  testOrSkip(
    postgresMissing,
    "a swap fails if its connection goes silent",
    async () => {
      await using db = await startPostgres();
      await using proxy = new TcpProxy(db.server.port);
      await db.run("create table t (n int); insert into t values (0)");
      const url = db.server.url.replace(`:${db.server.port}`, `:${proxy.port}`);
      const writer = await db.open({ table: "t", url });
      await write(writer, [{ n: 1 }]);
      const drafts = [await writer.draft!(1)];
      proxy.freeze();
      await assertRejects(
        () => writer.swap!(drafts),
        Error,
        "has ended its transaction",
      );
      await writer.close!();
      assertEquals([await db.rows("table t"), await db.drafts()], [["0"], []]);
    },
  );
}
