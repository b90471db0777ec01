/** Goal: a run names the usual mistakes in a function once, and is silent when they are mended. */
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const read = (more: object = {}) => ({
  connector: { file: { path: "in.csv", ...more } },
});
const fileAt = (path: string, more: object = {}) => ({
  connector: { file: { path, ...more } },
});
const orders =
  "zip,total,paid,phone\n01067,19.90,true,+49 1\n04109,2500,false,\n";

Deno.test("a function that reads a record as a condition does gets a hint for each name", async () => {
  using folder = new OnceFolder().write("in.csv", orders);
  const mark = {
    function: `export default (record) => {
      const { total } = record.payload, other = new Uint8Array(1);
      other.paid = record.payload.length + (other.zip ?? 0);
      return { json: { big: total > 1000, type: record.type ?? other.paid > 0 } };
    };`,
  };
  folder.pipeline({
    read: read({ types: "infer" }),
    mark,
    out: fileAt("a.csv"),
  });
  assertMatch(
    ((await folder.once())["warnings"] as string[]).join("\n"),
    /^.*Write record\.json\.total .*\n.*Write record\.recordType .*$/,
  );
  assertEquals(folder.lines("a.csv"), ["big,type", "false,true", "false,true"]);
});

Deno.test("a copy of a CSV file keeps its digits, and the difference of an empty text and NULL", async () => {
  const rows = [
    "z,2026,text",
    '19.90,12345678901234567890,""',
    "-0.00000010,1,",
    ",2,a",
  ];
  using folder = new OnceFolder().write("in.csv", `${rows.join("\n")}\n`);
  for (
    const [path, more] of Object.entries({
      "a.csv": {},
      "b.csv": { types: "infer" },
      "c.csv": { types: "auto" },
    })
  ) {
    await folder.pipeline({ read: read(more), out: fileAt(path) }).once();
    assertEquals(folder.lines(path), rows);
  }
});

Deno.test("a condition reads record.json, and a CSV file counts the cells that it guards", async () => {
  using folder = new OnceFolder().write("in.csv", orders);
  const condition = { expression: "record.json.total < 1000" };
  const run = async (path: string, more?: object) => {
    folder.pipeline(
      { read: read({ types: "infer" }), out: fileAt(path, more) },
      {
        edges: [{ from_stage: "read", to_stage: "out", condition }],
      },
    );
    return (await folder.once())["warnings"] as string[];
  };
  assertMatch(
    (await run("a.csv")).join("\n"),
    /^.*escape_formulas: false.*cells=1 columns=\w+$/,
  );
  assertEquals(await run("b.csv", { escape_formulas: false }), []);
  assertEquals(folder.lines("b.csv"), orders.split("\n").slice(0, 2));
});

Deno.test("paths with a space, an accent, # and % work, and advice quotes them", async () => {
  const odd = "é #1 %41";
  using folder = new OnceFolder();
  Deno.mkdirSync(`${folder.path}/${odd}`);
  folder.write(`${odd}/${odd}.jsonl`, '{"n":1}\n')
    .write(`${odd}/two.ts`, "export const two = 2;")
    .write(
      `${odd}/${odd}.ts`,
      'import { two } from "./two.ts"; export default (r) => ({ json: { n: r.json.n * two } });',
    )
    .pipeline({
      read: fileAt(`${odd}/*.jsonl`),
      double: { function: { file: `${odd}/${odd}.ts` } },
      out: fileAt(`out ${odd}/${odd}.jsonl`),
    });
  await folder.once();
  assertEquals(folder.lines(`out ${odd}/${odd}.jsonl`), ['{"n":2}']);
  const { stderr } = await folder.run(
    "serve p.yaml --listen-addr 127.0.0.1:0 --http-addr off --connector-dirs other",
  );
  assertMatch(
    stderr,
    new RegExp(`router with '--connector-dirs=other,${odd},`),
  );
});
