/** The situations of a second run, which all databases must pass. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { type Database, replace, warnings, write } from "./databases.ts";

const create = { create: true };
const fresh = { create: true, replace: false, require_empty: true };

/** Gives the table a column `v` of integers, which has become text. */
async function widenedToText(db: Database, table: string): Promise<void> {
  for (const v of [1, "x"]) await replace(db, { [table]: [{ v }] }, create);
  warnings.length = 0;
}

export const secondRuns: Record<string, (db: Database) => Promise<void>> = {
  async "a column keeps its type while that holds the values"(db) {
    const load = (price: number, zip: unknown) =>
      replace(db, { s0: [{ price, zip }] }, create);
    await load(2.5, "01067");
    await load(9, "10115");
    assertEquals(await db.rows("select zip from s0 where price / 2 = 4.5"), [
      "10115",
    ]);
    assertEquals(warnings.splice(0), []);
    await load(9, 20095);
    assertMatch(warnings.splice(0).join(), /^Column stays text.*zip/s);
  },

  async "a widening by a later batch is said once, and is taken back"(db) {
    const load = async (...values: unknown[]) => {
      const writer = await db.open({ table: "s9", ...create });
      for (const n of values) assertEquals(await write(writer, [{ n }]), []);
      await writer.swap!([await writer.draft!(values.length)]);
      await writer.close!();
      return warnings.splice(0).map((text) => text.split(",")[0]);
    };
    await load(1);
    assertEquals(await load(1, 1.5), ["Column was widened"]);
    assertEquals(await load(null, 1, 1.5), []);
    assertEquals(await load(true), ["Column was widened"]);
    assertEquals(await load(9, 10), [
      "Column is no longer widened as in the last run",
    ]);
    assertEquals(await db.rows("select max(n) from s9"), ["10"]);
  },

  async "types go back after a widening, and keys and indexes stay"(db) {
    const load = (...rows: object[]) =>
      replace(db, { s1: rows }, { ...create, key: ["id"] });
    await load({ id: 1, rain: 0.5, clause: 4.8, n: 1 });
    await load({ id: "a", rain: "broken", clause: 4.8, n: 1 });
    await db.run("create unique index s1_n on s1 (n)");
    await load(
      { id: 9, rain: 9.9, clause: "4.10", n: 1 },
      { id: 10, rain: 55.9, clause: "04", n: 2 },
    );
    assertEquals(await db.rows("select max(id), max(rain) from s1"), [
      "10 55.9",
    ]);
    assertEquals(await db.rows("select clause from s1 order by n"), [
      "4.10",
      "04",
    ]);
    for (const row of ["9, 3", "11, 2"]) {
      await assertRejects(async () =>
        await db.run(`insert into s1 (id, n) values (${row})`)
      );
    }
    assertEquals(
      warnings.splice(0).map((text) => /column: "(\w+)"/.exec(text)![1]),
      ["id", "rain", "id", "rain", "clause"],
    );
  },

  async "a failed run leaves the old types, and a user's column keeps its own"(
    db,
  ) {
    await widenedToText(db, "s2");
    await db.run("alter table s2 add mine text");
    const writer = await db.open({ table: "s2", ...create });
    await write(writer, [{ v: 1 }]);
    await writer.close!();
    assertEquals(await db.rows("select * from s2"), ["x null"]);
    await replace(db, { s2: [9, 10].map((v) => ({ v, mine: v })) }, create);
    assertEquals(await db.rows("select max(v), max(mine) from s2"), ["10 9"]);
  },

  async "a user's index loses no value, and refuses no NULL"(db) {
    await replace(db, { s8: [{ n: 1, v: "x" }] }, create);
    await db.run("create unique index s8_n on s8 (n)");
    if (db.connector === "mysql") {
      await db.run("create fulltext index s8_v on s8 (v)");
    }
    await replace(db, { s8: [{ n: null, v: 7 }, { n: 2, v: 8 }] }, create);
    assertEquals(await db.rows("select * from s8 order by v"), [
      "null 7",
      "2 8",
    ]);
  },

  async "a view stays, or is named as the cause of an old type"(db) {
    await widenedToText(db, "s3");
    await db.run("create view s3_view as select v from s3");
    const load = () => replace(db, { s3: [{ v: 9 }, { v: 10 }] }, create);
    await load();
    if (db.connector === "postgres") {
      assertMatch(warnings.splice(0).join(), /keeps its old type.*s3_view/s);
      await db.run("drop view s3_view");
      await load();
      await db.run("create view s3_view as table s3");
    }
    assertEquals(await db.rows("select max(v) from s3_view"), ["10"]);
  },

  async "a trigger stays, or is named as the cause of an old type"(db) {
    await widenedToText(db, "s4");
    const insert = "insert into s4_log values (1);";
    await db.run("create table s4_log (n int)");
    const head = "create trigger s4_note after insert on s4 for each row";
    await db.run(
      {
        postgres: `create function s4_note() returns trigger language plpgsql
          as $$ begin ${insert} return null; end $$; ${head} execute function s4_note()`,
        mysql: `${head} ${insert.slice(0, -1)}`,
        sqlite: `${head} begin ${insert} end`,
      }[db.connector],
    );
    await replace(db, { s4: [{ v: 9 }, { v: 10 }] }, create);
    assertEquals(await db.rows("select count(*) from s4_log"), ["2"]);
    if (db.connector === "mysql") {
      assertMatch(warnings.splice(0).join(), /keeps its old type.*s4_note/s);
    } else assertEquals(await db.rows("select max(v) from s4"), ["10"]);
  },

  async "a column that has left the input is named, and keeps its type"(db) {
    await replace(db, { s5: [{ id: 1, revenue: 10, never: null }] }, create);
    await replace(db, { s5: [{ id: 1, turnover: 10 }] }, create);
    assertMatch(warnings.splice(0).join(), /now NULL.*columns: "revenue"/s);
    assertEquals(await db.rows("select sum(revenue), sum(turnover) from s5"), [
      "null 10",
    ]);
  },

  async "require_empty writes all or nothing, and only to an empty table"(db) {
    const failed = await db.open({ table: "s6", ...fresh });
    await write(failed, [{ n: 1 }]);
    await failed.close!();
    const load = () => replace(db, { s6: [{ n: 2 }] }, fresh);
    await load();
    await assertRejects(load, Error, "has rows already");
    await db.run("delete from s6");
    await load();
    assertEquals(await db.rows("select * from s6"), ["2"]);
  },

  async "require_empty keeps rows that come during its run"(db) {
    const writer = await db.open({ table: "s7", ...fresh });
    await write(writer, [{ n: 1 }]);
    await db.run("create table s7 (n int); insert into s7 values (7)");
    const drafts = [await writer.draft!(1)];
    await assertRejects(() => writer.swap!(drafts), Error, "has rows already");
    await writer.close!();
    assertEquals(await db.rows("select * from s7"), ["7"]);
  },
};

export async function runSituations(
  t: Deno.TestContext,
  database: Database,
  situations: typeof secondRuns,
): Promise<void> {
  for (const [title, situation] of Object.entries(situations)) {
    await t.step(title, async () => {
      warnings.length = 0;
      await situation(database);
      assertEquals(await database.drafts(), []);
    });
  }
}
