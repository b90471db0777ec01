import { assertEquals, assertThrows } from "@std/assert";
import {
  decoded,
  faultOf,
} from "../../../../../lib/connectors/shared/login/url_fault.ts";

Deno.test("decoded() resolves escapes, and keeps a text with a stray percent sign", () => {
  assertEquals(["a%40b", "100%"].map(decoded), ["a@b", "100%"]);
});

Deno.test("faultOf() returns the fault of a URL, and throws other errors", () => {
  assertEquals(faultOf(decoded, "a%00"), "must not have a zero byte");
  assertEquals(faultOf(decoded, "a"), undefined);
  assertThrows(() => faultOf(JSON.parse, "a"), SyntaxError);
});
