import { assertEquals } from "@std/assert";
import { changeEntry } from "../../../../../../lib/core/records/table_change.ts";
import { ExpectedRows } from "../../../../../../lib/connectors/shared/mirror/verify/expected.ts";
import { batchOf } from "../../../../../fixtures/drivers/batches.ts";

const metadata = {
  [changeEntry.position]: "0".repeat(24),
  [changeEntry.table]: '{"key":["id"],"columns":[["id","integer"]]}',
};
const rows = new ExpectedRows(batchOf([
  '{"op":"insert","after":{"id":1}}',
  '{"op":"delete","before":{"id":2}}',
  '{"op":"insert","after":{"id":3,"a":1,"b":2}}',
].map((text) => ({ metadata, payload: new TextEncoder().encode(text) }))));

Deno.test("ExpectedRows has a column for each field that a function adds", () => {
  assertEquals(rows.reader.names.toSorted(), ["a", "b", "id"]);
  const starts = rows.cells.filter((_, at) => at % 2 === 0);
  assertEquals(Array.from(starts, Math.sign), [1, 0, 0, 1, 0, 0, 1, 1, 1]);
});

Deno.test("ExpectedRows tells missing, extra and different rows", () => {
  const found = [undefined, [], ["id"]].map((columns) =>
    columns && { version: "1", columns }
  );
  const kinds = (i: number) =>
    found.map((row) => rows.differences(i, row)[0]?.kind);
  assertEquals(kinds(0), ["missing", undefined, "different"]);
  assertEquals(kinds(1), [undefined, "extra", "extra"]);
});
