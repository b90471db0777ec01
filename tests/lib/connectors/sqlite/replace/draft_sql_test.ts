import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertThrows } from "@std/assert";
import {
  definitionsOf,
  draftIndexSql,
  draftTableSql,
  resolvesConflicts,
} from "../../../../../lib/connectors/sqlite/replace/draft_sql.ts";

const table = `CREATE TABLE [a (b] ( -- not null, references x (
  "id,)" INTEGER NOT NULL CONSTRAINT one PRIMARY KEY ASC AUTOINCREMENT,
  up int references"a (b"("id,)")on delete set null on update no action not null,
  \`references\` text collate nocase default 'primary key, on conflict' check ([a (b].up is not null and up < 1.e9), /* ) */
  constraint two foreign key (up) references other match simple deferrable initially deferred
  unique (up)
) STRICT`;

Deno.test("draftTableSql() drops the foreign keys and the ids, and keeps all else", () => {
  using database = new DatabaseSync(":memory:");
  database.exec(table);
  database.exec(draftTableSql(table, "draft", 0));
  database.exec(
    draftIndexSql(
      'CREATE UNIQUE INDEX "(" on [a (b] ("references") where [a (b].up > 0',
      "i",
      "draft",
    ),
  );
  database.exec("insert into draft (up) values (7)");
  assertEquals(
    database.prepare("select * from draft").all().map(Object.values),
    [[null, 7, "primary key, on conflict"]],
  );
  for (
    const [row, words] of [
      ["1, 7, 'a'", "UNIQUE"],
      ["1, 8, 'PRIMARY KEY, ON CONFLICT'", "UNIQUE"],
      ["1, null, 'a'", "NOT NULL"],
      ["1, 'x', 'a'", "cannot store TEXT"],
    ]
  ) {
    assertThrows(
      () => database.exec(`insert into draft values (${row})`),
      Error,
      words,
    );
  }
  assertEquals(
    [definitionsOf(table).length, resolvesConflicts(table)],
    [4, false],
  );
});
