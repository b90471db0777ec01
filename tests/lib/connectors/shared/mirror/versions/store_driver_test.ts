/** The rules for targets that write by version. The tests use SQLite, because it needs no server. */
import { assertEquals, assertRejects } from "@std/assert";
import { sqliteSink } from "../../../../../../lib/connectors/sqlite/definition.ts";
import { driver } from "../../../../../../lib/connectors/sqlite/mirror/store.ts";
import type { StageContext } from "../../../../../../lib/connectors/shared/contract/contract.ts";
import type { Record } from "../../../../../../proto/messages/common.ts";
import { Changes } from "../../../../../integration/mirror/changes.ts";
import { Memory } from "../../../../../integration/mirror/memory.ts";
import { SqliteFile } from "../../../../../integration/sqlite/file.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../../../../fixtures/drivers/direct_stage.ts";

/** Writes one batch on a new router. */
async function write(
  { path }: SqliteFile,
  records: Partial<Record>[],
  cluster: Pick<StageContext, "memory" | "gaps"> = {},
): Promise<void> {
  const options = optionsOf(sqliteSink, { path, mirror: true });
  await using sink = await openSink(driver, options, {
    ...stageOf(),
    ...cluster,
  });
  await sink.write(records);
}

Deno.test("storeDriver() takes the copy after a restore if the router was killed at its announcement", async () => {
  using file = new SqliteFile();
  const c = new Changes("a"), memory = new Memory();
  const cluster = { memory, gaps: memory };
  await write(file, [...c.start(), c.copied({ id: 1 }), c.end()], cluster);
  file.exec("delete from _conveyor_writes");
  await assertRejects(
    () => write(file, [c.put({ id: 2 })], cluster),
    Error,
    "has lost changes",
  );
  memory.accept();
  const [announced, begun] = c.start();
  // The cluster learns nothing of this write.
  await write(file, [announced!]);
  await write(file, [begun!, c.copied({ id: 2 }), c.end()], cluster);
  assertEquals(file.values("select id from public_a"), [[2n]]);
});

Deno.test("storeDriver() applies the rest of a repeat that has begun within a batch", async () => {
  using file = new SqliteFile();
  const c = new Changes("a");
  await write(file, [...c.start(), c.end()]);
  const announced = c.announce({ hasCopy: true }), put = c.put({ id: 1 });
  const rest = [c.remove(1), c.put({ id: 2 })];
  await write(file, [put, ...rest, announced, put]);
  await write(file, rest);
  assertEquals(file.values("select id from public_a"), [[2n]]);
});
