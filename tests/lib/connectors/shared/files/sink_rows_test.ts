import { gunzipSync, gzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { fileSink } from "../../../../../lib/connectors/file/definition.ts";
import { driver } from "../../../../../lib/connectors/file/sink.ts";
import { SinkRows } from "../../../../../lib/connectors/shared/files/sink_rows.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import { ClusterTypes } from "../../../../fixtures/drivers/cluster_types.ts";
import {
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

Deno.test("a CSV file takes its columns from the first batch, and refuses a value that comes later", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`;
    await using sink = await openSink(driver, optionsOf(fileSink, { path }));
    assertMatch(`${await sink.write(["no"])}`, /must be JSON/);
    await sink.write(['{"z":1,"2026":2}', "[]", '{"z":3,"a\\"":4}']);
    const late = await sink.write(['{"z":5,"n":null}', '{"z":6,"n":0}']);
    assertMatch(`${late}`, /^ok,.*field "n" is not in the header.*"columns"/);
    assertEquals(
      Deno.readTextFileSync(path),
      'z,2026,"a"""\n1,2,\n3,,4\n5,,\n',
    );
  }));

Deno.test("a CSV file keeps the columns and the delimiter of its header", () =>
  inFolder(async (folder) => {
    const cases = [
      ["a.csv", '\ufeffb;"a"\r\n', "2;1\n"],
      ["b.csv", "'+/-,a,b\n", ",1,2\n"],
      ["c.csv", '"c\nd",b,a', "\n,2,1\n"],
      ["a.tsv", "b\tx,y\ta\n", "2\t\t1\n"],
      ["a.csv.gz", "b,a\n", "2,1\n"],
    ] as const;
    for (const [name, header, added] of cases) {
      const path = `${folder}/${name}`, isPacked = name.endsWith(".gz");
      Deno.writeFileSync(
        path,
        isPacked ? gzipSync(header) : new TextEncoder().encode(header),
      );
      await using sink = await openSink(driver, optionsOf(fileSink, { path }));
      assertEquals(await sink.write(['{"a":1,"b":2,"+/-":null}']), ["ok"]);
      const text = isPacked
        ? textOf(gunzipSync(Deno.readFileSync(path)))
        : Deno.readTextFileSync(path);
      assertEquals(text, header + added);
    }
  }));

Deno.test("a CSV file that another writer has begun gets the retry in its order", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv`, row = ['{"a":1,"b":2}'];
    await using sink = await openSink(driver, optionsOf(fileSink, { path }));
    await sink.write(row);
    Deno.writeTextFileSync(path, "b,a\n");
    await rejection(sink.write(row), Code.FailedPrecondition);
    await sink.write(row);
    assertEquals(Deno.readTextFileSync(path), "b,a\n2,1\n");
  }));

Deno.test("later CSV files of a folder get the new fields, with a warning", () =>
  inFolder(async (folder) => {
    const stage = stageOf(),
      options = optionsOf(fileSink, { folder, format: "csv" });
    await using sink = await openSink(driver, options, stage);
    for (const row of ['{"a":1}', '{"b":2}', '{"a":3}']) {
      await sink.write([row]);
    }
    assertEquals(
      Array.from(Deno.readDirSync(folder), ({ name }) => `${folder}/${name}`)
        .sort().map((path) => Deno.readTextFileSync(path)),
      ["a\n1\n", "a,b\n,2\n", "a,b\n3,\n"],
    );
    assertMatch(stage.logged.join("\n"), /^Records have new fields.*"b" }$/);
  }));

Deno.test("SinkRows takes the announced fields only if they describe the records", async () => {
  const cases = [
    [true, ["t"], ['{"c":1,"a":1}'], "a,b,c"],
    [true, ["t"], [], "a,b,c"],
    [true, ["t"], ['{"x":1,"c":1}'], "x,c,a,b"],
    [false, ["t"], ['{"c":1}'], "c"],
    [true, ["t", "u"], ['{"c":1}'], "c"],
  ] as const;
  for (const [isDirect, tables, rows, header] of cases) {
    const cluster = new ClusterTypes();
    const fields = ["a", "b", "c"].map((name) =>
      [name, { kind: "int" }] as const
    );
    for (const name of tables) {
      await cluster.stage("in").types.announce({
        kind: "object",
        name,
        fields,
      });
    }
    const feed = {
      typeRules: () => Promise.resolve(new Map()),
      isDirect: () => Promise.resolve(isDirect),
      recopy: () => Promise.resolve([]),
    };
    const { head } = await new SinkRows(
      "csv",
      { encoding: "utf-8", escape_formulas: true },
      { ...cluster.stage("out"), feed },
    )
      .forBatch(
        batchOf(
          rows.map((row) => ({ payload: new TextEncoder().encode(row) })),
        ),
      );
    assertEquals(textOf(head), `${header}\n`);
  }
});
