import { assert, assertEquals } from "@std/assert";
import {
  columnChanges,
  columnHolds,
} from "../../../../../lib/connectors/shared/column_types/column_changes.ts";
import { recordedTypes } from "../../../../fixtures/table/recorded_types.ts";

Deno.test("columnHolds() orders the types of a family by their values", () => {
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
      chain.forEach((b, k) =>
        assertEquals(columnHolds(a, b), i >= k, `${a}, ${b}`)
      )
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
  ) assert(!columnHolds(a, b) && !columnHolds(b, a), `${a}, ${b}`);
});

Deno.test("columnHolds() says for each pair of types what d4ace07 said", () => {
  const released = recordedTypes("held_types.txt");
  const names = [...recordedTypes("target_types.txt").values()].flat();
  const types = new Set(names.map((name) => name.split(" = ")[0]!));
  for (const wide of types) {
    const held = [...types].filter((each) => columnHolds(wide, each));
    assertEquals(
      new Set(held),
      new Set([wide, ...released.get(wide) ?? []]),
      wide,
    );
  }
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
