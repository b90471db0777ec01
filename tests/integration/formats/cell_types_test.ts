/** What a sink knows about the cells of CSV at the end of a whole pipeline. */
import { assertEquals, assertMatch } from "@std/assert";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";
import { zipOf } from "../../fixtures/formats/zips.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { file, rowsIn, table } from "./sqlite_loads.ts";

Deno.test("types give a function real values, and a new table the given types", async () => {
  const types = {
    zip: "text",
    amount: { type: "decimal", decimal_comma: true, thousands: "." },
    booked: { type: "date", format: "%d.%m.%Y" },
    paid: "boolean",
  };
  using folder = new OnceFolder().pipeline({
    read: file({ path: "in.csv", types }),
    twice: {
      function:
        "export default ({ json }) => ({ json: { ...json, amount: json.amount + json.amount } });",
    },
    store: table,
  }).write(
    "in.csv",
    "zip;amount;booked;n;payd\n10115;1.000,25;1.2.2026;5;\n10117;x;;6;\n",
  );
  const { stderr } = await folder.run("once p.yaml");
  assertMatch(stderr, /line 3 .* "amount" must be a number .* found "x"/);
  assertMatch(stderr, /lacks a column .* "paid"; did you mean "payd"/);
  assertEquals(rowsIn(folder, "zip, amount, booked, n"), [
    "'10115',2000.5,'2026-02-01',5",
  ]);
});

Deno.test("a replay from a file keeps the types of the source, and those of a zip's members", async () => {
  const stages = (fails: boolean) => ({
    read: file({ path: "in.zip", types: { a: "text", b: "text" } }),
    check: {
      function: `export default (row) => ${fails} ? row.no.such : row;`,
    },
    store: table,
  });
  using folder = new OnceFolder().pipeline(stages(true));
  const zip = zipOf({ "a.csv": "a,n\n1,2\n", "b.csv": "b\n3\n" });
  Deno.writeFileSync(`${folder.path}/in.zip`, zip);
  await folder.run("once p.yaml");
  const letters = folder.names().find((name) => name.includes("refused"))!;
  const text = folder.lines(letters).join("\n");
  // Only the file can know the types now.
  folder.pipeline({
    ...stages(false),
    read: file({ path: "in.zip", types: { n: "infer" } }),
  });
  folder.write("edited.jsonl", text.replace("string", "long"));
  const { stderr } = await folder.run("once p.yaml --replay edited.jsonl");
  assertMatch(stderr, /line 1 .* "source_types" was changed/);
  await folder.once(`--replay ${letters}`);
  assertEquals(rowsIn(folder, "a, b, n"), ["'1',NULL,2", "NULL,'3',NULL"]);
});

Deno.test("a given schema reads cells, in files and in messages", async () => {
  const fields = Object.entries({
    ok: "boolean",
    n: ["null", "double"],
    day: { type: "int", logicalType: "date" },
    note: ["null", "string"],
  }).map(([name, type]) => ({ name, type }));
  const text = JSON.stringify({ type: "record", name: "Row", fields });
  const value_schema = { type: "avro", text };
  const messages: Uint8Array[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      messages.push(await request.bytes());
      return new Response();
    },
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  const formats = ["avro", "parquet"] as const;
  const sinks = {
    post: { connector: { http: { url, value_schema } } },
    ...Object.fromEntries(formats.map((format) => [
      format,
      file({ folder: format, format, value_schema: { text } }),
    ])),
  };
  using folder = new OnceFolder()
    .pipeline(
      { read: file({ path: "in.csv" }), ...sinks },
      { edges: Object.keys(sinks).map((id) => `read -> ${id}`) },
    )
    .write("in.csv", 'ok,n,day,note\nTrue,.5,1970-01-02,\nf,,1970-01-03,""\n');
  await folder.once();
  for (const format of formats) {
    const path = `${folder.path}/${format}/${folder.names(format)[0]}`;
    assertEquals((await binaryRowsOf(format, Deno.readFileSync(path))).flat(), [
      '{"ok":true,"n":0.5,"day":"1970-01-02","note":null}',
      '{"ok":false,"n":null,"day":"1970-01-03","note":""}',
    ]);
  }
  assertEquals(messages.map((each) => each.toHex()).sort(), [
    "0000040200",
    "0102000000000000e03f0200",
  ]);
});

Deno.test("a text that would respell a Parquet column is refused, until an option decides", async () => {
  const load = async (
    read: object,
    store = {},
  ): Promise<[string, unknown[]]> => {
    using folder = new OnceFolder().pipeline({
      read: file({ path: "in.csv", ...read }),
      store: file({ path: "out.parquet", require_empty: false, ...store }),
    });
    await folder.write("in.csv", "code\n1.50\n").once("");
    const { stderr } = await folder.write("in.csv", "code\nx\n")
      .run("once p.yaml");
    const bytes = Deno.readFileSync(`${folder.path}/out.parquet`);
    return [stderr, (await binaryRowsOf("parquet", bytes)).flat()];
  };
  const [said, kept] = await load({});
  assertMatch(said, /does not fit.*keep_types: false/);
  assertEquals(kept, ['{"code":1.5}']);
  assertEquals((await load({}, { keep_types: false }))[1], [
    '{"code":"1.5"}',
    '{"code":"x"}',
  ]);
  assertEquals((await load({ types: { code: "text" } }))[1], [
    '{"code":"1.50"}',
    '{"code":"x"}',
  ]);
});
