/** `create: true` in SQLite. */
import { sqliteSink } from "../../../lib/connector/builtin/sqlite/definition.ts";
import { sharedSteps, trialOf } from "../sql/created_tables.ts";
import { SqliteFile } from "./file.ts";

Deno.test("create in sqlite", async (t) => {
  using file = new SqliteFile();
  const { path } = file;
  await sharedSteps(
    t,
    await trialOf(sqliteSink, { path }, (sql) => file.values(sql)),
  );
});
