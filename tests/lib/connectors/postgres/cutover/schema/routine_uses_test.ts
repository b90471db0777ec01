import { assertEquals } from "@std/assert";
import { routineUses } from "../../../../../../lib/connectors/postgres/cutover/schema/routine_uses.ts";

Deno.test("routineUses() finds names in code, and none in comments, messages or plain texts", () => {
  const cases = {
    'Geo."Far" (a::earth) <@> b': "function geo.Far, type earth, operator <@>",
    "select x from stats join s.more": "relation stats, relation s.more",
    "-- it's a()\n/* b() */ c('d()', E'\\'e()', $q$f()$q$)": "function c",
    "raise 'a()'; execute 'select b(''c()'')'": "function b",
    "insert into earth (a) select a group by cube (a)": "",
  };
  for (const [body, expected] of Object.entries(cases)) {
    const uses = routineUses(
      `CREATE FUNCTION f() RETURNS int\n    AS $_$${body}$_$`,
    )
      .map(({ kind, schema, name }) =>
        `${kind} ${schema ? `${schema}.` : ""}${name}`
      );
    assertEquals(uses.join(", "), expected, body);
  }
});
