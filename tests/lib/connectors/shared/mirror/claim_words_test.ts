import { assertEquals } from "@std/assert";
import {
  claimRelated,
  claimWords,
} from "../../../../../lib/connectors/shared/mirror/claim_words.ts";

Deno.test("a sentence names a mirror and its table only within their own pipeline", () => {
  const told = (other: string) => [
    claimWords("shop/out", other, "users"),
    ...claimRelated("shop/out", other).flatMap(({ names }) => names),
  ];
  assertEquals(told("shop/second"), ['stage "second" keeps the copy of users']);
  assertEquals(told("payroll/out (cut over)"), [
    "another pipeline keeps the copy of a table",
    "payroll",
  ]);
  assertEquals(claimRelated("shop/out"), []);
});
