/** The types of a source reach Parquet files and columns of bytes, and an inferred schema outlives its router. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch } from "@std/assert";
import { fileSink } from "../../../lib/connector/builtin/file/definition.ts";
import { driver as files } from "../../../lib/connector/builtin/file/sink.ts";
import { changeType } from "../../../lib/connector/builtin/postgres/change_type.ts";
import { postgresSink } from "../../../lib/connector/builtin/postgres/definition.ts";
import type { Column } from "../../../lib/connector/builtin/postgres/pgoutput.ts";
import { driver as tables } from "../../../lib/connector/builtin/postgres/sink.ts";
import type { StageContext } from "../../../lib/connector/contract.ts";
import { messageFormat } from "../../../lib/formats/message_codec.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import {
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";
import {
  schemaOf,
  schemaSamples,
} from "../../fixtures/formats/schema_samples.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openSource } from "../postgres/slot.ts";
import { peers, peersMissing } from "../servers/parquet_peers.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";

const namesIn = (folder: string) =>
  Array.from(Deno.readDirSync(folder), ({ name }) => `${folder}/${name}`)
    .sort();

/** Removes the only file of a folder. The names of two sinks can have the same millisecond, and no order. */
async function takeRows(folder: string): Promise<unknown[]> {
  const [path] = namesIn(folder), bytes = Deno.readFileSync(path!);
  Deno.removeSync(path!);
  return (await binaryRowsOf("parquet", bytes)).flat();
}

/** Writes one batch with a new sink, as after a restart. */
async function write(
  options: object,
  stage: StageContext | undefined,
  payloads: readonly string[],
): Promise<string> {
  const given = optionsOf(fileSink, { format: "parquet", ...options });
  await using sink = await openSink(files, given, stage);
  return `${await sink.write(payloads)}`;
}

async function announce(cluster: ClusterTypes, types: object): Promise<void> {
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }));
  const text = JSON.stringify({ type: "record", name: "Row", fields });
  const { dataType } = await messageFormat("avro");
  await cluster.stage("in").types.announce(
    dataType!(schemaOf("avro", text), { isFramed: true }),
  );
}

const decimal = (precision: number, scale: number) => (
  { type: "bytes", logicalType: "decimal", precision, scale }
);
const timestamp = (unit: string) => (
  { type: "long", logicalType: `timestamp-${unit}` }
);

