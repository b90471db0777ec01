import { assertEquals } from "@std/assert";
import { selected } from "../../../../../lib/connectors/mysql/backfill/columns.ts";
import { column } from "./shapes.ts";

Deno.test("columnOf() gives each type room for its values, and knows no other type", () => {
  assertEquals(
    [
      "tinyint(1)",
      "smallint unsigned",
      "int(10) unsigned",
      "bigint unsigned",
      "decimal(8,2) unsigned",
      "tinytext",
      "new",
    ].map((it) => column(it)?.type),
    [
      "smallint",
      "integer",
      "bigint",
      "numeric(20,0)",
      "numeric(8,2)",
      "text",
      undefined,
    ],
  );
  assertEquals(
    ["int(5) unsigned zerofill", "float"].map((it) =>
      selected(column(it), "k")
    ),
    ["k + 0", "k * 1e0"],
  );
});
