/** Goal: the changelog's steps for files work. Method: files and pipelines as the last release's manual has them. */
import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { rowsXml, workbookOf, zipOf } from "../../fixtures/formats/zips.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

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

const file = (path: string, more = {}) => ({
  connector: { file: { path, ...more } },
});
const out = file("out.jsonl");
const orders = "name,price,paid,note\nAnn,19.9,false,\n";
const ship = {
  function:
    "export default ({ json }) => ({ json: { ...json, price: json.price + 5 } });",
};
const shipped = '{"name":"Ann","price":24.9,"paid":false,"note":null}';

Deno.test("a function gets cells only after a choice of types", async () => {
  using folder = new CopyFolder().write("in.csv", orders);
  for (const [path, code] of [["in.csv", 64], ["in.*", 78]] as const) {
    folder.pipeline({ read: file(path), ship, out });
    const refused = await conveyor(folder, "once p.yaml");
    assertMatch(refused.stderr, /needs "types".*types: auto.*types: text/);
    assertEquals(refused.code, code);
  }
  const add = file("out.jsonl", { require_empty: false });
  for (const types of ["auto", "text", { name: "text" }]) {
    await folder.pipeline({ read: file("in.csv", { types }), ship, add })
      .once();
  }
  assertEquals(folder.lines("out.jsonl"), [
    shipped,
    '{"name":"Ann","price":"19.95","paid":"false","note":null}',
    '{"name":"Ann","price":"19.95","paid":"false","note":""}',
  ]);
});

Deno.test("a router takes CSV from a webhook and from push only with types", async () => {
  await using router = await HostedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  const apply = (more: object) =>
    router.apply(JSON.stringify({
      id: "p",
      enabled: true,
      stages: [
        { id: "hook", connector: { http: { listen, ...more } } },
        { id: "shop", source: "shop" },
        { id: "ship", ...ship },
        { id: "out", ...out },
      ],
      edges: ["hook -> ship -> out", "shop -> ship"],
    }));
  const post = (type: string, body: string, status: number) =>
    until(async () => {
      const request = {
        method: "POST",
        headers: { "content-type": type },
        body,
      };
      const answer = await fetch(`http://${listen}`, request).catch(() => {});
      await answer?.text();
      return answer?.status === status;
    });
  await apply({});
  await post("text/csv", orders, 415);
  await post("application/json", shipped.replace("24.9", "19.9"), 200);
  await apply({ types: "auto" });
  await post("text/csv", orders, 200);
  Deno.writeTextFileSync(`${router.folder}/in.csv`, orders);
  const push = ["push", "shop", "-f", "in.csv"];
  assertMatch((await router.ctl(...push)).stderr, /--types auto/);
  await router.ctl(...push, "--types", "auto");
  assertEquals(
    Deno.readTextFileSync(`${router.folder}/out.jsonl`),
    `${shipped}\n`.repeat(3),
  );
});

Deno.test("a table gets real values, unless a column is named as text", async () => {
  using folder = new CopyFolder()
    .write(
      "in.csv",
      "day;people;share\n31/01/2024;12.500;9,5\n01/02/2024;980;NA\n",
    );
  const sqlite = { path: "a.db", table: "t", create: true };
  await folder.pipeline({
    read: file("in.csv", { types: { day: "text" } }),
    store: { connector: { sqlite } },
  }).once();
  assertEquals(folder.rows("a.db", "select * from t"), [
    ["31/01/2024", 12_500, 9.5],
    ["01/02/2024", 980, null],
  ]);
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

const sheet = (town: string) => rowsXml(["town"], [town]);
const files = [
  [
    "a.csv",
    Buffer.from("town\nK\xf6ln\n", "latin1"),
    /--encoding/,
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
  assertEquals([folder.lines("old.jsonl"), `${gunzipSync(packed)}`], [[
    '{"n":0}',
  ], '{"n":1}\n']);
});
