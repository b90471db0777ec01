/** Goal: a text far below the numbers of a column changes no earlier cell. Method: loads of files into SQLite. */
import { assertEquals, assertMatch } from "@std/assert";
import { rowsXml, workbookOf } from "../../fixtures/formats/zips.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { file } from "./sqlite_loads.ts";

function conveyor({ path }: CopyFolder, line: string) {
  return runInProcess("conveyor", line.split(" "), { cwd: path });
}

const table = (path: string, more = {}) => ({
  connector: { sqlite: { path, table: "t", create: true, ...more } },
});

Deno.test("a late text respells no cell under once, and the advised options work", async () => {
  const rows = "7,filler filler filler filler filler\n".repeat(30_000);
  const load = async (first: string, read: object, store: object) => {
    using folder = new CopyFolder()
      .write("t.csv", `code,note\n${first},a\n${rows}A-7,c\n`)
      .pipeline({
        read: file({ path: "t.csv", ...read }),
        store: table("a.db", store),
      });
    const { code, stderr } = await conveyor(folder, "once p.yaml");
    const query = "select code from t where note in ('a', 'c') order by note";
    return {
      said: code ? stderr : "",
      cells: folder.rows("a.db", query).flat(),
    };
  };
  const float = await load("1.50", {}, {});
  assertMatch(float.said, /into text.*keep_types: false/);
  assertEquals(float.cells, [1.5]);
  assertEquals((await load("1.50", {}, { keep_types: false })).cells[1], "A-7");
  assertMatch((await load("NA", {}, {})).said, /get the type text/);
  assertEquals(await load("NA", { types: { code: "text" } }, {}), {
    said: "",
    cells: ["NA", "A-7"],
  });
});

Deno.test("copy keeps the spelling of a column with a late text", async () => {
  const rows = "7,filler filler filler filler filler\n".repeat(30_000);
  using folder = new CopyFolder()
    .write("t.csv", `code,note\n1.50,a\nNA,b\n${rows}A-7,c\n`);
  const { code, stderr } = await conveyor(folder, "copy t.csv a.db");
  assertEquals(code, 0, stderr);
  assertEquals(
    folder.rows("a.db", "select code, count(*) from t group by 1 order by 1"),
    [["1.50", 1], ["7", 30_000], ["A-7", 1], ["NA", 1]],
  );
  assertEquals(
    folder.rows(
      "a.db",
      "select name from sqlite_master where name like '%draft%'",
    ),
    [],
  );
});

Deno.test("a sheet's numbers in text cells take a late text, as in CSV", async () => {
  const filler = Array(3_000).fill(["7", "filler ".repeat(30)]);
  const rows = [["code", "note"], ["12", "a"], ...filler, ["A-7", "c"]];
  using folder = new CopyFolder().pipeline({
    read: file({ path: "t.xlsx" }),
    store: table("a.db"),
  });
  const book = workbookOf({ a: rowsXml(...rows) });
  Deno.writeFileSync(`${folder.path}/t.xlsx`, book);
  const { code, stderr } = await conveyor(folder, "once p.yaml");
  assertEquals(code, 0, stderr);
  assertEquals(
    folder.rows("a.db", "select code, count(*) from t group by 1"),
    [["12", 1], ["7", 3_000], ["A-7", 1]],
  );
});
