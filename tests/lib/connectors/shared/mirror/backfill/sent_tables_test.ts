import { assertEquals, assertStringIncludes } from "@std/assert";
import { SentTables } from "../../../../../../lib/connectors/shared/mirror/backfill/sent_tables.ts";
import { Memory } from "../../../../../integration/mirror/memory.ts";
import { stageOf } from "../../../../../fixtures/drivers/direct_stage.ts";

Deno.test("SentTables names a dropped table once, but no renamed, replaced or altered one", async () => {
  const { log, logged } = stageOf(), memory = new Memory();
  const read = (tables: Record<number, string>) =>
    new SentTables(log, memory).follow(
      { tables },
      Object.entries(tables).flatMap(([id, name]) =>
        name ? { id: Number(id), schema: "s", name } : []
      ),
    );
  await read({ 1: "renamed", 2: "replaced", 3: "altered" });
  await read({ 1: "other", 3: "", 4: "replaced" });
  assertEquals(logged, []);
  await read({ 1: "other", 4: "replaced" });
  await read({ 1: "other", 4: "replaced" });
  assertEquals(logged.length, 1);
  assertStringIncludes(logged[0]!, "s.altered");
  assertEquals(await memory.load("unfollowed"), '["s.altered"]');
  await read({ 1: "other", 5: "altered" });
  assertEquals(await memory.load("unfollowed"), '["s.replaced"]');
});
