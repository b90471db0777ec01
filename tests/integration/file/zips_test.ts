/** The cursor of a `file` source inside zips and workbooks. */
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Follower } from "../../fixtures/drivers/file_follower.ts";
import { rowsXml, workbookOf, zipOf } from "../../fixtures/formats/zips.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { until } from "../../fixtures/time/until.ts";

const sheet = (...values: number[]) =>
  rowsXml(["n"], ...values.map((value) => [value]));
const damaged = { content: "n\n0\n", checksum: 1 };

Deno.test("a source resumes after any record of a zip, with the same keys", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.zip`, given = { sheet: "*", types: "infer" };
    Deno.writeFileSync(
      path,
      zipOf({
        "a.csv": "n\n1\n2\n",
        "b.csv": damaged,
        "c.xlsx": workbookOf({ x: sheet(3, 4), y: sheet(5) }),
        "d.csv": "n\n007\n7\n",
      }),
    );
    using first = new Follower(path, "", given);
    const rows = await first.read();
    assertEquals(
      rows.map((row) => row.startsWith("{") ? JSON.parse(row).n : "damaged"),
      [1, 2, "damaged", 3, 4, 5, "007", "7"],
    );
    assertEquals(new Set(first.keys).size, rows.length);
    assertEquals(first.records[5]!.metadata, {
      file: path,
      member: "c.xlsx",
      sheet: "y",
      line: "2",
    });
    for (const [at, { cursor }] of first.records.entries()) {
      using next = new Follower(path, cursor, given);
      assertEquals(await next.read(), rows.slice(at + 1));
      assertEquals(next.keys, first.keys.slice(at + 1));
    }
  }));

Deno.test("the folders in a zip become fields, and its leftovers are counted", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.zip`;
    Deno.writeFileSync(
      path,
      zipOf({
        "out/year=2026/zip=10/a.jsonl": '{"n":1}\n',
        "out/year=2026/zip=007/a.jsonl": '{"n":2}\n',
        "out/_SUCCESS": "{}",
      }),
    );
    using source = new Follower(path);
    assertEquals(await source.read(), [
      '{"n":1,"year":2026,"zip":"10"}',
      '{"n":2,"year":2026,"zip":"007"}',
    ]);
    assertMatch(`${source.stage.logged}`, /leftovers .*count: 1/s);
    using plain = new Follower(path, "", { folder_columns: false });
    assertEquals(await plain.read(), ['{"n":1}', '{"n":2}']);
  }));

Deno.test("a source waits for the end of a workbook, and reads a corrected one again", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.xlsx`, book = workbookOf({ x: sheet(1) });
    using source = new Follower(path);
    for (const end of [0, 2, 100, book.length - 1]) {
      Deno.writeFileSync(path, book.subarray(0, end));
      assertEquals(await source.read(), []);
    }
    Deno.writeFileSync(path, book);
    assertEquals(await source.read(), ['{"n":1}']);
    Deno.writeFileSync(path, workbookOf({ x: sheet(2) }));
    assertEquals([...await source.read(), ...await source.read()], ['{"n":2}']);
    assertEquals(new Set(source.keys).size, 2);
  }));

Deno.test("a refused file is read after it was overwritten with a workbook", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.xlsx`;
    const withPassword = Uint8Array.fromHex(
      "d0cf11e0a1b11ae1" + "0".repeat(64),
    );
    Deno.writeFileSync(path, withPassword);
    Deno.utimeSync(path, 1, 1);
    using first = new Follower(path);
    assertMatch(`${await first.read()}`, /^Cannot read/);
    for (const cursor of [first.records[0]!.cursor, first.cursor]) {
      Deno.writeFileSync(path, workbookOf({ x: sheet(1) }));
      using next = new Follower(path, cursor);
      assertEquals([...await next.read(), ...await next.read()], ['{"n":1}']);
    }
  }));

Deno.test("a folder in a zip keeps its type beside the cells of CSV", async () => {
  using folder = new OnceFolder();
  const zip = zipOf({ "version=1.10/a.csv": "n\n1\n" });
  Deno.writeFileSync(`${folder.path}/in.zip`, zip);
  const sqlite = { path: "out.db", table: "t", create: true };
  await folder.pipeline({
    read: { connector: { file: { path: "in.zip" } } },
    store: { connector: { sqlite } },
  }).once();
  using database = new DatabaseSync(`${folder.path}/out.db`);
  assertEquals(
    { ...database.prepare("select * from t").get() },
    { n: 1, version: "1.10" },
  );
});

Deno.test("delete keeps a file with an unread member, also after a restart", () =>
  inFolder(async (folder) => {
    const given = { when_done: { delete: true, after: "0s" } };
    for (
      const [content, isKept] of [
        [zipOf({ "a.csv": damaged, "b.csv": "n\n1\n2\n" }), true],
        [workbookOf({ x: sheet(1, 2), y: "" }), false],
      ] as const
    ) {
      const path = `${folder}/${content.length}`;
      Deno.writeFileSync(path, content);
      using first = new Follower(path, "", given);
      await first.read();
      using next = new Follower(path, first.records.at(-2)!.cursor, given);
      assertMatch(`${await next.read()}`, /^{"n":"?2"?}$/);
      next.files.stored(next.cursor);
      await next.read();
      assertEquals(existsSync(path), isKept);
    }
  }));

Deno.test("delete keeps a workbook that is refused for its several sheets", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.xlsx`;
    const given = { when_done: { delete: true, after: "0s" } };
    Deno.writeFileSync(path, workbookOf({ x: sheet(1, 2), y: sheet(3) }));
    using first = new Follower(path, "", given);
    assertMatch(`${await first.read()}`, /several sheets with data/);
    using next = new Follower(path, first.cursor, given);
    for (const each of [first, next]) {
      each.files.stored(each.cursor);
      assertEquals(await each.read(), []);
      assert(existsSync(path));
    }
  }));

Deno.test("once continues inside a zip after kill -9", async () => {
  using folder = new OnceFolder();
  const members = 10, rows = 6_000, out = `${folder.path}/out.jsonl`;
  const linesOf = (member: number) =>
    Array.from({ length: rows }, (_, n) => `${member * rows + n}\n`).join("");
  Deno.writeFileSync(
    `${folder.path}/in.zip`,
    zipOf(Object.fromEntries(
      Array.from({ length: members }, (_, at) => [`${at}.jsonl`, linesOf(at)]),
    )),
  );
  const read = { connector: { file: { path: "in.zip" } } };
  const write = { connector: { file: { path: "out.jsonl" } } };
  folder.write("out.jsonl", "").pipeline({ read, write });
  await using first = folder.start("once p.yaml --data-dir state");
  await until(() => Deno.statSync(out).size > 100_000);
  first.signal("SIGKILL");
  await first.ended();
  await folder.once("--data-dir state");
  const found = new Set(folder.lines("out.jsonl"));
  assert(
    Array.from({ length: members * rows }, (_, n) => found.has(`${n}`)).every(
      Boolean,
    ),
  );
  assertEquals((await folder.once("--data-dir state")).read, 0);
});