testOrSkip(
  peersMissing,
  "a pipeline copies a Parquet file with all its types, and keeps them after a restart",
  async () => {
    using folder = new OnceFolder().pipeline({
      read: { connector: { file: { path: "in.*" } } },
      pass: { function: "export default (record) => record;" },
      write: { connector: { file: { folder: "out", format: "parquet" } } },
    });
    const { path } = folder;
    await peers(path, "write");
    Deno.renameSync(`${path}/zstd.parquet`, `${path}/in.parquet`);
    await folder.once("--data-dir state");
    Deno.renameSync(namesIn(`${path}/out`)[0]!, `${path}/ours_copy.parquet`);
    assertEquals(await peers(path, "check", "100"), "ours_copy.parquet");

    folder.write("in.jsonl", '{"ok":"yes"}\n{"price":1,"more":true}\n');
    const { stderr } = await folder.run("once p.yaml --data-dir state");
    assertMatch(stderr, /"ok.*must be true or false/);
    assertMatch(
      `${await takeRows(`${path}/out`)}`,
      /^{"id":null,"money":null,"price":1\.00,.*"items":null,"more":true}$/,
    );
  },
);

Deno.test("parquet sinks of two routers share an inferred schema, until the folder changes", () =>
  inFolder(async (folder) => {
    const cluster = new ClusterTypes();
    await write({ folder }, cluster.stage("out", 2), ['{"a":0.5,"b":["x"]}']);
    assertMatch(
      await write({ folder }, cluster.stage("out"), ['{"a":"1"}', '{"a":1}']),
      /"a" must be a number.*set "value_schema",ok$/,
    );
    const other = { folder: `${folder}/other` };
    assertEquals(await write(other, cluster.stage("out"), ['{"a":"1"}']), "ok");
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
    assertMatch(
      await write({ folder }, stage, [
        `{${row},"price":1.5,"seen":null}`,
        '{"price":0.001}',
      ]),
      /^ok,.*"price" .*2 after it/,
    );
    assertEquals(
      (await takeRows(folder))[0],
      `{${row},"price":1.50,"seen":null}`,
    );
    await announce(cluster, { price: decimal(9, 3), seen: micros });
    const wider = '"price":123456.001,"seen":"2026-01-31T08:00:00.123456Z"';
    assertMatch(
      await write({ folder }, stage, [`{${row},${wider}}`, '{"seen":1}']),
      /^ok,.*"seen" must be a time as a text/,
    );
    assertEquals(await takeRows(folder), [`{${row},${wider}}`]);
    await write({ folder }, stage, ['{"at":0.5,"ratio":1234.5}']);
    assertEquals(
      stage.logged.map((line) => /wider.*column: "(.*)"/s.exec(line)?.[1]),
      ["price", "seen", "at"],
    );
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

testOrSkip(
  postgresMissing ?? peersMissing,
  "postgres and the types of a source",
  async (t) => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;

    await t.step("bytes reach bytea, and other texts stay", async () => {
      const cluster = new ClusterTypes(), stage = cluster.stage("out");
      await sql`create table blobs (raw bytea, list bytea[], word bytea)`;
      const options = optionsOf(postgresSink, { url, table: "blobs" });
      await using sink = await openSink(tables, options, stage);
      await sink.write(['{"word":"word"}']);
      const list = { type: "array", items: "bytes" };
      await announce(cluster, { Raw: "bytes", list, word: "string" });
      await sink.write([
        '{"Raw":"AP8=","list":["AA==",null],"word":"word"}',
        '{"Raw":"\\\\x01"}',
      ]);
      const rows = await sql`
        select concat_ws(' ', raw, array_to_string(list, ',', '-'), word) as text from blobs`;
      assertEquals(rows.map(({ text }) => text), [
        "\\x776f7264",
        "\\x00ff \\x00,- \\x776f7264",
        "\\x01",
      ]);
      assertEquals(stage.logged, []);
    });

    await t.step(
      "a text that replaces the bytes of a table is not taken for Base64",
      () =>
        inFolder(async (folder) => {
          const cluster = new ClusterTypes(), stage = cluster.stage("out");
          const columns = [{ name: "raw", type: 17, modifier: -1 }] as Column[];
          await cluster.stage("in").types.announce(
            changeType([{ id: 1, columns }]),
          );
          const [hex, word] = ['{"raw":"\\\\x01"}', '{"raw":"redacted"}'];
          await sql`create table masked (raw bytea)`;
          const options = optionsOf(postgresSink, { url, table: "masked" });
          await using sink = await openSink(tables, options, stage);
          await sink.write([word]);
          const [row] = await sql`select encode(raw, 'escape') from masked`;
          assertEquals(row!.encode, "redacted");

          assertEquals(await write({ folder }, stage, [hex]), "ok");
          assertMatch(await write({ folder }, stage, [word]), /must be hex/);
        }),
    );

    await t.step(
      "a table gives Parquet its types",
      () =>
        inFolder(async (folder) => {
          const cluster = new ClusterTypes();
          await sql`create table orders (id int primary key, total numeric(9, 2), any_size numeric,
          at timestamptz, ends timestamp, day date, raw bytea, doc jsonb, unset bigint)`;
          await using source = await openSource(server, cluster.stage("in"), {
            tables: ["orders"],
          });
          await sql.unsafe(
            `insert into orders values (1, 1.5, 2.25, '2026-01-31 08:00:00.123456Z',
          'infinity', '2026-01-31', '\\x00ff', '[1, "a"]')`,
          );
          const change = textOf((await source.take(1))[0]!.payload);
          assertEquals(
            await write({ folder }, cluster.stage("out"), [change]),
            "ok",
          );
          const [[before, after, values]] = JSON.parse(
            await peers(
              folder,
              "query",
              "select typeof(before), typeof(after), after::text from '*.parquet'",
            ),
          );
          assertEquals(
            after,
            'STRUCT(id INTEGER, total DECIMAL(9,2), any_size DOUBLE, "at" TIMESTAMP WITH TIME ZONE, ends TIMESTAMP, "day" DATE, raw BLOB, doc JSON, unset BIGINT)',
          );
          assertMatch(before, /^STRUCT\(id INTEGER, total DECIMAL\(9,2\)/);
          assertMatch(values, /1\.50.*00\.123456\+00.*infinity.*x00.*xFF/);
        }),
    );
  },
);
