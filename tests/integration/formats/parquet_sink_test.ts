/** The schemas and partitions of a sink that writes Parquet. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { MockRegistry } from "../../fixtures/mocks/mock_registry.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { decimal, namesIn, record, rowsIn, sinkIn } from "./parquet_files.ts";

const lastRows = (folder: string) =>
  rowsIn(`${folder}/${namesIn(folder).at(-1)}`);

Deno.test("parquet sink lets an inferred schema grow, and changes no value", () =>
  inFolder(async (folder) => {
    await using sink = await sinkIn(folder);
    await sink.write(['{"a":1,"b":null,"c":[],"d":{},"e":9007199254740993}']);
    assertEquals(await lastRows(folder), [
      '{"a":1,"b":null,"c":[],"d":{},"e":9007199254740993}',
    ]);
    const deep = `${"[".repeat(200)}${"]".repeat(200)}`;
    const results = await sink.write([
      '{"a":-2,"c":[{"x":true},{"y":"\\u00e9"}]}',
      '{"a":1,"a":2}',
      "[1]",
      '{"b":false,"a":0.5,"d":{"f":1e21},"e":0.25}',
    ]);
    assertMatch(results.join(), /^ok,.*twice.*JSON object.*,ok$/);
    assertEquals(await lastRows(folder), [
      '{"a":-2,"b":null,"c":[{"x":true,"y":null},{"x":null,"y":"é"}],"d":null,"e":null}',
      '{"a":0.5,"b":false,"c":null,"d":{"f":1e+21},"e":0.25}',
    ]);
    assertEquals(await sink.write([`{"deep":${deep}}`]), ["ok"]);
    assertStringIncludes(`${await lastRows(folder)}`, deep);
    await sink.finish();
    assertEquals(await rowsIn(`${folder}/${namesIn(folder)[0]}`), [
      '{"a":1,"b":null,"c":[],"d":{"f":null},"e":9007199254740993.00,"deep":null}',
    ]);
  }));

Deno.test("parquet sink takes the latest schema of a registry for each batch", () =>
  inFolder(async (folder) => {
    await using registry = new MockRegistry();
    await registry.avro("a-value", record("Row", { a: decimal(9, 2) }));
    const value_schema = {
      registry: { url: registry.url },
      subject: "a-value",
    };
    await using sink = await sinkIn(folder, { value_schema });
    assertMatch(
      `${await sink.write(['{"a":1}', '{"b":2}'])}`,
      /^ok,.*"b" is not in/,
    );
    await registry.avro(
      "a-value",
      record("Row", { a: decimal(9, 2), b: "int" }),
    );
    await sink.write(['{"a":1,"b":2}']);
    assertEquals(await lastRows(folder), ['{"a":1.00,"b":2}']);
  }));

Deno.test("file sink has partitions for CSV too", () =>
  inFolder(async (folder) => {
    await using sink = await sinkIn(folder, {
      format: "csv",
      columns: ["n"],
      partition_by: ["json.c"],
    });
    await sink.write(['{"c":1,"n":1}', '{"c":2,"n":2}', '{"c":1,"n":3}']);
    assertEquals(namesIn(folder), ["c=1", "c=2"]);
    assertEquals(
      Deno.readTextFileSync(`${folder}/c=1/${namesIn(`${folder}/c=1`)}`),
      "n\n1\n3\n",
    );
  }));

Deno.test("a pipeline fills a Parquet file beyond the usual window, and another reads it by its name", async () => {
  const lines = Array.from({ length: 50_000 }, (_, n) => `{"n":${n}}`);
  const stages = (path: string, file: object, more = {}) => ({
    read: { connector: { file: { path } } },
    write: { connector: { file }, ...more },
  });
  using folder = new OnceFolder().write("in.jsonl", `${lines.join("\n")}\n`)
    .pipeline(
      stages(
        "in.jsonl",
        { folder: "out", format: "parquet" },
        { batch: { linger: "60s", max_records: 50_000, max_bytes: 24 << 20 } },
      ),
    );
  await folder.once();
  assertEquals(folder.names("out").length, 1);
  await folder.pipeline(stages("out/*.parquet", { path: "back.jsonl" })).once();
  assertEquals(folder.lines("back.jsonl").join(), lines.join());
});
