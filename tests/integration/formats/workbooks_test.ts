/** Workbooks and zips of real tools, read by `once`. Each step that an error advises is taken. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { calcMissing, saveAs } from "../../fixtures/servers/calc.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { peersMissing, python } from "../../fixtures/servers/parquet_peers.ts";

const order = {
  zip: "007",
  day: "2024-02-29",
  price: 19.99,
  name: "Zoë",
  twice: 39.98,
};
const lines = { connector: { file: { path: "out.jsonl" } } };
const withPlace = {
  function:
    `export default ({ json, metadata: { file, member, sheet, line } }) =>
    ({ json: [[file, member, sheet, line].filter(Boolean).join(" "), json] });`,
};

/** Returns the rows by their place, and what the run has said. */
async function read(
  folder: OnceFolder,
  source: Record<string, object>,
  expected = 0,
): Promise<{ rows: Record<string, unknown>; said: string }> {
  folder.write("out.jsonl", "");
  const [name, options] = Object.entries(source)[0]!;
  const connector = { [name]: { types: "infer", ...options } };
  folder.pipeline({ read: { connector }, withPlace, lines });
  const { code, stderr } = await folder.run("once p.yaml");
  assertEquals(code, expected, stderr);
  const rows = folder.lines("out.jsonl").map((line) => JSON.parse(line));
  const letters = folder.names().filter((name) => name.includes("-refused-"));
  const errors = letters.flatMap((name) => folder.lines(name))
    .map((line) => JSON.parse(line).record.metadata.error);
  for (const name of letters) Deno.removeSync(`${folder.path}/${name}`);
  return { rows: Object.fromEntries(rows), said: stderr + errors.join("\n") };
}

testOrSkip(
  peersMissing ?? calcMissing ?? minioMissing,
  "once reads the workbooks and zips of real tools",
  async (test) => {
    using folder = new OnceFolder();
    const { path } = folder;
    await python(`${import.meta.dirname}/workbooks.py`, path);

    await test.step("into a table, as the manual shows", async () => {
      const manual = Deno.readTextFileSync(
        "docs/reference/connectors/excel.md",
      );
      folder.write("p.yaml", /```yaml\n(.*?)```/s.exec(manual)![1]!);
      await folder.once();
      using database = new DatabaseSync(`${path}/sales.db`);
      assertEquals(
        { ...database.prepare("select * from orders").get() } as unknown,
        order,
      );
    });

    await test.step("but no formula without a value, and no hidden loss", async () => {
      const { rows, said } = await read(
        folder,
        { file: { path: "*.xlsx" } },
        1,
      );
      assertEquals(rows, {
        "groups.xlsx Sheet1 4": { column_1: "north", "sum Q1": 1, "sum Q2": 2 },
      });
      assertMatch(said, /sales.xlsx.*several sheets with data.*Notes/);
      assertMatch(said, /formulas.xlsx.*without a stored value in B2/);
      assertMatch(said, /zeros.xlsx.*without a stored value in A2/);
      assertMatch(said, /If you correct that file, start a new run/);
    });

    await test.step("and names the other files of a spreadsheet program", async () => {
      const unicodeText = "txt:Text - txt - csv (StarCalc):9,34,65535";
      for (const format of ["xls", "ods"]) {
        await saveAs(format, path, "sales.xlsx");
      }
      await saveAs(unicodeText, path, "formulas.xlsx");
      const { rows, said } = await read(
        folder,
        { file: { path: "calc/*" } },
        1,
      );
      assertEquals(rows, {
        "calc/formulas.txt 2": { n: 4, twice: 8, ratio: "#DIV/0!" },
      });
      assertMatch(said, /sales.xls".*\.xls, .*save a workbook as \.xlsx/);
      assertMatch(said, /sales.ods".*\.ods, .*save a spreadsheet as \.xlsx/);
    });

    await test.step("which it reads after that program has saved them", async () => {
      Deno.renameSync(`${path}/calc/sales.ods`, `${path}/open.ods`);
      await saveAs(
        "xlsx",
        path,
        "calc/sales.xls",
        "open.ods",
        "formulas.xlsx",
        "zeros.xlsx",
      );
      const file = { path: "calc/*.xlsx", sheet: "*" };
      const { rows, said } = await read(folder, { file });
      assertEquals(rows, {
        "calc/formulas.xlsx Sheet 2": { n: 4, twice: 8, ratio: null },
        "calc/zeros.xlsx Sheet1 2": { sum: 3 },
        "calc/open.xlsx Orders 4": order,
        "calc/open.xlsx Notes 2": { note: "late" },
        "calc/sales.xlsx Orders 4": order,
        "calc/sales.xlsx Notes 2": { note: "late" },
      });
      assertMatch(said, /skipped as a title.*Sales in May/);
      assertMatch(said, /Cells with an error .*C2 #DIV\/0!/);
    });

    await test.step("and a sheet for the command run", async () => {
      const { stdout, stderr } = await folder.run(
        "run p.yaml --input sales.xlsx --sheet notes",
      );
      assertMatch(stdout, /\["sales.xlsx Notes 2",{"note":"late"}\]/, stderr);
    });

    await test.step("and the zips in a bucket", async () => {
      await using minio = await MinioServer.start();
      await minio.ask("PUT", "lake");
      for (const name of folder.names().filter((each) => /zip$/.test(each))) {
        await minio.ask(
          "PUT",
          `lake/${name}`,
          Deno.readFileSync(`${path}/${name}`),
        );
      }
      const members = ["65999.*", "*.parquet", "*.xlsx", "*.csv"];
      const s3 = {
        endpoint: minio.url,
        bucket: "lake",
        ...minio.keys,
        members,
        sheet: "Orders",
      };
      const { rows, said } = await read(folder, { s3 }, 1);
      assertEquals(rows, {
        "many.zip 65999.jsonl 1": 65_999,
        "mixed.zip one.parquet 1": { n: 1 },
        "mixed.zip sales.xlsx Orders 4": order,
      });
      assertMatch(said, /member "two.csv": it has the compression method 12/);
      assertMatch(said, /100001 members, and the limit is 100000/);
    });
  },
);
