/** Goal: `copy` refuses a file that it could misread or damage, and its advice works. Method: the advice is followed. */
import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { rowsXml, workbookOf, zipOf } from "../../fixtures/formats/zips.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";

function conveyor({ path }: CopyFolder, line: string, ...more: string[]) {
  return runInProcess("conveyor", [...line.split(" "), ...more], { cwd: path });
}

/** The command must fail for this cause, and write no target. With the flags it must succeed. */
async function mend(
  folder: CopyFolder,
  line: string,
  cause: RegExp,
  ...flags: string[]
): Promise<void> {
  const { code, stderr } = await conveyor(folder, line);
  assertMatch(stderr, cause);
  assert(code !== 0 && !folder.names().includes("out.jsonl"), stderr);
  const again = await conveyor(folder, line, ...flags);
  assertEquals(again.code, 0, again.stderr);
}

const sheet = (town: string) => rowsXml(["town"], [town]);
const files = [
  [
    "a.csv",
    Buffer.from("town\nK\xf6ln\n", "latin1"),
    /--encoding windows-1252/,
    "--encoding windows-1252",
  ],
  [
    "a.csv",
    Buffer.from("town\nKöln\n", "utf16le"),
    /--encoding utf-16le/,
    "--encoding utf-16le",
  ],
  [
    "a.xlsx",
    workbookOf({ A: sheet("Köln"), B: sheet("Ulm") }),
    /"A", "B".*--sheet A/,
    "--sheet A",
  ],
  [
    "a.csv",
    Buffer.from("a@b.de\nKöln\n"),
    /like data.*--columns.*--skip-lines 1/,
    "--columns town --skip-lines 1",
  ],
  [
    "a.jsonl",
    Buffer.from('[\n{"town":"Köln"}\n]\n'),
    /format: json/,
    "--format json",
  ],
  [
    "a.zip",
    zipOf({ "t/_delta_log/0.json": "{}", "t/a.csv": "town\nKöln\n" }),
    /Delta Lake.*members/,
    "--read members:\t[a.csv]",
  ],
] as const;

for (const [name, bytes, cause, flags] of files) {
  Deno.test(`copy refuses ${name} without ${flags}`, async () => {
    using folder = new CopyFolder();
    Deno.writeFileSync(`${folder.path}/${name}`, bytes);
    const words = flags.split(" ").map((word) => word.replace("\t", " "));
    await mend(folder, `copy ${name} out.jsonl`, cause, ...words);
    assertEquals(folder.lines("out.jsonl"), ['{"town":"Köln"}']);
  });
}

Deno.test("copy offers no append that leaves out the rows with accents", async () => {
  using folder = new CopyFolder();
  const bytes = Buffer.from("town\nUlm\nK\xf6ln\n", "latin1");
  Deno.writeFileSync(`${folder.path}/a.csv`, bytes);
  const step = /--encoding windows-1252.*\n.*copy again\n$/;
  await mend(folder, "copy a.csv out.jsonl", step, "--encoding=windows-1252");
  assertEquals(folder.lines("out.jsonl").length, 2);
});

Deno.test("a header with a number needs one flag", async () => {
  using folder = new CopyFolder().write("a.csv", "city,0\nLeeds,12\n");
  const step = /If it is the header, set --read 'trust_header: true'/;
  const line = "copy a.csv out.jsonl";
  await mend(folder, line, step, "--read", "trust_header: true");
  assertEquals(folder.lines("out.jsonl"), ['{"city":"Leeds","0":12}']);
});

Deno.test("a row of totals reaches a table only by a replay", async () => {
  using folder = new CopyFolder().write("a.csv", "a,n\nx,20\ny,5\nTotal,25\n");
  const sum = () => folder.rows("a.db", "select sum(n) from a");
  const refused = await conveyor(folder, "copy a.csv a.db");
  assertMatch(refused.stderr, /line 4 is a total[^]*With --append/);
  const { stderr } = await conveyor(folder, "copy a.csv a.db --append");
  assertEquals(sum(), [[25]]);
  const [replay] = /--replay \S+/.exec(stderr)!;
  await conveyor(folder, `copy a.csv a.db --append ${replay}`);
  assertEquals(sum(), [[50]]);
});

Deno.test("a download with further rows appends nothing until pages is set", async () => {
  await using api = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json({ data: [{ id: 1 }], has_more: true }),
  );
  using folder = new CopyFolder();
  const line =
    `copy http://127.0.0.1:${api.addr.port}/a out.jsonl --records-at data --append`;
  assertEquals((await conveyor(folder, line, "--read", "pages: all")).code, 78);
  await mend(folder, line, /has_more.*pages: first/, "--read", "pages: first");
  assertEquals(folder.lines("out.jsonl"), ['{"id":1}']);
});

Deno.test("a lake with an unknown log is read only with all_files", async () => {
  using folder = new CopyFolder();
  Deno.mkdirSync(`${folder.path}/t/.hoodie`, { recursive: true });
  folder.write("t/.hoodie/hoodie.properties", "a=b\n").write(
    "t/a.csv",
    "n\n1\n",
  );
  const line = "copy t/**/*.csv out.jsonl --append";
  await mend(
    folder,
    line,
    /Hudi.*all_files: true/,
    "--read",
    "all_files: true",
  );
  assertEquals(folder.lines("out.jsonl"), ['{"n":1}']);
});

Deno.test("a plain file named .gz gets no row until it is moved away", async () => {
  using folder = new CopyFolder().write("a.csv", "n\n1\n")
    .write("all.jsonl.gz", '{"n":0}\n');
  const line = "copy a.csv all.jsonl.gz --append";
  assertMatch(
    (await conveyor(folder, line)).stderr,
    /not compressed.*move it away/,
  );
  Deno.renameSync(`${folder.path}/all.jsonl.gz`, `${folder.path}/old.jsonl`);
  await conveyor(folder, line);
  const packed = Deno.readFileSync(`${folder.path}/all.jsonl.gz`);
  assertEquals(
    [folder.lines("old.jsonl"), `${gunzipSync(packed)}`],
    [[
      '{"n":0}',
    ], '{"n":1}\n'],
  );
});

Deno.test("an array in a file of JSON lines names the format", async () => {
  using folder = new CopyFolder().write("t.jsonl", '[{"a":1},{"a":2}]\n');
  for (const target of ["a.db", "a.csv", "a.parquet"]) {
    const { stderr } = await conveyor(folder, `copy t.jsonl ${target}`);
    assertMatch(stderr, /is an array.*format.*json/);
  }
  await conveyor(folder, "copy t.jsonl a.db --format json");
  assertEquals(folder.rows("a.db", "select a from t"), [[1], [2]]);
});
