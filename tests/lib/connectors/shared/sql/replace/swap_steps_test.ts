import { assertEquals } from "@std/assert";
import {
  type SwappedTable,
  swapSteps,
} from "../../../../../../lib/connectors/shared/sql/replace/swap_steps.ts";

function table(name: string, ...referrers: readonly string[]): SwappedTable {
  return {
    name,
    draft: "draft",
    columns: ["n"],
    oldColumns: ["n"],
    isNew: false,
    automatic: [],
    fixed: [],
    keys: [["n"]],
    references: referrers.map((table) => ({
      table,
      columns: ["n"],
      targets: ["n"],
    })),
    changes: [],
    skipsConflicts: false,
    nullSets: [[]],
  };
}

/** The verb and the table of each statement that changes something. */
function outline(...tables: readonly SwappedTable[]): string {
  return swapSteps(tables).filter(({ refusal }) => !refusal)
    .map(({ sql }) => sql.split(" ", 3).toSpliced(1, 1).join(" ")).join(", ");
}

Deno.test("swapSteps() empties a table before its columns change, so no old value must fit", () => {
  assertEquals(
    outline({ ...table("a", "a"), changes: ["alter table a"] }),
    "delete a, alter a, insert a",
  );
});

Deno.test("swapSteps() inserts parents first, and deletes a parent's rows when no child can need them", () => {
  assertEquals(
    outline(table("c"), table("b", "c"), table("a", "b")),
    "delete c, delete b, insert a, insert b, insert c, delete a",
  );
  assertEquals(
    outline(table("a", "b"), table("b", "a")),
    "insert b, insert a, delete a, delete b",
  );
});
