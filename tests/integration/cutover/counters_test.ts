/** The numbers at which the target's sequences go on after a move from MySQL. */
import { assertEquals } from "@std/assert";
import { sequencesOf } from "../../../lib/connectors/postgres/counters.ts";
import { createLedger } from "../../../lib/connectors/postgres/mirror/ledger_tables.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "a sequence goes past the counter of the source, and past all values",
  async () => {
    await using server = await PostgresServer.start();
    const { sql } = server;
    await sql.unsafe(`create table items (id serial, line serial);
    insert into items values (7, 40)`);
    const valuesAfter = async (next: string) =>
      (await sequencesOf(sql, [{ target: "items", column: "id", next }])).map((
        { value },
      ) => value);
    assertEquals(await valuesAfter("20"), ["20", "41"]);
    assertEquals(await valuesAfter("3"), ["8", "41"]);
  },
);

testOrSkip(
  postgresMissing,
  "a sequence is found by each default that names it",
  async () => {
    await using server = await PostgresServer.start();
    const { sql } = server;
    await createLedger(sql);
    await sql.unsafe(`
      create schema "Odd.one"; create sequence "Odd.one"."It's ""b"""; create sequence "Odd.one".a;
      create sequence a; create sequence c; create sequence d increment -1; create sequence e increment 50;
      create sequence f; create sequence g; create sequence h;
      create domain counted as int default nextval('c'::text);
      create table items (
        a int default nextval('A'::text), b int default nextval('"Odd.one"."It''s ""b"""'::varchar), c counted,
        d int default nextval('d'), e int default nextval('public.e'::text), f numeric default 2 * nextval('f'),
        g text default 'No. ' || nextval('g'), h int, twice int generated always as (2 * a) stored
      );
      create table others (f int default nextval('f'));
      insert into items values (1, 2, 3, -4, 5, 6, 'No. 7', 8); insert into others values (60);
      insert into conveyor.mirror_tables values ('items', '', ''), ('others', '', '')`);
    const found = await sequencesOf(sql, [
      { target: "items", column: "h", next: "20" },
      { target: "items", column: "h", next: undefined, sequence: "h" },
    ]);
    const expected = {
      [`"Odd.one"."It's ""b"""`]: "3",
      ...{ "public.a": "2", "public.c": "4", "public.d": "-5" },
      ...{ "public.e": "55", "public.f": "61" },
    };
    assertEquals(
      Object.fromEntries(found.map(({ name, value }) => [name, value])),
      { ...expected, "public.h": "20" },
    );
    assertEquals(found.filter(({ isBehind }) => !isBehind), []);
    const ofCopy = await sequencesOf(sql, [{
      target: "items",
      next: undefined,
    }], false);
    assertEquals(ofCopy.find(({ name }) => name === "public.e")!.value, "6");
    await sql`select from conveyor.set_sequences()`;
    for (const [name, value] of Object.entries(expected)) {
      const [row] = await sql`select nextval(${name}::text)::text as next`;
      assertEquals(row!.next, value, name);
    }
  },
);
