import { assertEquals } from "@std/assert";
import { Words } from "../../../../../lib/connectors/mysql/binlog/words.ts";
import { CascadeGraph } from "../../../../../lib/connectors/mysql/backfill/cascade_graph.ts";

const graph = new CascadeGraph([{
  parent: { schema: "shop", name: "orders" },
  child: { schema: "shop", name: "items" },
  columns: ["of_order"],
  referenced: ["id"],
  onDelete: "cascade",
  onUpdate: undefined,
  feedsGenerated: false,
}]);

Deno.test("a renamed child is stale, whichever of its names the graph has", () => {
  const isStale = ([sql, name]: string[]): boolean =>
    graph.staleAfter(new Words(sql!, "shop"), () => true)
      .some((it) => it.name === name);
  assertEquals(
    [
      ["rename table goods to items", "goods"],
      ["alter table items rename to goods", "items"],
      ["rename table orders to sales", "items"],
      ["rename table notes to memos", "notes"],
      ["alter table items rename column n to m", "items"],
    ].map(isStale),
    [true, true, true, false, false],
  );
});
