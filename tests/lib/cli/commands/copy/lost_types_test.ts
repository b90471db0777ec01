import { assertEquals, assertMatch } from "@std/assert";
import type { TargetKind } from "../../../../../lib/cli/commands/copy/copy_pipeline.ts";
import { typeNotes } from "../../../../../lib/cli/commands/copy/lost_types.ts";
import { typeNamed } from "../../../../../lib/connectors/shared/column_types/postgres_types.ts";

/** Each column has its declared type, and the type that a reader finds. */
function noteOf(
  columns: Record<string, [string, string]>,
  target: TargetKind = "text",
): string {
  const all = Object.entries(columns);
  return typeNotes(
    {
      kind: "object",
      fields: all.map(([name, [was]]) => [name, typeNamed(was)]),
    },
    all.map(([column, [, type]]) => ({ column, type })),
    target,
  ).join("\n");
}

Deno.test("typeNotes() names the columns whose queries would change, with the types that bring them back", () => {
  assertEquals(
    noteOf({
      n: ["smallint", "bigint"],
      x: ["real", "numeric"],
      name: ["character varying(9)", "text"],
      day: ["text", "date"],
    }),
    "",
  );
  assertEquals(
    noteOf({ price: ["numeric", "jsonb"] }, "typed file"),
    'The file does not keep the types of "price"',
  );
  assertEquals(
    noteOf({
      zip: ["text", "bigint"],
      total: ["numeric(9,2)", "numeric"],
      doc: ["jsonb", "text"],
      photo: ["bytea", "text"],
    }),
    "Some texts in the file look like numbers or booleans. To read them back, use types: { zip: text }",
  );
});

Deno.test("typeNotes() names each changed type once", () => {
  assertMatch(
    noteOf({
      name: ["character(9)", "TEXT"],
      at: ["timestamp without time zone", "TEXT"],
      day: ["date", "TEXT"],
      doc: ["jsonb", "longtext"],
      paid: ["boolean", "tinyint(1)"],
      seen: ["timestamp with time zone", "datetime(6)"],
    }, "database"),
    /^The times of "seen" are in UTC.*\nThe booleans of "paid" .*\nThe values of "doc" .*\nThe times of "at" are .*$/,
  );
  assertMatch(
    noteOf(
      { name: ["character(9)", "text"], span: ["interval", "text"] },
      "typed file",
    ),
    /^The values of "span" .*$/,
  );
});
