/** `peek` on local files, in its own process. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { rowsXml, workbookOf } from "../../fixtures/formats/zips.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

Deno.test("peek reads the source of a pipeline, leaves its files, and reports unreadable records", async () => {
  using folder = new OnceFolder();
  folder.write("in.jsonl", '{"id":1}\n{"id":\n').pipeline({
    in: {
      connector: { file: { path: "*.jsonl", when_done: { delete: true } } },
    },
    out: { connector: "log" },
  });
  const { code, stdout, stderr } = await folder.run("peek p.yaml");
  assertMatch(stderr, /^A load would refuse 1 of 2 records.*line 2/m);
  assertEquals([code, stdout], [1, '{"id":1}\n\nFIELD  TYPE\nid     bigint\n']);
  assertEquals(folder.names(), ["in.jsonl", "p.yaml"]);
});

Deno.test("peek reads a sheet and a SQLite table, and says what it cannot read", async () => {
  using folder = new OnceFolder();
  const sheets = { a: rowsXml(["x"], ["no"]), b: rowsXml(["word"], ["yes"]) };
  Deno.writeFileSync(`${folder.path}/in.xlsx`, workbookOf(sheets));
  using database = new DatabaseSync(`${folder.path}/shop.db`);
  database.exec(`create table "a.b" as select 'yes' as word`);
  for (const words of ["in.xlsx --sheet b", "shop.db --table a.b"]) {
    const { stdout, stderr } = await folder.run(`peek ${words}`);
    assertEquals(stdout.split("\n")[0], '{"word":"yes"}', stderr);
  }
  const listed = await folder.run("peek shop.db");
  assertEquals(listed.stdout, "TABLE  COLUMNS\na.b    1\n");
  folder.pipeline({
    in: { connector: { postgres: { url: "${env:UNUSED}", tables: ["a"] } } },
    out: { connector: "log" },
  });
  const refusals = {
    "in.csv --query a": "only for a database",
    "absent.csv": "absent.csv",
    "ftp://ada:secret@127.0.0.1/a": '"ftp://…"',
    "p.yaml": 'has no "query"',
  };
  for (const [words, text] of Object.entries(refusals)) {
    const { code, stderr } = await folder.run(`peek ${words}`);
    assert(code !== 0 && stderr.includes(text), stderr);
  }
});
