/** The errors that a test server cannot easily give. `tests/integration/sql/refusals_test.ts` has the others. */
import { assertEquals } from "@std/assert";
import { isOfValues } from "../../../../lib/connectors/postgres/value_errors.ts";

Deno.test("isOfValues() blames no row if the transaction ids have run out", () => {
  assertEquals(isOfValues({ code: "54000", file: "varsup.c" }), false);
  assertEquals(isOfValues({ code: "54000", file: "indextuple.c" }), true);
});

Deno.test("isOfValues() blames a row for the class of a trigger, but not for that of an extension", () => {
  assertEquals(isOfValues({ code: "TS500", routine: "exec_stmt_raise" }), true);
  assertEquals(isOfValues({ code: "TS500", routine: "chunk_create" }), false);
});
