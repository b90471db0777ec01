/** Goal: each record reaches the SQLite table or the file that it names, and no other. Method: the drivers, with odd values. */
import { assertEquals, assertMatch } from "@std/assert";
import { cpSync, readdirSync } from "node:fs";
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver as fileDriver } from "../../../lib/connectors/file/sink_driver.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { driver as sqliteDriver } from "../../../lib/connectors/sqlite/sink_driver.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { SqliteFile } from "../sqlite/file.ts";
import { odd, recordsTo } from "./named_records.ts";

Deno.test("sqlite writes each record to its table", async () => {
  using file = new SqliteFile();
  const options = { path: file.path, table: "t_{{json.to}}", create: true };
  await using sink = await openSink(
    sqliteDriver,
    optionsOf(sqliteSink, options),
  );
  const results = await sink.write(recordsTo("DE", ...odd, "DE", "de"));
  assertMatch(results.pop()!, /is "DE", found "de"/);
  assertEquals(new Set(results), new Set(["ok"]));
  assertEquals(
    file.values("select name from sqlite_schema").flat(),
    ["DE", ...odd].map((value) => `t_${value}`),
  );
  assertEquals(file.values("select n from t_de"), [[0n], [4n]]);
});

Deno.test("file writes each record to its file, and never leaves the granted folder", () =>
  inFolder(async (folder) => {
    const out = `${folder}/out`;
    Deno.mkdirSync(out);
    Deno.symlinkSync(folder, `${out}/link`);
    await using sink = await openSink(
      fileDriver,
      optionsOf(fileSink, {
        path: `${out}/{{json.to}}/all.csv`,
        columns: ["n"],
      }),
      { ...stageOf(), dirs: [out] },
    );
    const results = await sink.write(recordsTo("a", "..", "a", "link"));
    assertMatch(results.pop()!, /connectors may not use/);
    assertEquals(results, ["ok", "ok", "ok"]);
    assertEquals(Array.from(Deno.readDirSync(folder), ({ name }) => name), [
      "out",
    ]);
    assertEquals(
      ["a", "%2E."].map((name) =>
        Deno.readTextFileSync(`${out}/${name}/all.csv`)
      ),
      ["n\n0\n2\n", "n\n1\n"],
    );
  }));

Deno.test("file joins the parts that a crash has left, also if no record names their file again", () =>
  inFolder(async (folder) => {
    const open = (root: string) =>
      openSink(
        fileDriver,
        optionsOf(fileSink, {
          path: `${folder}/${root}/{{json.to}}/x-{{json.to}}.parquet`,
        }),
      );
    {
      await using sink = await open("live");
      await sink.write(recordsTo("a", "a"));
      // The copy has what a crash at this moment would leave.
      cpSync(`${folder}/live`, `${folder}/crashed`, { recursive: true });
    }
    await using sink = await open("crashed");
    await sink.finish();
    assertEquals(readdirSync(`${folder}/crashed/a`), ["x-a.parquet"]);
    const [live, crashed] = ["live", "crashed"].map((root) =>
      Deno.readFileSync(`${folder}/${root}/a/x-a.parquet`)
    );
    assertEquals(crashed, live);
  }));

Deno.test("a record waits for a table that does not fit, and is refused for a missing one", async () => {
  using file = new SqliteFile();
  file.exec(`create table t_a (n integer, "to" text)`);
  const options = {
    path: file.path,
    table: "t_{{json.to}}",
    on_conflict: "update",
  };
  await using sink = await openSink(
    sqliteDriver,
    optionsOf(sqliteSink, options),
  );
  assertMatch(`${await sink.write(recordsTo("b"))}`, /does not exist/);
  await rejection(sink.write(recordsTo("a")), Code.Aborted);
  file.exec("create unique index by_n on t_a (n)");
  assertEquals(await sink.write(recordsTo("a")), ["ok"]);
  assertEquals(file.values("select n from t_a"), [[0n]]);
});
