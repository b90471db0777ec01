import { assertEquals } from "@std/assert";
import { printsOf } from "../../../../../lib/core/flow/acks/record_print.ts";

Deno.test("the print of a record has its idempotency key and content, and not its number", () => {
  const printOf = (number: number, key: number, payload: number) => {
    const id = [0x18, number, 0x22, 1, key];
    const bytes = Uint8Array.of(0x0a, id.length, ...id, 0x22, 1, payload);
    return printsOf({ bytes, starts: [0], ends: [bytes.length] }, 1)[0];
  };
  assertEquals(printOf(1, 1, 1), printOf(2, 1, 1));
  const others = [printOf(1, 1, 1), printOf(1, 2, 1), printOf(1, 1, 2)];
  assertEquals(new Set(others).size, 3);
});
