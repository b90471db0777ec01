/** A `path` that ends with `.parquet` is one Parquet file, and no sink writes text under the name of a binary format. */
import { lacksFirstRows } from "../../../lib/connectors/file/named_paths.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink_driver.ts";
import { openTargetsMax } from "../../../lib/connectors/shared/placeholders/target_writer.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { namesIn, rowsIn } from "./parquet_files.ts";

const open = (path: string, nodeId = 1) =>
  openSink(driver, optionsOf(fileSink, { path }), { ...stageOf(), nodeId });

Deno.test("two routers share one Parquet file, and leave nothing beside it", () =>
  inFolder(async (folder) => {
    const path = `${folder}/out.parquet`;
    Deno.writeTextFileSync(path, "");
    await using one = await open(path, 1);
    await using two = await open(path, 2);
    for (const n of [1, 3]) {
      await Promise.all([
        one.write([`{"a":${n}}`]),
        two.write([`{"a":${n + 1.5}}`]),
      ]);
      await Promise.all([one.finish(), two.finish()]);
    }
    assertEquals(
      (await rowsIn(path)).sort(),
      [1, 2.5, 3, 4.5].map((n) => `{"a":${n}}`),
    );
    assertEquals(namesIn(folder), ["out.parquet"]);
  }));

Deno.test("a Parquet file stays readable if a later run has another compression", () =>
  inFolder(async (folder) => {
    const path = `${folder}/out.parquet`, codecs = ["zstd", "snappy", "gzip"];
    const rows = codecs.map((codec) => `{"a":"${codec}"}`);
    for (const [n, compression] of codecs.entries()) {
      const options = optionsOf(fileSink, { path, compression });
      await using sink = await openSink(driver, options);
      await sink.write([rows[n]!]);
      await sink.finish();
    }
    assertEquals(await rowsIn(path), rows);
  }));

Deno.test("a deleted Parquet file begins again without its old columns", () =>
  inFolder(async (folder) => {
    const path = `${folder}/out.parquet`, cluster = new ClusterTypes();
    const options = optionsOf(fileSink, { path });
    for (const row of ['{"a":"x","b":1}', '{"a":1}']) {
      await using sink = await openSink(driver, options, cluster.stage("out"));
      await sink.write([row]);
      await sink.finish();
      assertEquals(await rowsIn(path), [row]);
      Deno.removeSync(path);
    }
  }));

Deno.test("a link to a Parquet file stays a link", () =>
  inFolder(async (folder) => {
    Deno.symlinkSync("real.parquet", `${folder}/link.parquet`);
    for (const name of ["real", "link"]) {
      await using sink = await open(`${folder}/${name}.parquet`);
      await sink.write([`{"a":"${name}"}`]);
      await sink.finish();
    }
    assertEquals(await rowsIn(`${folder}/real.parquet`), [
      '{"a":"real"}',
      '{"a":"link"}',
    ]);
  }));

Deno.test("the next run adds the parts of a crash once, whether the file has got them or not", () =>
  inFolder(async (folder) => {
    const path = `${folder}/out.parquet`,
      parts = `${folder}/.out.parquet.parts`;
    const saved = new Map<string, Uint8Array>();
    {
      await using sink = await open(path);
      await sink.write(['{"a":1}']);
      for (const name of namesIn(parts)) {
        saved.set(`${parts}/${name}`, Deno.readFileSync(`${parts}/${name}`));
      }
    }
    for (const isJoined of [true, false]) {
      if (!isJoined) Deno.removeSync(path);
      Deno.mkdirSync(parts);
      for (const [name, bytes] of saved) Deno.writeFileSync(name, bytes);
      await using sink = await open(path);
      await sink.finish();
      assertEquals(await rowsIn(path), ['{"a":1}']);
      assertEquals(namesIn(folder), ["out.parquet"]);
    }
  }));

Deno.test("the parts tell whether a missing file had earlier rows", () =>
  inFolder(async (folder) => {
    const path = `${folder}/out.parquet`;
    await using sink = await open(path);
    await sink.write(['{"a":1}']);
    assertEquals(lacksFirstRows(path), false);
    await sink.finish();
    await sink.write(['{"a":2}']);
    Deno.removeSync(path);
    assertEquals(lacksFirstRows(path), true);
  }));

Deno.test("each value of a placeholder gets a whole Parquet file, also beyond the open targets", () =>
  inFolder(async (folder) => {
    const rows = Array.from(
      { length: openTargetsMax + 2 },
      (_, n) => `{"a":${n}}`,
    );
    await using sink = await open(`${folder}/{{json.a}}.parquet`);
    await sink.write(rows);
    await sink.finish();
    assertEquals(namesIn(folder).length, rows.length);
    for (const [n, row] of rows.entries()) {
      assertEquals(await rowsIn(`${folder}/${n}.parquet`), [row]);
    }
  }));

Deno.test("a sink refuses a name whose format it cannot write, and a Parquet file that is not its own", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/cut.parquet`, "PAR1 and no footer");
    Deno.writeTextFileSync(`${folder}/real.xlsx`, "PK\x03\x04\0\0");
    const names = [
      "a.xlsx",
      "a.AVRO",
      "a.parquet.gz",
      "{{key}}.zip",
      "real.xlsx",
      "cut.parquet",
    ];
    for (const name of names) {
      const options = optionsOf(fileSink, { path: `${folder}/${name}` });
      const [code, words] = name === "cut.parquet"
        ? [Code.FailedPrecondition, /move it away/]
        : [Code.InvalidArgument, /promises another format/];
      assertMatch(
        (await rejection(driver.check!(options, stageOf()), code)).message,
        words,
      );
    }
    await rejection(open(`${folder}/a.xlsx`), Code.FailedPrecondition);
    assertEquals(namesIn(folder), ["cut.parquet", "real.xlsx"]);
  }));

Deno.test("a sink appends no text to a file named .parquet or .xlsx", () =>
  inFolder(async (folder) => {
    for (const path of [`${folder}/a.parquet`, `${folder}/a.xlsx`]) {
      Deno.writeTextFileSync(path, "old\n");
      for (const options of [{ path }, { path, format: "text" }]) {
        const given = optionsOf(fileSink, options);
        await rejection(driver.open(given, stageOf()), Code.FailedPrecondition);
      }
      assertEquals(Deno.readTextFileSync(path), "old\n");
    }
  }));
