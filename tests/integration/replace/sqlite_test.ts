/** Goal: a replaced table of SQLite keeps what only SQLite has. Method: the driver. */
import { assertEquals } from "@std/assert";
import { replace, startSqlite } from "./databases.ts";

Deno.test("replace in SQLite fires each trigger once, and keeps a table's own rule for conflicts", async () => {
  await using db = await startSqlite();
  await db.run(
    `create table t (n int primary key on conflict ignore) strict, without rowid;
    create table log (n); insert into t values (1);
    create trigger t_log after insert on t begin insert into log values (new.n); end`,
  );
  await replace(db, { t: [{ n: 2 }, { n: 2 }] });
  assertEquals(await db.rows("select * from t union all select * from log"), [
    "2",
    "2",
  ]);
});
