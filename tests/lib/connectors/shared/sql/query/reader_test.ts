import { assert, assertEquals } from "@std/assert";
import { numbers, range, Runs } from "../../../../../integration/query/runs.ts";
import { SqliteFile } from "../../../../../integration/sqlite/file.ts";

// A long load stores several cursors a second, and the log of the metadata keeps them in memory.
Deno.test("QueryReader resumes a whole result from a small cursor", async () => {
  using file = new SqliteFile();
  file.exec(`create table t as select n as id from ${numbers(1, 5_000)}`);
  await using runs = new Runs(
    { connector: "sqlite", options: { path: file.path } },
    { query: "select id from t" },
  );
  await runs.run(4_000);
  const { length } = runs.cursor!;
  assert(length < 16_384, `the cursor has ${length} characters`);
  await runs.restart();
  assertEquals(await runs.ids(), range(4_001, 5_000));
});

/** The rows 1 to 5 have the cursor values 10 to 50, and the row 6 has none. */
function tableOfSix(file: SqliteFile): Runs {
  file.exec(
    `create table t as select n as id, nullif(10 * n, 60) as at, 'old' as note from ${
      numbers(1, 6)
    }`,
  );
  return new Runs(
    { connector: "sqlite", options: { path: file.path } },
    { query: "select * from t", cursor: "at", key: ["id"] },
  );
}

const note = (id: number, text: string) =>
  `update t set note = '${text}' where id = ${id}`;
const late = (id: number, at: number) =>
  `insert into t values (${id}, ${at}, 'old')`;

/** For each pass: the statements before it, and the rows that it must send. All but the last end after them. */
const interruptions: Readonly<Record<string, readonly [string[], string[]][]>> =
  {
    "no change": [
      [[note(2, "new"), note(4, "new")], ["2 new"]],
      [[], ["4 new"]],
    ],
    "new rows": [[[late(7, 70), late(8, 80)], ["7 old"]], [[], ["8 old"]]],
    "a change of an earlier row": [
      [[note(3, "new")], ["3 new"]],
      [[note(1, "new")], ["1 new"]],
    ],
    "a change back of an earlier row": [
      [[note(2, "new"), note(4, "new")], ["2 new", "4 new"]],
      [[note(2, "old")], ["2 old"]],
    ],
    "a change back of the last row": [
      [[note(5, "new")], ["5 new"]],
      [[note(5, "old")], ["5 old", "6 old"]],
    ],
    "a change back of a row without a cursor value": [
      [[note(6, "new")], ["6 new"]],
      [[note(6, "old")], ["6 old"]],
    ],
    "a change back after two interruptions": [
      [[note(5, "new")], ["5 new"]],
      [[late(7, 15)], ["7 old"]],
      [[note(5, "old")], ["5 old", "6 old"]],
    ],
  };

for (const [name, passes] of Object.entries(interruptions)) {
  Deno.test(`QueryReader resumes an interrupted pass after ${name}`, async () => {
    using file = new SqliteFile();
    await using runs = tableOfSix(file);
    assertEquals([await runs.ids(2), await runs.ids()], [[1, 2], [3, 4, 5, 6]]);
    for (const [at, [statements, rows]] of passes.entries()) {
      for (const statement of statements) file.exec(statement);
      await runs.restart();
      const sent = await runs.run(
        at + 1 < passes.length ? rows.length : undefined,
      );
      assertEquals(
        sent.map((row) => JSON.parse(row)).map((it) => `${it.id} ${it.note}`),
        rows,
      );
    }
    assertEquals(await runs.ids(), []);
  });
}
