/**
 * Goal: after a restore, a reset to a time brings back the missing events, and makes no dead letters. A replay brings
 * back the dead letters from before that time.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const state = "--data-dir data";
/** The exit code of each run while a dead letter is stored. */
const hasLetters = 1;
const read = {
  connector: {
    sqlite: {
      path: "shop.db",
      query: "select id, at from orders",
      cursor: "at",
      key: ["id"],
    },
  },
};

function totals(closing: object = {}): object {
  const aggregate = {
    window: { size: "1m", time: "json.at", ...closing },
    values: { orders: "count" },
    id: "json.id",
  };
  const sqlite = { path: "sales.db", table: "sales", create: true, aggregate };
  return { connector: { sqlite } };
}

function hoursAgo(hours: number): string {
  return new Date(Date.now() - hours * 3_600_000).toISOString();
}

Deno.test("a reset to a time completes restored totals that have closed windows", async () => {
  using sales = new OnceFolder().pipeline({ read, sum: totals() });
  const query = (file: string, text: string) => {
    using db = new DatabaseSync(`${sales.path}/${file}`);
    return db.prepare(text).get();
  };
  const count = async (code = 0) => {
    await sales.once(state, code);
    return query("sales.db", "select sum(orders) as n from sales")!.n;
  };
  const order = (at: string, code = 0) => {
    query("shop.db", `insert into orders (at) values ('${at}')`);
    return count(code);
  };
  query("shop.db", "create table orders (id integer primary key, at text)");
  await order(hoursAgo(100));
  sales.pipeline({ read, sum: totals({ close_after: "48h" }) });
  query(
    "sales.db",
    "create trigger picky before insert on sales begin select raise(abort, 'not yet'); end",
  );
  assertEquals(await order(hoursAgo(10), hasLetters), 1);
  query("sales.db", "drop trigger picky");
  await order(hoursAgo(3), hasLetters);
  const closed = "select closed > 0 as is_set from _conveyor_aggregates";
  assertEquals(query("sales.db", closed)!.is_set, 1);
  query("sales.db", `vacuum into '${sales.path}/backup.db'`);
  assertEquals(await order(hoursAgo(1), hasLetters), 3);

  Deno.renameSync(`${sales.path}/backup.db`, `${sales.path}/sales.db`);
  assertEquals(await count(hasLetters), 2);
  const { code, stderr } = await sales.run(
    `offsets reset p/read --to ${hoursAgo(4)} --yes ${state}`,
  );
  assertEquals(code, 0, stderr);
  assertEquals(await count(hasLetters), 3);
  const replay = await sales.run(`letters replay --stage sum ${state}`);
  assertEquals(replay.code, 0, replay.stderr);
  assertEquals(await count(), 4);
});
