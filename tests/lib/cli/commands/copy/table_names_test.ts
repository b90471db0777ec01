import { assertEquals } from "@std/assert";
import {
  listIn,
  sqlName,
  tableAfter,
} from "../../../../../lib/cli/commands/copy/table_names.ts";

Deno.test("a table is named after its file, so that SQL needs no quotes", () => {
  const names = {
    "Sales 2026.csv.gz": "sales_2026",
    "orders_*.jsonl": "orders",
    "2026-01.31": "2026_01_31",
    "Bücher.csv.zip": "bücher",
    ".csv": "",
  };
  assertEquals(Object.keys(names).map(tableAfter), Object.values(names));
});

Deno.test("names keep their case, their quotes and their commas", () => {
  assertEquals(sqlName(["raw", 'My "A"']), 'raw."My ""A"""');
  assertEquals(listIn('shop.*, "a,b"'), ["shop.*", '"a,b"']);
});
