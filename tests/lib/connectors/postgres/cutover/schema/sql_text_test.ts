import { assertEquals } from "@std/assert";
import {
  groupsOf,
  lastName,
  plainName,
  restorable,
  statementsOf,
} from "../../../../../../lib/connectors/postgres/cutover/schema/sql_text.ts";

Deno.test("statementsOf() does not cut in quotes, parentheses or comments", () => {
  const statements = [`a ';' "b;" (c; d)`, "e $_$;'$_$ f$g$", "h -- it's;\ni"];
  assertEquals(statementsOf(`${statements.join(";\n")};\n`), statements);
});

Deno.test("groupsOf() matches on the top level, and returns the real text", () => {
  assertEquals(
    groupsOf(`"a ON b" (c ON d) ON "e ""f"""`, /^(\S+) .* ON (\S+)( X)?/d),
    ['"a ON b"', '"e ""f"""', undefined],
  );
  assertEquals(plainName(lastName('"a.b"."c."""')), 'c."');
});

Deno.test("restorable() keeps the expressions that a plain restore would change", () => {
  const list = "ARRAY['a'::character varying, 'b]'::character varying]";
  for (
    const [text, expected = text] of [
      [
        `ANY ((${list})::text[])`,
        `ANY ((${list}::character varying[])::text[])`,
      ],
      ["(((a) AND (b)) AND (c))", "(((a) AND (b))::boolean AND (c))"],
      ["EXTRACT(YEAR FROM a)", "EXTRACT('YEAR' FROM a)"],
      ["(((a) AND (b)) OR (c))"],
      ["((a) AND ((b) AND (c)))"],
      ["'(((a) AND (b)) AND (c))'"],
    ]
  ) assertEquals(restorable(text!), expected);
});
