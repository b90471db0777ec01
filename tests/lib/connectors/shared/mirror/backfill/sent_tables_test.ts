import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  firstTables,
  SentTables,
} from "../../../../../../lib/connectors/shared/mirror/backfill/sent_tables.ts";
import { Memory } from "../../../../../integration/mirror/memory.ts";
import { stageOf } from "../../../../../fixtures/drivers/direct_stage.ts";

Deno.test("SentTables names a dropped table once, but no renamed, replaced or altered one", async () => {
  const { log, logged } = stageOf(), memory = new Memory();
  const read = (tables: Record<number, string>) =>
    new SentTables({ log, memory }).follow(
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

Deno.test("the first tables of a mirror are those that its source had before the mirror came", async () => {
  const { log } = stageOf(), memory = new Memory();
  const read = (indirectMirrors: string[], ...names: string[]) => {
    const sinksBehind = () => Promise.resolve({ indirectMirrors });
    return new SentTables({ log, memory, sinksBehind }).follow(
      { tables: { ...names } },
      names.map((name, id) => ({ id, schema: "s", name })),
    );
  };
  assertEquals(await firstTables(memory, "early"), undefined);
  await read(["early"], "a");
  await read(["early"], "a", "b");
  assertEquals(await firstTables(memory, "late"), ["s.a", "s.b"]);
  await read(["early", "late"], "a", "b", "c");
  assertEquals(await firstTables(memory, "early"), ["s.a"]);
  assertEquals(await firstTables(memory, "late"), ["s.a", "s.b"]);
});
