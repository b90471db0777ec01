import { assertEquals } from "@std/assert";
import { selectionOf } from "../../../../../lib/connectors/mysql/changes/selection.ts";
import type { Connection } from "../../../../../lib/connectors/mysql/connection.ts";

Deno.test("selectionOf() leaves out an excluded table, and its shadow tables", async () => {
  const db = { lists: () => Promise.resolve([["shop", "0"]]) };
  const isSelected = await selectionOf(db as unknown as Connection, {
    tables: ["*"],
    exclude: ["shop.cards"],
  });
  assertEquals(
    ["cards", "_cards_gho", "_cards_new", "items", "_items_gho"].filter((
      name,
    ) => isSelected({ schema: "shop", name })),
    ["items", "_items_gho"],
  );
});
