/** The types of a source reach Parquet files and columns of bytes, and an inferred schema outlives its router. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch } from "@std/assert";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import { schemaSamples } from "../../fixtures/formats/schema_samples.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { announce, namesIn, takeRows, write } from "./typed_sinks.ts";

const decimal = (precision: number, scale: number) => (
  { type: "bytes", logicalType: "decimal", precision, scale }
);
const timestamp = (unit: string) => (
  { type: "long", logicalType: `timestamp-${unit}` }
);

Deno.test("parquet sinks of two routers share an inferred schema, until the folder changes", () =>
  inFolder(async (folder) => {
    const cluster = new ClusterTypes();
    await write({ folder }, cluster.stage("out", 2), ['{"a":0.5,"b":["x"]}']);
    // The files are gone, so only the cluster knows the schema.
    await takeRows(folder);
    await write({ folder }, cluster.stage("out"), ['{"c":1}']);
    assertEquals(await takeRows(folder), ['{"a":null,"b":null,"c":1}']);
    const other = { folder: `${folder}/other` };
    await write(other, cluster.stage("out"), ['{"a":"1"}']);
    assertEquals(await takeRows(other.folder), ['{"a":"1"}']);
  }));

Deno.test("parquet sink takes the type of the source only for a value that keeps its meaning", () =>
  inFolder(async (folder) => {
    const cluster = new ClusterTypes(), stage = cluster.stage("out");
    const micros = timestamp("micros");
    const changed = { id: "long", at: micros, ratio: "float", raw: "bytes" };
    await announce(cluster, {
      ...changed,
      price: decimal(4, 2),
      seen: timestamp("millis"),
      dropped: "int",
    });
    const row = '"id":"007","at":1769846400,"ratio":0.123456789,"raw":"a word"';
    await write({ folder }, stage, [`{${row},"price":1.5,"seen":null}`]);
    assertEquals(await takeRows(folder), [`{${row},"price":1.50,"seen":null}`]);
    const wider = '"price":123456.001,"seen":"2026-01-31T08:00:00.123456Z"';
    await write({ folder }, stage, [`{${row},${wider}}`]);
    assertEquals(await takeRows(folder), [`{${row},${wider}}`]);
    await write({ folder }, stage, ['{"at":0.5,"ratio":1234.5}']);
    assertEquals(
      stage.logged.map((line) => /widened.*column: "(.*?)"/s.exec(line)?.[1]),
      ["price", "seen", "at"],
    );
  }));

Deno.test("parquet sink keeps a decimal without a precision exact, and widens its scale", () =>
  inFolder(async (folder) => {
    const cluster = new ClusterTypes(), stage = cluster.stage("out");
    const fields = [["n", { kind: "bigDecimal" }]] as const;
    await cluster.stage("in").types.announce({ kind: "object", fields });
    const batches = [
      [["1"], ["1"]],
      [["0.10", "2"], ["0.10", "2.00"]],
      [["0.125", "0.5"], ["0.125", "0.500"]],
    ];
    const rows = (values: string[]) => values.map((it) => `{"n":${it}}`);
    for (const [given, stored] of batches) {
      await write({ folder }, stage, rows(given!));
      assertEquals(await takeRows(folder), rows(stored!));
    }
    const refusal = await write({ folder }, stage, rows(['"NaN"']));
    assertMatch(refusal, /does not fit the Parquet schema/);
  }));

Deno.test("parquet sink refuses a time that nanoseconds cannot hold, and a sentence for bytes", () =>
  inFolder(async (folder) => {
    const fields = [
      { name: "at", type: ["null", timestamp("nanos")] },
      { name: "raw", type: ["null", "bytes"] },
    ];
    const text = JSON.stringify({ type: "record", name: "Row", fields });
    assertMatch(
      await write({ folder, value_schema: { text } }, undefined, [
        '{"at":"9999-12-31T00:00:00Z"}',
        '{"raw":"some text"}',
        '{"at":"1677-09-21T00:12:43.145224192Z","raw":"AP8"}',
      ]),
      /1678 to 2261.*must be a text in Base64.*,ok$/,
    );
  }));

Deno.test("run reads an Avro file, and its bytes reach a BLOB of SQLite", async () => {
  const { choice, payloads } = schemaSamples.avro;
  const columns = { raw: "json.raw", note: "json.kind" };
  using folder = new OnceFolder().pipeline({
    read: { connector: { file: { path: "in/*" } } },
    write: { connector: { sqlite: { path: "db", table: "t", columns } } },
  });
  const avro = { format: "avro", value_schema: choice };
  await write({ folder: `${folder.path}/in`, ...avro }, undefined, payloads);
  using database = new DatabaseSync(`${folder.path}/db`);
  database.exec("create table t (raw blob, note blob)");
  await folder.once();
  assertEquals(
    database.prepare("select quote(raw) || quote(note) as row from t").all()
      .map(({ row }) => row),
    ["X'00FF''PAID'", "X'''NEW'"],
  );
  const [file] = namesIn(`${folder.path}/in`);
  const { stdout } = await folder.run(`run p.yaml --input ${file}`);
  assertEquals(payloads.map((each) => stdout.includes(each)), [true, true]);
});
