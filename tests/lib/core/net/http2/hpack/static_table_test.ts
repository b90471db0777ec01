import { assertEquals } from "@std/assert";
import {
  staticNames,
  staticValues,
} from "../../../../../../lib/core/net/http2/hpack/static_table.ts";

Deno.test("the static table has the indexes of RFC 7541", () => {
  const at = (index: number) => [staticNames[index], staticValues[index]];
  assertEquals([staticNames.length, staticValues.length], [62, 62]);
  assertEquals(at(0), ["", ""]);
  assertEquals(at(1), [":authority", ""]);
  assertEquals(at(3), [":method", "POST"]);
  assertEquals(at(14), [":status", "500"]);
  assertEquals(at(16), ["accept-encoding", "gzip, deflate"]);
  assertEquals(at(31), ["content-type", ""]);
  assertEquals(at(61), ["www-authenticate", ""]);
});
