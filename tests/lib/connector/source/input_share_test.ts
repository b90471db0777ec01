import { assertEquals } from "@std/assert";
import { InputShare } from "../../../../lib/connector/source/input_share.ts";

Deno.test("InputShare tells few steps, none without a size, and that an estimate was wrong", () => {
  const told: number[] = [], input = new InputShare((it) => told.push(it));
  input.expect(0);
  input.add(5);
  input.expect(10_000);
  input.expect(1);
  for (const amount of [4, 4, 4, 4_988, 6_000, 1, 9_000, 1]) input.add(amount);
  assertEquals(told, [0.001, 0.5, 1, Infinity]);
});
