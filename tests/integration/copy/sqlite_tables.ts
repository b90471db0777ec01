/** Draws a SQLite file whose values do not all have the types that their columns declare. */
import { DatabaseSync } from "node:sqlite";
import type { Random } from "../../../lib/base/random.ts";
import { creationOf, drawLargeTable, pick } from "./drawn_table.ts";

const further = {
  "flag boolean": "id % 2",
  "loose numeric": "id / 4.0",
  "counted": "id * 7",
  "named": "'a\\N' || char(13, 8) || id",
  "written date": "iif(id % 50, (13 + id % 15) || '/01/2024', '')",
  "gaps real": "iif(id % 40, id / 8.0, 'n/a')",
  "unused integer": "null",
  // Into SQLite, the rows with a blob are records.
  "bytes blob": "iif(id < 3000, cast(char(0) || id as blob), null)",
};

const odd = [
  "c_small_ = 1.5",
  "c_big_ = 'none'",
  "c_float_ = -9e999",
  "c_words_ = 'a' || char(0)",
  "c_words_ = cast(x'61ff' as text)",
  "c_words_ = x'00'",
  "c_moment_ = 1700000000",
  "flag = 2",
];

/**
 * The table `t` has its odd values in one stretch of rows, so the others can be blocks. `a` and `b` are a small and a
 * large part of it. Their columns and those of `typed` have one type each, so each sink gets blocks.
 */
export function drawSqliteFile(
  random: Random,
  path: string,
  rows: number,
): void {
  using database = new DatabaseSync(path);
  const columns = drawLargeTable(random, "sqlite", rows);
  database.exec(["begin", ...creationOf("t", columns)].join(";"));
  for (const [column, value] of Object.entries(further)) {
    database.exec(
      `alter table t add ${column}; update t set ${
        column.split(" ")[0]
      } = ${value}`,
    );
  }
  database.exec("update t set gaps = null where id > 2000 and gaps = 'n/a'");
  for (let n = 0; n < 4; n++) {
    const id = 1 + Math.floor(random() * 2_000);
    database.exec(`update t set ${pick(random, odd)} where id = ${id}`);
  }
  database.exec(
    `create table b as select iif(id = 6000, 99999, id % 9999) as id, cast(named as text) as named from t;
    create table typed (id integer, flag boolean, counted, named text, unused integer, bytes blob, float real, words text);
    insert into typed select id, flag, counted, named, unused, bytes, cast(c_float_ as real), cast(c_words_ as text) from t;
    create table a as select * from b limit 9; commit`,
  );
}
