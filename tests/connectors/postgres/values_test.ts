/** The `postgres` sink stores each value as it is, or says why it does not. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { postgresSink } from "../../../lib/builtin/postgres/definition.ts";
import { driver } from "../../../lib/builtin/postgres/sink/writer.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  type DirectSink,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { assertTombstonesDelete } from "../sql/table_tombstones.ts";

/** Writes the payloads as one batch. The result of each must contain its text. */
async function assertResults(
  sink: DirectSink,
  cases: { readonly [payload: string]: string },
): Promise<void> {
  const results = await sink.write(Object.keys(cases));
  Object.values(cases).forEach((says, at) =>
    says === "ok"
      ? assertEquals(results[at], says)
      : assertStringIncludes(results[at]!, says)
  );
}

testOrSkip(postgresMissing, "postgres sink's values", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const stage = stageOf();
  const open = (given: object) => {
    stage.logged.length = 0;
    return openSink(driver, optionsOf(postgresSink, { url, ...given }), stage);
  };
  /** The field or column of each new warning, with its count. */
  const warned = () =>
    stage.logged.splice(0).map((line) =>
      Array.from(
        line.matchAll(/(?:field|column|records): "?(\w+)/g),
        ([, value]) => value,
      ).join(" ")
    );
  const rows = async (table: string) =>
    (await sql.unsafe(`select whole::text as t from ${table} whole order by 1`))
      .map((
        { t },
      ) => t);

  await t.step(
    "ignores case if only one field and column can be meant",
    async () => {
      await sql`create table camel (id int, customerId int, "aB" int, "Ab" int)`;
      await using sink = await open({ table: "camel" });
      await sink.write([
        '{"ID":1,"customerId":7,"aB":1}',
        '{"id":2,"customerid":7,"customerId":8}',
        '{"id":3,"CustomerId":7,"customerId":8,"ab":1}',
        '{"id":4,"customer\\u0049d":7}',
      ]);
      assertEquals(await rows("camel"), [
        "(1,7,1,)",
        "(2,7,,)",
        "(3,,,)",
        "(4,7,,)",
      ]);
      assertEquals(warned(), ["customerId 2", "CustomerId 1", "ab 1"]);
    },
  );

  await t.step(
    "counts fields without a column, also after a change of the table",
    async () => {
      await sql`create table narrow (id int, note text)`;
      await using sink = await open({ table: "narrow" });
      const record = '{"id":1,"note":"a","extra":1}';
      await sink.write([record]);
      await sink.write(Array(8).fill(record));
      await sink.write([record]);
      assertEquals(warned(), ["extra 1", "extra 10"]);
      await sql`alter table narrow add extra int, drop note`;
      await sink.write([record]);
      assertEquals(warned(), ["note 1"]);
      await using strict = await open({
        table: "narrow",
        unknown_fields: "dead_letter",
      });
      await assertResults(strict, { [record]: 'field "note" has no column' });
      await sql`alter table narrow add note text`;
      await assertResults(strict, { [record]: "ok" });
      assertEquals(await server.count("narrow"), 12);
    },
  );

  await t.step("keeps ids in an identity column", async () => {
    await sql`create table people (id int generated always as identity primary key, mail text unique)`;
    await using sink = await open({ table: "people" });
    await sink.write([
      '{"id":501,"mail":"a"}',
      '{"mail":"b"}',
      '{"id":null,"mail":"c"}',
    ]);
    assertMatch(stage.logged.join(), /sequence does not advance/);
    await using byMail = await open({ table: "people", on_conflict: "update" });
    await assertResults(byMail, {
      '{"mail":"b"}': "ok",
      '{"id":9,"mail":"c"}': "ok",
    });
    await using byId = await open({
      table: "people",
      on_conflict: "update",
      key: ["id"],
    });
    await byId.write(['{"id":501,"mail":"d"}']);
    assertEquals(await rows("people"), ["(1,b)", "(2,c)", "(501,d)"]);
  });

  await t.step("gives no number to a column of dates", async () => {
    await sql`create domain moment as timestamp`;
    await sql`create table times (at timestamptz, day date, own moment, days date[])`;
    await using sink = await open({ table: "times" });
    await assertResults(sink, {
      '{"at":1767220101}':
        'column "at" (timestamp with time zone) must be a text',
      '{"day":"1767220101"}': "found the number",
      '{"own":1767220101}': "found the number",
      '{"days":["2026-01-01",1767220101]}': "found the number",
      '{"day":20454}': "found the number",
      '{"day":"20260131","days":["2026-01-01"]}': "ok",
      '{"day":20260201}': "ok",
    });
    assertEquals(await rows("times"), [
      "(,2026-01-31,,{2026-01-01})",
      "(,2026-02-01,,)",
    ]);
    await sink.write([
      '{"at":"2026-01-31T13:45:00+02:00","day":"01/31/2026","own":"2026-01-31T13:45:00+00:00"}',
      '{"own":"2026-01-31"}',
    ]);
    assertEquals(warned(), []);
    await sink.write([
      '{"day":"1-02-2026","own":"2026-01-31T13:45:00-02:00"}',
      '{"day":"01/02/2026"}',
    ]);
    assertEquals(warned(), ["day 2", "own 1"]);
  });

  await t.step(
    "reads an empty text as NULL if the type has no empty value",
    async () => {
      await sql`create type mood as enum ('glad')`;
      await sql`create table cells (t text, n int default 1, d date, b bool, u uuid, m mood, a int[], j jsonb)`;
      await using sink = await open({ table: "cells" });
      await sink.write([
        '{"t":"","n":"","d":"","b":"","u":"","m":"","a":"","j":""}',
      ]);
      assertEquals(await rows("cells"), ['("",,,,,,,"""""")']);
    },
  );

  await t.step("warns of Base64 in a column of bytes", async () => {
    await sql`create table blobs (hex bytea, word bytea, base64 bytea)`;
    await using sink = await open({ table: "blobs" });
    await sink.write(['{"hex":"\\\\x00ff","word":"text","base64":"AP8="}']);
    assertEquals(warned(), ["base64 1"]);
  });

  await t.step("counts the values that a column rounds", async () => {
    await sql`create domain cents as numeric(9, 2)`;
    await sql`create table coarse (c cents, r real, at timestamptz, t time(0), d date)`;
    await using sink = await open({ table: "coarse" });
    await sink.write([
      '{"c":1.250,"r":0.1,"at":"2026-01-31T13:45:00.123456000Z","t":"13:45:00","d":"2026-01-31"}',
    ]);
    assertEquals(warned(), []);
    await sink.write([
      '{"c":"1.255","r":16777217,"at":"2026-01-31T13:45:00.1234567Z","t":"13:45:00.5","d":"2026-01-31 13:45"}',
      '{"c":1e-3}',
    ]);
    assertEquals(warned(), ["c 2", "r 1", "at 1", "t 1", "d 1"]);

    await sql`create table lists (n numeric(4, 1)[], cs cents[], ts time(0)[], f float8)`;
    await using lists = await open({ table: "lists" });
    await lists.write([
      '{"n":[1.50],"cs":[1.25],"ts":["13:45:00"],"f":0.30000000000000004}',
      '{"n":[[1],[1.55]],"cs":"{1.255}","ts":["13:45:00.5"],"f":99999999999999.99}',
    ]);
    assertEquals(warned(), ["n 1", "cs 1", "ts 1", "f 1"]);
  });

  await t.step("keeps the scale of a number", async () => {
    await sql`create domain price as numeric`;
    await sql`create table scales (t text, own price, inside numeric, doc text)`;
    const columns = {
      t: "json.n",
      own: "json.n",
      inside: "json.list.0.n",
      doc: "json.list",
    };
    await using sink = await open({ table: "scales", columns });
    await sink.write(['{"n":1.10,"list":[{"n": 2.50}]}']);
    assertEquals(await rows("scales"), ['(1.10,1.10,2.50,"[{""n"":2.50}]")']);
  });

  await t.step(
    "updates only by a key, and keeps the other columns",
    async () => {
      await sql`create table parts (shop text default 'a', id serial, name text not null, n int, primary key (shop, id))`;
      await using sink = await open({ table: "parts", on_conflict: "update" });
      await assertResults(sink, {
        '{"id":7,"name":"bolt"}': "ok",
        '{"shop":"a","id":8,"name":"nut"}': "ok",
        '{"shop":"a","id":7,"n":1}': "ok",
        '{"shop":"a","id":8,"n":2,"name":"__debezium_unavailable_value"}': "ok",
        '{"shop":"a","id":9,"n":3}': "violates not-null",
        '{"name":"no id"}': 'key column "id"',
        '{"id":null,"name":"null"}': 'key column "id"',
      });
      assertEquals(await rows("parts"), ["(a,7,bolt,1)", "(a,8,nut,2)"]);
    },
  );

  await t.step("updates by a key that the server completes", async () => {
    await sql.unsafe(`create table daily (
        month timestamptz default date_trunc('month', now()), day date default now(),
        who text default current_user, code text, name text, n int,
        id uuid unique default gen_random_uuid(), at timestamptz unique default now(),
        primary key (month, day, who, code));
      create function code() returns trigger language plpgsql as $$ begin
        new.code = lower(new.name); return new; end $$;
      create trigger code before insert on daily for each row execute function code()`);
    const given = { table: "daily", on_conflict: "update" };
    await using sink = await open(given);
    await assertResults(sink, {
      '{"name":"A","n":1}': "ok",
      '{"name":"a","code":null,"n":2}': "ok",
    });
    await assertResults(sink, { '{"n":3}': "violates not-null" });
    for (const key of ["id", "at"]) {
      await using other = await open({ ...given, key: [key] });
      await assertResults(other, { '{"name":"b"}': `key column "${key}"` });
    }
    assertEquals(await rows("(select code, n from daily)"), ["(a,2)"]);
  });

  await t.step("needs no grant for a column that a trigger sets", async () => {
    await sql.unsafe(
      `create table coded (id int primary key, name text, code text not null);
      create trigger code before insert on coded for each row execute function code();
      create user writer password 'elephant';
      grant select, insert (id, name), update (name) on coded to writer`,
    );
    await using sink = await open({
      url: url.replace("//postgres", "//writer"),
      table: "coded",
      on_conflict: "update",
    });
    await assertResults(sink, { '{"id":1,"name":"A"}': "ok" });
    assertEquals(await rows("coded"), ["(1,A,a)"]);
  });

  await t.step("blames no record for a missing grant or a lock", async () => {
    await using sink = await open({
      url: url.replace("//postgres", "//writer"),
      table: "coded",
    });
    await rejection(
      sink.write(['{"id":2,"code":"b"}']),
      Code.FailedPrecondition,
    );
    await sql.unsafe(
      `create function busy() returns trigger language plpgsql as $$ begin
        raise lock_not_available; end $$;
      create trigger busy before insert on coded for each row execute function busy()`,
    );
    await rejection(sink.write(['{"id":2,"name":"b"}']), Code.Unavailable);
  });

  await t.step("makes no row of a delete, except in a history", async () => {
    await sql`create table copy (id serial primary key, note text)`;
    const removal = '{"op":"delete","before":{"id":5},"after":null}';
    for (const on_conflict of ["error", "update"]) {
      const columns = { id: "json.after.id", note: "source_id" };
      await using sink = await open({ table: "copy", on_conflict, columns });
      await assertResults(sink, {
        [removal]: "is a delete",
        '{"op":"t"}': "is a truncate",
        '{"op":"insert","after":{"id":5}}': "ok",
      });
    }
    await using keys = await open({ table: "copy", columns: { note: "key" } });
    const [tombstone] = await keys.write([{
      key: bytesOf("5"),
      metadata: { "kafka.tombstone": "true" },
    }]);
    assertStringIncludes(tombstone!, "is a delete");
    await using flat = await open({ table: "copy", on_conflict: "update" });
    const [bareKey] = await flat.write([{
      payload: bytesOf('{"id":6}'),
      recordType: "public.users.delete",
      metadata: { "postgres.lsn": "0/1" },
    }]);
    assertStringIncludes(bareKey!, "is a delete");
    await using history = await open({
      table: "copy",
      columns: { id: "json.after.id", note: "json.op" },
    });
    await history.write([removal]);
    assertEquals(await rows("copy"), ["(1,delete)", "(5,test)"]);
  });

  await t.step(
    "deletes the row of a tombstone, if it is asked to",
    () =>
      assertTombstonesDelete({
        open,
        execute: (text) => sql.unsafe(text),
        texts: async (text) => (await sql.unsafe(text).values()).map(String),
      }),
  );

  await t.step("keeps a row with a higher version", async () => {
    await sql`create table states (id int primary key, v int, state text)`;
    await sql`insert into states values (2, null, 'old')`;
    await using sink = await open({
      table: "states",
      on_conflict: "update",
      version: "v",
    });
    await assertResults(sink, {
      '{"id":1,"v":10,"state":"a"}': "ok",
      '{"id":1,"v":10,"state":"b"}': "ok",
      '{"id":1,"v":9,"state":"c"}': "ok",
      '{"id":1,"state":"d"}': 'version column "v"',
      '{"id":2,"v":1,"state":"new"}': "ok",
    });
    assertEquals(await rows("states"), ["(1,10,b)", "(2,1,new)"]);
  });
});
