/** Files, folders and zips as people save them. */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { Follower } from "../../../../fixtures/drivers/file_follower.ts";
import {
  rowsXml,
  workbookOf,
  zipOf,
} from "../../../../fixtures/formats/zips.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

/** Reads a folder with these files. */
async function read(files: Record<string, string | Uint8Array>, given = {}) {
  const found = { rows: [] as string[], warnings: [] as string[] };
  await inFolder(async (folder) => {
    for (const [name, body] of Object.entries(files)) {
      Deno.writeFileSync(`${folder}/${name}`, Buffer.from(body));
    }
    using source = new Follower(`${folder}/*`, "", given);
    found.rows = (await source.read()).toSorted();
    found.warnings = source.stage.logged;
  });
  return found;
}

const auto = { format: "auto" };
const csv = "id,name\nA1,Zoë\n", row = '{"id":"A1","name":"Zoë"}';
const book = workbookOf({ a: rowsXml(["id", "name"], ["A1", "Zoë"]) });

Deno.test("format: auto reads a table under any name", async () => {
  const tabs = csv.replaceAll(",", "\t"), semicolons = csv.replaceAll(",", ";");
  const bodies = [
    csv,
    tabs,
    `sep=;\n${semicolons}`,
    Buffer.from(`\ufeff${tabs}`, "utf16le"),
    `${row}\n`,
    `[\n ${row}\n]`,
    book,
  ];
  for (const name of ["a.csv", "a.tsv", "a.txt", "a.xls", "a.json", "a"]) {
    for (const body of bodies) {
      assertEquals(await read({ [name]: body }, auto), {
        rows: [row],
        warnings: [],
      }, `${name} ${body}`);
    }
  }
  const typed = await read(
    { a: csv.replace("A", "") },
    { ...auto, types: "infer" },
  );
  assertEquals(typed.rows, ['{"id":1,"name":"Zoë"}']);
});

Deno.test("format: auto leaves logs and prose as lines", async () => {
  for (
    const [name, ...lines] of [
      ["a.log", "a,b", "c,d"],
      ["a.txt", "10:00:01,5 up", "10:00:02,7 down"],
      ["a.txt", "Dear Ann,", "all is well.", "bye"],
    ]
  ) {
    assertEquals(
      (await read({ [name!]: `${lines.join("\n")}\n` }, auto)).rows,
      lines,
    );
  }
});

Deno.test("format: auto guesses no encoding, and names the option", async () => {
  for (
    const [saved, encoding] of [
      ["latin1", "windows-1252"],
      ["utf16le", "utf-16le"],
    ]
  ) {
    for (const name of ["a.csv", "a.json"]) {
      const files = {
        [name]: Buffer.from(name === "a.csv" ? csv : row, saved),
      };
      const { rows, warnings } = await read(files, auto);
      assertEquals(rows.filter((each) => each.startsWith("{")), []);
      assertMatch(`${warnings}`, /set \S*encoding/);
      assertEquals(await read(files, { ...auto, encoding }), {
        rows: [row],
        warnings: [],
      });
    }
  }
});

Deno.test("lock files, a README and a licence are skipped and named", async () => {
  for (const lock of ["~$a.xlsx", ".~lock.a.xlsx#"]) {
    const { rows, warnings } = await read({ "a.xlsx": book, [lock]: "Ann" });
    assertEquals(rows, [row]);
    assertMatch(`${warnings}`, /Lock files.*a\.xlsx/s);
  }
  const zip = zipOf({
    "x/README.txt": "Hello\n",
    LICENSE: "Free\n",
    "__MACOSX/._a": "x",
    "licenses.csv": csv,
  });
  const { rows, warnings } = await read({ "a.zip": zip });
  assertEquals(rows, [row]);
  assertMatch(`${warnings}`, /"members".*README.txt, LICENSE, __MACOSX/s);
  assertEquals(await read({ "a.zip": zip }, { members: ["README*"] }), {
    rows: ["Hello"],
    warnings: [],
  });
});

Deno.test("files, members and sheets with different columns get one warning", async () => {
  const other = "id,price\n1,2\n";
  const sheets = workbookOf({
    a: rowsXml(["id", "name"], [1, "a"]),
    b: rowsXml(["id", "price"], [1, 2]),
  });
  const zip = zipOf({ "a.csv": csv, "b.csv": other });
  for (
    const files of [
      { "a.csv": csv, "b.csv": other, "c.csv": other },
      { "a.csv": csv, "b.json": '{"name":"package"}' },
      { "a.zip": zip },
      { "a.xlsx": sheets },
    ] as Record<string, string | Uint8Array>[]
  ) {
    const { warnings } = await read(files, { sheet: "*" });
    assertEquals(warnings.length, 1);
    assertMatch(warnings[0]!, /different columns.*"name"/s);
  }
  const alike = { "a.csv": csv, "b.csv": "name;id;\nAnn;2;\n", "c.xlsx": book };
  assertEquals((await read(alike)).warnings, []);
  assertEquals(
    (await read({ "a.zip": zip }, { members: ["a.*"] })).warnings,
    [],
  );
});
