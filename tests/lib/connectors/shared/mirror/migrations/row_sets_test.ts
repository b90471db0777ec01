import { assertEquals } from "@std/assert";
import type { RowSet } from "../../../../../../lib/core/records/table_change.ts";
import { hasRow } from "../../../../../../lib/connectors/shared/mirror/migrations/row_sets.ts";

function inside(rows: RowSet, ...texts: string[]): string[] {
  return texts.filter((text) => hasRow(rows, () => text));
}

Deno.test("hasRow() compares integers and times by their values", () => {
  const large = "9007199254740993";
  assertEquals(
    inside(
      [{ column: "n", from: "-2", below: large }],
      ...["-10", "-2", "95", "9007199254740992", large],
    ),
    ["-2", "95", "9007199254740992"],
  );
  const from = "2024-01-01T00:00:00Z", later = "2024-01-01T00:00:00.5Z";
  assertEquals(
    inside(
      [{ column: "at", from, below: "2024-02-01T00:00:00Z" }],
      ...["2023-12-31T23:59:59.9Z", from, later, "2024-02-01T00:00:00Z"],
      ...["infinity", "-infinity", "12024-01-05T00:00:00Z"],
    ),
    [from, later],
  );
  assertEquals(
    inside(
      [{ column: "day", below: "0100-01-01" }],
      "0200-01-01 BC",
      "0200-01-01",
    ),
    ["0200-01-01 BC"],
  );
});

Deno.test("hasRow() needs all conditions", () => {
  const rows = [{ column: "n", among: ["1", "7"] }, { column: "n", from: "5" }];
  assertEquals(inside(rows, "1", "7", "8"), ["7"]);
});
