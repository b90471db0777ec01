/** Earlier files get a wider schema, and no row is lost or repeated: with two routers, a merge, a crash and S3. */
import { globSync } from "node:fs";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink.ts";
import { SinkFolder } from "../../../lib/connectors/file/sink_folder.ts";
import { FileChanged } from "../../../lib/connectors/shared/files/folder_store.ts";
import { rewrittenBytesMax } from "../../../lib/connectors/shared/files/folder_rewrite.ts";
import type { DataType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { until } from "../../fixtures/time/until.ts";
import { namesIn, record, rowsIn } from "./parquet_files.ts";

const open = (options: object, stage = stageOf()) =>
  openSink(
    driver,
    optionsOf(fileSink, { format: "parquet", ...options }),
    stage,
  );

async function allRows(folder: string): Promise<string[]> {
  const paths = globSync(`${folder}/**/*.parquet`);
  return (await Promise.all(paths.map((path) => rowsIn(path)))).flat().sort();
}

/** Returns the warnings of a whole run. */
async function run(options: object, ...batches: string[][]): Promise<string> {
  const stage = stageOf();
  await using sink = await open(options, stage);
  for (const batch of batches) {
    assertEquals(await sink.write(batch), batch.map(() => "ok"));
  }
  await sink.finish();
  return stage.logged.join("\n");
}

Deno.test("a router rewrites the files of an idle router by itself, and that router learns the schema", () =>
  inFolder(async (folder) => {
    const cluster = new ClusterTypes();
    await using one = await open({ folder }, cluster.stage("out", 1));
    await using two = await open({ folder }, cluster.stage("out", 2));
    await Promise.all([one.write(['{"a":1}']), two.write(['{"a":2}'])]);
    await two.write(['{"a":3,"b":true}']);
    await until(async () => !(await allRows(folder)).includes('{"a":1}'));
    await one.write(['{"a":4}']);
    assert((await allRows(folder)).includes('{"a":4,"b":null}'));
  }));

Deno.test("runs that share only a folder, and rewrite it at the same time, end with one schema", () =>
  inFolder(async (folder) => {
    await run({ folder }, ...[1, 2, 3, 4].map((n) => [`{"a":${n}}`]));
    await using one = await open({ folder }, { ...stageOf(), nodeId: 1 });
    await using two = await open({ folder }, { ...stageOf(), nodeId: 2 });
    await Promise.all([one.write(['{"b":1}']), two.write(['{"a":0.5,"c":1}'])]);
    await Promise.all([one.finish(), two.finish()]);
    const none = { a: null, b: null, c: null };
    const rows = (await allRows(folder)).map((row) => JSON.parse(row));
    assertEquals(rows.sort((x, y) => x.a - y.a), [
      { ...none, b: 1 },
      { ...none, a: 0.5, c: 1 },
      ...[1, 2, 3, 4].map((a) => ({ ...none, a })),
    ]);
  }));

Deno.test("the next run finishes a rewrite that a crash has cut, among many files", () =>
  inFolder(async (folder) => {
    await run({ folder }, ...Array.from({ length: 40 }, () => ['{"a":1}']));
    const path = `${folder}/${namesIn(folder)[20]}`;
    const [narrow, { mtime }] = [Deno.readFileSync(path), Deno.statSync(path)];
    await run({ folder }, ['{"a":1,"b":null}']);
    Deno.writeFileSync(path, narrow);
    Deno.utimeSync(path, mtime!, mtime!);
    Deno.chmodSync(path, 0o600);
    await run({ folder });
    assertEquals(await allRows(folder), Array(41).fill('{"a":1,"b":null}'));
    assertEquals(Deno.statSync(path).mode! & 0o777, 0o600);
  }));

Deno.test("a merge and a rewrite leave each row once, also if another router rewrites", () =>
  inFolder(async (folder) => {
    const options = { folder, merge: {} }, stage = stageOf();
    await using slow = await open(options, { ...stage, nodeId: 2 });
    for (const n of [1, 2]) await slow.write([`{"a":${n}}`]);
    await run(options, ['{"a":3}'], ['{"a":4}'], ['{"a":5,"b":null}']);
    await slow.finish();
    assertEquals(
      await allRows(folder),
      [1, 2, 3, 4, 5].map((n) => `{"a":${n},"b":null}`),
    );
    assertEquals(stage.logged, []);
  }));

Deno.test("a rewrite does not bring back a file that is deleted meanwhile", () =>
  inFolder(async (folder) => {
    const store = new SinkFolder(
      optionsOf(fileSink, { folder, format: "parquet" }),
      stageOf(),
    );
    const path = await store.add(bytesOf("old")),
      { signal } = new AbortController();
    const [file] = (await Array.fromAsync(store.list(0, signal))).flat();
    async function* chunks() {
      await store.remove([path]);
      yield bytesOf("new");
    }
    const error = await store.replace(file!, chunks(), signal).catch((it) =>
      it
    );
    assert(error instanceof FileChanged);
    assertEquals(namesIn(folder), []);
  }));

Deno.test("a folder does not rewrite the file of a sink with a path", () =>
  inFolder(async (folder) => {
    const path = `${folder}/sums.parquet`;
    await run({ path }, ['{"sum":1}']);
    assertMatch(await run({ folder }, ['{"a":1}']), /cannot rewrite.*sums/s);
    assertEquals(await rowsIn(path), ['{"sum":1}']);
  }));

Deno.test("a partition that pyarrow would read as a hex number keeps its field", () =>
  inFolder(async (folder) => {
    const row = '{"chain":"0x10","n":1}';
    await run({ folder, partition_by: ["json.chain"] }, [row]);
    assertEquals(namesIn(folder), ["by_chain=0x10"]);
    assertEquals(await allRows(folder), [row]);
  }));

Deno.test("a damaged file stays as it is, and the others are rewritten", () =>
  inFolder(async (folder) => {
    await run({ folder }, ['{"a":1}'], ['{"a":2}']);
    const path = `${folder}/${namesIn(folder)[0]}`;
    const bytes = Deno.readFileSync(path);
    bytes[35]! ^= 1;
    Deno.writeFileSync(path, bytes);
    assertMatch(await run({ folder }, ['{"b":1}']), /cannot rewrite.*"b"/s);
    assertEquals(Deno.readFileSync(path), bytes);
    assert((await allRows(folder)).includes('{"a":2,"b":null}'));
  }));

Deno.test("files beyond the limit, and files with rewrite: false, stay until rewrite is true", () =>
  inFolder(async (folder) => {
    await run({ folder }, ['{"a":1}']);
    const advice = /set rewrite: true.*"b"/s;
    assertMatch(await run({ folder, rewrite: false }, ['{"b":1}']), advice);
    // A hole between the pages and the footer makes the file large.
    const path = `${folder}/${namesIn(folder)[0]}`;
    const bytes = Deno.readFileSync(path);
    {
      using file = Deno.openSync(path, { write: true });
      file.seekSync(rewrittenBytesMax, Deno.SeekMode.Start);
      file.writeSync(bytes);
    }
    assertMatch(await run({ folder }), advice);
    assertEquals(await run({ folder, rewrite: true }), "");
    assertEquals(await allRows(folder), [
      '{"a":1,"b":null}',
      '{"a":null,"b":1}',
    ]);
  }));

Deno.test("a given schema that grows reaches the earlier files, and a smaller schema causes a warning", () =>
  inFolder(async (folder) => {
    const given = (types: object) => (
      { folder, value_schema: { text: JSON.stringify(record("Row", types)) } }
    );
    await run(given({ a: "int" }), ['{"a":1}']);
    await run(given({ a: "int", b: "int" }), ['{"b":2}']);
    assertMatch(
      await run(given({ b: "int" }), ['{"b":3}']),
      /rewrite: true.*"a"/s,
    );
    await run({ ...given({ b: "int" }), rewrite: true });
    assertEquals((await allRows(folder)).map((row) => JSON.parse(row)), [
      { a: 1, b: null },
      { a: null, b: 2 },
      { a: null, b: 3 },
    ]);
  }));

Deno.test("files keep the field of a partition in a folder that exists, and with keep_partition_fields", () =>
  inFolder(async (folder) => {
    const partition_by = ["json.c"], row = '{"c":"DE","n":1}';
    const [old, kept] = [`${folder}/old`, `${folder}/kept`];
    Deno.mkdirSync(`${old}/c=DE`, { recursive: true });
    Deno.writeFileSync(`${old}/c=DE/0.parquet`, await parquetOf([row]));
    assertMatch(
      await run({ folder: old, partition_by }, [row]),
      /unfit for pyarrow.*by_c=/,
    );
    await run({ folder: kept, partition_by, keep_partition_fields: true }, [
      row,
    ]);
    assertEquals(await allRows(folder), [row, row, row]);
  }));

Deno.test("the columns that d4ace07 has stored in the cluster take what they took before", () =>
  inFolder(async (folder) => {
    const earlier: DataType = {
      kind: "object",
      fields: [
        ["at", { kind: "time", form: "clock", digits: 3 }],
        ["day", { kind: "string" }],
      ],
    };
    const stage = new ClusterTypes().stage("out");
    stage.types.load = () => Promise.resolve({ earlier, atSource: earlier });
    await using sink = await open({ folder }, stage);
    await sink.write(['{"at":"10:30","day":"2026-01-31"}']);
    assertEquals(await allRows(folder), [
      '{"at":"10:30:00.000","day":"2026-01-31"}',
    ]);
  }));

Deno.test("a later partition with leading zeros causes a warning", () =>
  inFolder(async (folder) => {
    assertMatch(
      await run(
        { folder, partition_by: ["json.zip"] },
        ['{"zip":"12","n":1}'],
        ['{"zip":"07","n":1}'],
      ),
      /leading zeros.*"zip"/s,
    );
  }));

Deno.test("an object with more names than a schema can have becomes a map, and a record with more is refused", () =>
  inFolder(async (folder) => {
    const names = Array.from(
      { length: 2_001 },
      (_, n) => `"k${n}":${n % 2 ? n : '"x"'}`,
    );
    const nested = `{"o":{${names}}}`;
    await using sink = await open({ folder });
    assertMatch(
      `${await sink.write([`{${names}}`, nested])}`,
      /2000 fields that can be inferred.*,ok$/,
    );
    assertEquals(await allRows(folder), [nested]);
  }));
