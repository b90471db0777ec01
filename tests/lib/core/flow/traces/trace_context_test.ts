import { assertEquals } from "@std/assert";
import {
  parseTraceparent,
  randomId,
  traceparentOf,
} from "../../../../../lib/core/flow/traces/trace_context.ts";

const traceId = "ab".repeat(16);
const spanId = "12".repeat(8);

Deno.test("parseTraceparent() reads the ids, also of later versions", () => {
  const sampled = { traceId, spanId };
  assertEquals(parseTraceparent(traceparentOf(sampled)), sampled);
  assertEquals(parseTraceparent(`07-${traceId}-${spanId}-03-more`), sampled);
});

Deno.test("parseTraceparent() ignores invalid texts", () => {
  const texts = [
    undefined,
    "",
    `ff-${traceId}-${spanId}-01`,
    `00-${traceId}-${spanId}-01-more`,
    `07-${traceId}-${spanId}-011`,
    `00-${traceId.toUpperCase()}-${spanId}-01`,
    `00-${"0".repeat(32)}-${spanId}-01`,
    `00-${traceId}-${"0".repeat(16)}-01`,
  ];
  assertEquals(texts.filter(parseTraceparent), []);
});

Deno.test("randomId() has 16 digits and is never zero", () => {
  assertEquals(randomId(() => 0), "0000000100000001");
  assertEquals(randomId(() => 1 - 2 ** -53), "f".repeat(16));
});
