import { assertEquals } from "@std/assert";
import { Descriptions } from "../../../../../../lib/connectors/shared/mirror/migrations/descriptions.ts";
import { Memory } from "../../../../../integration/mirror/memory.ts";

Deno.test("a name counts as held only with its entry, so a kill between the two makes no table new", async () => {
  const memory = new Memory(), table = { id: "7", schema: "s", name: "a" };
  const wasHeld = () => new Descriptions(memory).wasHeld(table);
  const descriptions = new Descriptions(memory);
  await descriptions.hold(table);
  assertEquals(await wasHeld(), false);
  const description = { schema: "s", name: "renamed", columns: [] };
  await descriptions.set({ id: "7", origin: "o", at: "1", description });
  assertEquals(await wasHeld(), true);
});
