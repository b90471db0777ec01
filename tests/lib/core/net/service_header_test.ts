import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import {
  callForOther,
  holderIn,
} from "../../../../lib/core/net/service_header.ts";

Deno.test("a refusal names its holder, and a plain outage names none", () => {
  const holder = "rechnung für 東京";
  assertEquals(holderIn(callForOther(holder)), holder);
  const outage = new ConveyorError(Code.Unavailable, "away");
  assertEquals(holderIn(outage), undefined);
});
