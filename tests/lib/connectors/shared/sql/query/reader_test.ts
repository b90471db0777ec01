import { assert, assertEquals } from "@std/assert";
import { numbers, range, Runs } from "../../../../../integration/query/runs.ts";
import { SqliteFile } from "../../../../../integration/sqlite/file.ts";

// A long load stores several cursors a second, and the log of the metadata keeps them in memory.
Deno.test("QueryReader resumes a whole result from a small cursor", async () => {
  using file = new SqliteFile();
  file.exec(`create table t as select n as id from ${numbers(1, 5_000)}`);
  await using runs = new Runs({
    connector: "sqlite",
    options: { path: file.path },
  }, { query: "select id from t" });
  await runs.run(4_000);
  const { length } = runs.cursor!;
  assert(length < 16_384, `the cursor has ${length} characters`);
  await runs.restart();
  assertEquals(await runs.ids(), range(4_001, 5_000));
});
