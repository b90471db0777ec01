import { assertEquals } from "@std/assert";
import { defaultIn } from "../../../../lib/connectors/postgres/default_sql.ts";

Deno.test("defaultIn() reads what the manual promises: constants, the current time and gen_random_uuid()", () => {
  for (
    const [sql, expected] of [
      ["0", { text: "0" }],
      ["(1.50)::numeric(6,2)", { text: "1.50" }],
      ["'-7'::integer", { text: "-7" }],
      ["false", { text: "false" }],
      ["''::text", { text: "" }],
      ["'it''s'::character varying", { text: "it's" }],
      ["'now()'::text", { text: "now()" }],
      [`'{}'::public."Mood"[]`, { text: "{}" }],
      ["now()", "now"],
      ["CURRENT_TIMESTAMP", "now"],
      ["CURRENT_TIMESTAMP(3)", "now"],
      ["date_trunc('second'::text, now())", "now"],
      ["gen_random_uuid()", "uuid"],
    ] as const
  ) assertEquals(defaultIn(sql, false), expected, sql);
  assertEquals(defaultIn("CURRENT_DATE", true), "now");
});

Deno.test("defaultIn() takes no other expression for one of these", () => {
  for (
    const sql of [
      "",
      "(1 + 2)",
      "('a'::text || 'b'::text)",
      "(now() + '1 day'::interval)",
      "CURRENT_DATE",
      "date_trunc('day'::text, now())",
      "md5((gen_random_uuid())::text)",
    ]
  ) assertEquals(defaultIn(sql, false), undefined, sql);
});
