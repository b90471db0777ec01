import { assertEquals } from "@std/assert";
import {
  explained,
  withoutQuotedNames,
} from "../../../../../lib/core/monitoring/problems/usual_causes.ts";

Deno.test("a cause has the code and the known phrases, and can lose its quoted names", () => {
  const message = 'table "orders" is locked by ada';
  const { code, cause } = explained({ code: "ABORTED", message });
  assertEquals(
    [code, cause],
    ["ABORTED", 'ABORTED, table "orders", is locked'],
  );
  assertEquals(withoutQuotedNames(cause), "ABORTED, is locked");
  assertEquals(withoutQuotedNames('table "orders", is locked'), "is locked");
});
