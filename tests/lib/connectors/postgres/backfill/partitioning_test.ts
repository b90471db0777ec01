import { assertEquals } from "@std/assert";
import {
  partitioningOf,
  type TreeNode,
} from "../../../../../lib/connectors/postgres/backfill/partitioning.ts";

function node(
  id: number,
  bound: string | null,
  method?: "range" | "list" | "hash",
  type = 23,
): TreeNode {
  const by = method ? { method, columns: [`c${id}`], types: [type] } : null;
  return { id, parent: id - 1 || null, schema: "s", name: `p${id}`, bound, by };
}

const rowsOf = (...tree: TreeNode[]) =>
  partitioningOf(tree)?.partitions.at(-1)?.rows;

Deno.test("partitioningOf() gives the values of bounds as records have them", () => {
  assertEquals(
    rowsOf(
      node(1, null, "range", 1184),
      node(
        2,
        "FOR VALUES FROM ('2024-01-01 00:00:00+00') TO (MAXVALUE)",
        "list",
        25,
      ),
      node(3, "FOR VALUES IN ('it''s (a, b', NULL, 'NULL', '')", "range"),
      node(4, "FOR VALUES FROM ('-5') TO (10)"),
    ),
    [
      { column: "c1", from: "2024-01-01T00:00:00Z" },
      { column: "c2", among: ["it's (a, b", "NULL", ""] },
      { column: "c3", from: "-5", below: "10" },
    ],
  );
});

Deno.test("partitioningOf() names no rows of a hash, a default or a range of texts", () => {
  assertEquals(
    [
      rowsOf(
        node(1, null, "hash"),
        node(2, "FOR VALUES WITH (modulus 2, remainder 0)"),
      ),
      rowsOf(
        node(1, null, "list"),
        node(2, "DEFAULT", "list"),
        node(3, "FOR VALUES IN (1)"),
      ),
      rowsOf(
        node(1, null, "range", 25),
        node(2, "FOR VALUES FROM ('a') TO ('b')"),
      ),
    ],
    [undefined, undefined, undefined],
  );
});
