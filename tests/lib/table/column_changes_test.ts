import { assert, assertEquals } from "@std/assert";
import { columnChanges, holds } from "../../../lib/table/column_changes.ts";

Deno.test("holds() orders the types of a family by their values", () => {
  for (
    const chain of [
      [
        "smallint",
        "integer",
        "bigint",
        "numeric(19,0)",
        "numeric(22,2)",
        "numeric",
      ],
      ["real", "double precision"],
      ["character varying(5)[]", "character varying(6)[]", "text[]"],
      ["timestamp(0) with time zone", "timestamp with time zone"],
      ["integer[]", "numeric[]"],
    ]
  ) {
    chain.forEach((a, i) =>
      chain.forEach((b, k) => assertEquals(holds(a, b), i >= k, `${a}, ${b}`))
    );
  }
  for (
    const [a, b] of [
      ["numeric(10,2)", "numeric(10,4)"],
      ["timestamp with time zone", "timestamp without time zone"],
      ["bit(3)", "bit(4)"],
      ["integer", "integer[]"],
      ["double precision", "bigint"],
      ["interval", "smallint"],
      ["json", "jsonb"],
    ] as const
  ) assert(!holds(a, b) && !holds(b, a), `${a}, ${b}`);
});

Deno.test("columnChanges() adds and widens, and never narrows or drops", () => {
  const target = new Map(Object.entries({
    a: "integer",
    b: "bigint",
    c: "text",
    d: "uuid",
    e: "integer",
    dropped: "date",
  }));
  assertEquals(
    columnChanges([
      ["a", "bigint"],
      ["b", "integer"],
      ["c", "date"],
      ["d", "text"],
      ["e", "public.positive", "integer"],
      ["f", "date"],
    ], target),
    [
      { kind: "widen", name: "a", type: "bigint", found: "integer" },
      { kind: "misfit", name: "d", type: "text", found: "uuid" },
      { kind: "add", name: "f", type: "date" },
    ],
  );
});
