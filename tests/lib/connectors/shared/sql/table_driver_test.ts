/** Goal: the tables of a snapshot keep their rows and values. Method: the driver of SQLite, without a router. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { sqliteSink } from "../../../../../lib/connectors/sqlite/definition.ts";
import { driver } from "../../../../../lib/connectors/sqlite/sink_driver.ts";
import type { StageContext } from "../../../../../lib/connectors/shared/contract/contract.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import {
  rowOf,
  snapshotStage,
} from "../../../../fixtures/drivers/snapshot_stage.ts";
import { CopyFolder } from "../../../../fixtures/process/copy_folder.ts";

function sinkIn({ path }: CopyFolder, stage: StageContext, more: object = {}) {
  const table = "{{metadata.table}}";
  const given = { path: `${path}/a.db`, table, create: true, ...more };
  return openSink(driver, optionsOf(sqliteSink, given), stage);
}

Deno.test("one key for all tables merges no rows", async () => {
  using folder = new CopyFolder();
  const stage = snapshotStage(["lines"], ["sale", "id"]);
  const { message } = await rejection(
    sinkIn(folder, stage, { on_conflict: "update", key: ["id"] }),
    Code.FailedPrecondition,
  );
  assertMatch(message, /\(sale, id\).*\(id\) could merge/);
  await using sink = await sinkIn(folder, stage, { on_conflict: "update" });
  await sink.write([1, 2, 2].map((sale) => rowOf("lines", { sale, id: 1 })));
  assertEquals(folder.rows("a.db", "select sale from lines"), [[1], [2]]);
});

Deno.test("a string in a JSON column keeps its quotes", async () => {
  using folder = new CopyFolder();
  const stage = snapshotStage(["t"], [], { doc: { kind: "json" } });
  await using sink = await sinkIn(folder, stage);
  for (const doc of [1, "1"]) {
    await sink.write([rowOf("t", { doc, note: "1" })]);
  }
  assertEquals(folder.rows("a.db", "select * from t"), [
    ["1", "1"],
    ['"1"', "1"],
  ]);
});

Deno.test("two tables do not share a target", async () => {
  using folder = new CopyFolder();
  await rejection(
    sinkIn(folder, snapshotStage(["Sales", "sales"])),
    Code.FailedPrecondition,
  );
});
