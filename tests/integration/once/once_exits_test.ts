/** Goal: the exit code and the report of `once` are those of its manual. Method: its own process, on files. */
import { assertEquals, assertMatch, assertObjectMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { smallDisk, unmount } from "../../fixtures/process/small_disk.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

const read = { connector: { file: { path: "*.csv", types: "text" } } };
const table = (table: string) => ({
  connector: { sqlite: { path: "shop.db", table } },
});

function shopIn(folder: OnceFolder): OnceFolder {
  using shop = new DatabaseSync(`${folder.path}/shop.db`);
  shop.exec("create table orders (id, total); create table people (id, name)");
  return folder.write("in.csv", "id,total\n1,50\n2,2000\n");
}

Deno.test("once ends with 64 for a wrong file, and with 78 for a repair, also on its first run", async () => {
  using folder = shopIn(new OnceFolder());
  const out = table("orders"), url = "${env:NO_URL}";
  const causes = [
    [64, /SyntaxError/, { read, f: { function: "export default {{" }, out }],
    [78, /"nope": it does not exist/, { read, out: table("nope") }],
    [78, /NO_URL/, { read, out: { connector: { http: { url } } } }],
  ] as const;
  for (const [expected, reason, stages] of causes) {
    const { code, stderr } = await folder.pipeline(stages).run("once p.yaml");
    assertEquals(code, expected, stderr);
    assertMatch(stderr, reason);
  }
});

Deno.test("once reports filters and all warnings, also on a later night", async () => {
  using folder = shopIn(new OnceFolder());
  const query = "select name from people where id = $1";
  const find = {
    connector: { sqlite: { path: "shop.db", query } },
    lookup: { key_fields: ["json.id"] },
  };
  const expression = "record.payload.id == '1' || record.payload.late";
  folder.pipeline(
    { read, find, out: table("orders") },
    {
      edges: [
        { from_stage: "read", to_stage: "find", condition: { expression } },
        "find -> out",
      ],
    },
  );
  const first = await folder.once("--data-dir d");
  assertObjectMatch(first, {
    written: 1,
    filters: [{ stage: "read", count: 1 }],
  });
  assertMatch(
    `${first.warnings}`,
    /Nothing uses.*found nothing/,
  );
  Deno.removeSync(`${folder.path}/in.csv`);
  const { warnings } = await folder.once("--data-dir d");
  assertMatch(`${warnings}`, /Nothing uses.*No file matches/);
});

const probe = await smallDisk();
if (probe !== undefined) await unmount(probe);

testOrSkip(
  probe ? undefined : "this process may not mount a disk",
  "once ends with 78 if the disk of its data directory is full, or fills up",
  async () => {
    const disk = (await smallDisk())!;
    await using _ = { [Symbol.asyncDispose]: () => unmount(disk) };
    const unreadable = `${"x".repeat(100_000)}\n`.repeat(100);
    using folder = shopIn(new OnceFolder()).write(
      "in.csv",
      `a,b\n${unreadable}`,
    );
    folder.pipeline({ read, out: table("orders") });
    for (const name of ["first", "second"]) {
      const line = `once p.yaml --data-dir ${disk}/${name}`;
      const { code, stderr } = await folder.run(line);
      assertEquals(code, 78, stderr);
      assertMatch(stderr, /free.* space/);
    }
  },
);
