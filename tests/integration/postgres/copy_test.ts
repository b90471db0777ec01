/** What a source with `existing_rows` does with tables of all shapes, and with migrations. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { driver } from "../../../lib/connectors/postgres/source.ts";
import { announcesCopy } from "../../../lib/core/records/table_change.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";
import { CopyTrial } from "./copy.ts";

shortenPolls();

testOrSkip(postgresMissing, "postgres copy", (t) => steps(t));
testOrSkip(postgres18Missing, "postgres 18 copy", (t) => steps(t, 18));

async function steps(t: Deno.TestContext, version?: 18): Promise<void> {
  await using server = await PostgresServer.start(version);
  const { sql } = server;
  const trial = async (
    schema: string,
    given: object = { tables: ["public.*"] },
  ) => {
    await sql.unsafe(
      `drop schema public cascade; create schema public; ${schema}`,
    );
    return new CopyTrial(server, given);
  };
  const copies = (copy: CopyTrial, name: string) =>
    copy.notices(name).filter((kind) => kind === "copied").length;

  await t.step("copies keys of all kinds, and follows patterns", async () => {
    await using copy = await trial(
      `create extension citext;
      create table "Odd ""name" ("b é" text, a char(5), secret text, primary key (a, "b é"));
      insert into "Odd ""name" select 'é''' || i, i % 7, 'hidden' from generate_series(1, 2500) i;
      create table words (word citext primary key);
      insert into words select case i % 2 when 0 then 'A' else 'a' end || i from generate_series(1, 2500) i;
      create table empty (id int primary key);
      create table tmp_1 (id int primary key);
      create table history (n int); insert into history values (1)`,
      {
        tables: ["public.*"],
        exclude: ["tmp_*"],
        exclude_columns: ["*.secret"],
      },
    );
    assertMatch(
      await copy.check(),
      /^Table history is left out: it has no key. Add a primary key.*$/m,
    );
    await copy.equals("words");
    await sql.unsafe(`update history set n = 2;
      insert into "Odd ""name" values ('new', 'x', 'hidden');
      delete from "Odd ""name" where a = '3'`);
    await copy.equals('Odd "name', 'select "b é", a from "Odd ""name"');
    assert(copy.seen.every(({ payload }) => !payload.includes("hidden")));
    const { key, columns } = copy.seen.at(-1)!.table;
    assertEquals(
      [key, columns],
      [["a", "b é"], [["b é", "text"], ["a", "character(5)"]]],
    );
    assertEquals(copy.notices("empty").slice(-2), ["copy", "copied"]);
    assertEquals([copy.notices("tmp_1"), copy.notices("history")], [[], []]);

    await sql.unsafe(`alter table history add primary key (n);
      alter table empty drop constraint empty_pkey`);
    await copy.until(() => copies(copy, "history"));
    await copy.equals("history");
    await sql`update empty set id = 1`;
    assertEquals(copy.gaps, []);
  });

  await t.step("apply refuses what cannot be copied", async () => {
    await using _schema = await trial(
      `create table loose (n int); alter table loose replica identity full;
      create table users (id int primary key, password text)`,
    );
    const refusal = async (given: object) => {
      await using copy = new CopyTrial(server, given);
      return (await rejection(copy.check(), Code.FailedPrecondition)).message;
    };
    assertStringIncludes(
      await refusal({ tables: ["loose"] }),
      "Add a primary key",
    );
    assertStringIncludes(
      await refusal({ tables: ["users"], exclude_columns: ["users.pasword"] }),
      "matches no column",
    );
  });

  await t.step(
    "apply gives the statement that makes a unique index the key",
    async () => {
      await using copy = await trial(
        `create table "Links" (a int not null, b int not null, c int unique, unique (a, b));
      create unique index on "Links" (a) where b = 0;
      create table parts (id int not null unique) partition by hash (id);
      create table part partition of parts for values with (modulus 1, remainder 0);
      create table late (id int primary key deferrable);
      insert into "Links" values (1, 2); insert into parts values (3)`,
        {
          tables: ["public.*"],
          exclude_columns: ['"Links".c'],
          old_partitions: "keep",
        },
      );
      const warnings = await copy.check();
      assertMatch(warnings, /late is left out: its primary key is deferrable/);
      for (
        const [, statement] of warnings.matchAll(
          /run at the source: (.*)\. To end/g,
        )
      ) {
        await sql.unsafe(statement!);
      }
      assertMatch(
        await copy.check(),
        /"part" is dropped or detached, a copy of table public.parts cannot tell/,
      );
      await copy.equals("Links", 'select a, b from "Links"');
      await copy.equals("parts");
    },
  );

  await t.step(
    "copies partitions, also those that join with rows",
    async () => {
      await using copy = await trial(
        `create table parts (id int primary key, n int) partition by range (id);
      create table low partition of parts for values from (0) to (2000);
      create table mid partition of parts for values from (2000) to (4000);
      insert into parts select generate_series(1, 3000);
      create table other.high (n int, id int primary key);
      insert into other.high values (1, 5000)`.replace(
          /^/,
          "create schema if not exists other;",
        ),
      );
      await copy.equals("parts");
      await sql.unsafe(
        `update parts set id = 3500 where id = 1; delete from parts where id = 2;
      alter table parts attach partition other.high for values from (4000) to (6000)`,
      );
      await copy.until(() => copy.rows("parts").some(({ id }) => id === 5000));
      await copy.equals("parts");
      assertEquals([copies(copy, "parts"), copy.notices("low")], [1, []]);
      await sql`truncate low`;
      await copy.until(() => copies(copy, "parts") === 2);
      await copy.equals("parts");
    },
  );

  await t.step(
    "announces a type and a label before their first row",
    async () => {
      await using copy = await trial(
        `create type mood as enum ('sad'); create domain moods as mood[];
      create domain price as numeric(8, 2);
      create table days (id serial primary key, felt moods, paid price[], doc json, bin jsonb);
      insert into days values (1, '{sad}', '{1}', E' {"a":\\n1} ', 'null')`,
      );
      await copy.settle();
      const row = copy.seen.find(({ isCopied }) => isCopied)!;
      assertStringIncludes(
        row.payload,
        '"doc": {"a":\n1} ,"bin":null},"json_nulls":["bin"]}',
      );
      assertEquals(row.table.columns.slice(1, 3), [
        ["felt", "public.moods", "text[]"],
        ["paid", "public.price[]", "numeric(8,2)[]"],
      ]);
      await sql`alter type mood add value 'glad' before 'sad'`;
      await sql`insert into days values (2, '{glad}', null, ' null', null)`;
      await copy.until(() => copy.rows("days").length === 2);
      const [before, change] = copy.seen.slice(-2);
      assertStringIncludes(change!.payload, '"json_nulls":["doc"]}');
      assert(before!.notice?.kind === "table");
      assertEquals(
        [before!.notice.serials, before!.notice.hasCopy],
        [["id"], true],
      );
      assertEquals(before!.notice.types, [
        {
          kind: "enum",
          schema: "public",
          name: "mood",
          labels: ["glad", "sad"],
        },
        {
          kind: "domain",
          schema: "public",
          name: "moods",
          base: "public.mood[]",
        },
        {
          kind: "domain",
          schema: "public",
          name: "price",
          base: "numeric(8,2)",
        },
      ]);
      await sql`alter type mood rename value 'sad' to 'blue'`;
      await copy.until(() =>
        copy.rows("days")[0]?.felt === "{blue}" ||
        copy.rows("days")[1]?.felt === "{blue}"
      );
    },
  );

  await t.step("cuts a chunk whose rows are suddenly large", async () => {
    await using copy = await trial(
      `create table blobs (id int primary key, body text);
      insert into blobs select i, case when i > 1100 then repeat('x', 2500000) end
      from generate_series(1, 1108) i`,
    );
    await copy.equals("blobs");
  });

  await t.step("applies the filters of the user's publication", async () => {
    await using copy = await trial(
      `create table some_rows (id int primary key, n int, secret text);
      insert into some_rows select i, i, 'hidden' from generate_series(1, 20) i;
      create publication own for table some_rows (id, n) where (id % 2 = 0)`,
      { publication: "own" },
    );
    await copy.check();
    await copy.settle();
    await sql`update some_rows set n = 0 where id < 5`;
    await copy.equals(
      "some_rows",
      "select id, n from some_rows where id % 2 = 0",
    );
  });

  await t.step("lets changes flow while a table is locked", async () => {
    await using copy = await trial(`create table a (id int primary key);
      create table b (id int primary key); insert into a values (1)`);
    await copy.until(() => copy.notices("a").includes("copy"));
    await sql.begin(async (open) => {
      await open`lock table a`;
      await sql`insert into b values (1)`;
      await copy.until(() => copy.rows("b").length === 1);
    });
    await copy.equals("a");
  });

  await t.step(
    "reads single rows again, and deletes those that are absent",
    async () => {
      await using copy = await trial(
        `create table pairs (at timestamptz, name text, n int, primary key (name, at));
      insert into pairs select '2026-01-01Z', 'é' || i, i from generate_series(1, 5) i`,
      );
      await copy.settle();
      const { length } = copy.seen;
      const keys = [
        ["é2", "2026-01-01T01:00:00+01"],
        ["gone", "2026-01-01T00:00:00Z"],
      ];
      await driver.recopy!(copy.options, copy.stage, {
        tables: ["pairs"],
        keys,
      });
      await copy.settle();
      assertEquals(copy.seen.slice(length).map(({ payload }) => payload), [
        '{"op":"insert","table":"public.pairs","before":null,"after":{"at":"2026-01-01T00:00:00Z","name":"é2","n":2}}',
        '{"op":"delete","table":"public.pairs","before":{"at":"2026-01-01T00:00:00Z","name":"gone"},"after":null}',
      ]);
    },
  );

  await t.step(
    "goes on after a restart if named tables were renamed or dropped",
    async () => {
      await using copy = await trial(
        "create table a (id int primary key); create table b (id int primary key)",
        { tables: ["a", "b"] },
      );
      await copy.settle();
      await copy.stop();
      await sql.unsafe(
        "alter table a rename to c; drop table b; insert into c values (1)",
      );
      await copy.equals("c");
      assertStringIncludes(
        (await rejection(copy.check(), Code.FailedPrecondition)).message,
        'correct "tables"',
      );
    },
  );

  // A target that lacks the table would take that change for a further gap.
  await t.step(
    "announces a copy before the next change of its table",
    async () => {
      await using copy = await trial("create table a (id int primary key)");
      await copy.settle();
      const { length } = copy.seen;
      await driver.recopy!(copy.options, copy.stage, { tables: [] });
      await sql`insert into a values (1)`;
      await copy.equals("a");
      assert(announcesCopy(copy.seen[length]!.notice));
    },
  );

  await t.step("stops at a gap, and then copies all again", async () => {
    await using copy = await trial(`create table a (id int primary key);
      insert into a values (1), (2)`);
    await copy.equals("a");
    await copy.stop();
    await sql`select pg_drop_replication_slot(slot_name) from pg_replication_slots`;
    await sql`delete from a where id = 1`;
    await copy.until(() => copies(copy, "a") === 2);
    await copy.equals("a");
    assertEquals(copy.gaps.map(({ onGap }) => onGap), ["stop"]);
    assertStringIncludes(copy.gaps[0]!.wayOut!, "conveyor recopy");
  });
}
