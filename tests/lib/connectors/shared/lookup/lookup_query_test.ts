import { assertEquals } from "@std/assert";
import {
  parametersIn,
  subquery,
} from "../../../../../lib/connectors/shared/lookup/lookup_query.ts";

Deno.test("subquery() replaces parameters only outside of texts, names and comments", () => {
  const rest = String
    .raw`select 'it''s $1;', E'\'$1', "a$1", b$1, $$ $1 $$, $x$ $$ $1 $x$ /* ' $1 */ where type'\' =`;
  assertEquals(
    subquery(`${rest} $1 or $12; -- $3`, (n) => `<${n}>`),
    `(${rest} <1> or <12>  -- $3\n)`,
  );
});

Deno.test("parametersIn() lists each number once", () => {
  assertEquals(parametersIn("select $10, $2::int, $2, '$1'"), [2, 10]);
});
