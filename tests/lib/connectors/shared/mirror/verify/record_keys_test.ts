import { assertEquals } from "@std/assert";
import type { SourceTable } from "../../../../../../lib/core/records/table_change.ts";
import { keyReader } from "../../../../../../lib/connectors/shared/mirror/verify/record_keys.ts";
import { rowsOf } from "../../../../../fixtures/drivers/table_rows.ts";

Deno.test("keyReader() gives the exact text of each column, in the order of the key", () => {
  const table: SourceTable = {
    origin: "",
    schema: "public",
    name: "t",
    columns: [["id", "bigint"], ["name", "text"], ["doc", "jsonb"]],
    key: ["name", "id", "doc"],
  };
  const row = '{"id":9007199254740993,"name":"\\u00e9\\"","doc":"a"}';
  const { batch } = rowsOf(
    `{"op":"insert","after":${row}}`,
    `{"op":"delete","before":${row}}`,
    { op: "truncate" },
  );
  const key = ['é"', "9007199254740993", '"a"'];
  assertEquals([0, 1, 2].map(keyReader(batch, table)), [key, key, []]);
});
