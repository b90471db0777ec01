/** Goal: `copy` stops at a row that keeps failing, and its advice doubles no row. Method: a trigger of PostgreSQL. */
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing, "copy stops at a blocked row", async () => {
  await using database = await PostgresServer.start();
  using folder = new OnceFolder().write("in.csv", "id\n1\n2\n3\n4\n");
  const { url, sql } = database;
  await sql`create table t (id int)`;
  await sql`create function guard() returns trigger language plpgsql as $$ begin
    if new.id = 3 then raise exception 'no price' using errcode = 'XX000'; end if;
    return new; end $$`;
  await sql`create trigger guard before insert on t for each row execute function guard()`;
  const copy = (flags: string) =>
    folder.run(`copy in.csv ${url} --into t ${flags}`);
  const { code, stderr } = await copy("--append --wait 2s");
  assertEquals(code, 78, stderr);
  assertMatch(stderr, /no price.*The record \(in.csv, line 4\)/s);
  assertMatch(stderr, /has written 2 records.*use --replace/);
  await sql`drop trigger guard on t`;
  assertEquals((await copy("--replace")).code, 0);
  const rows = await sql`select id from t order by id`;
  assertEquals(rows.map(({ id }) => id), [1, 2, 3, 4]);
});
