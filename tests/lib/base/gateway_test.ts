import { assertEquals } from "@std/assert";
import { graverCause, isGatewayStatus } from "../../../lib/base/gateway.ts";

Deno.test("isGatewayStatus() is true for each 503, and if a gateway has given up", () => {
  const statuses = [200, 429, 500, 502, 503, 504, 520, 524];
  assertEquals(statuses.filter(isGatewayStatus), [502, 503, 504, 520, 524]);
});

Deno.test("graverCause() keeps a lost answer, whichever request came first", () => {
  assertEquals(graverCause("lost", "gateway"), "lost");
  assertEquals(graverCause("gateway"), "lost");
  assertEquals(graverCause(undefined, "gateway"), "gateway");
});
