import { assertEquals } from "@std/assert";
import { InputProgress } from "../../../../../lib/connectors/shared/source/input_progress.ts";

Deno.test("InputProgress tells few estimates, none without a size, and that an estimate was wrong", () => {
  const told: number[] = [], input = new InputProgress((it) => told.push(it));
  input.expect(0);
  input.add(5, 5);
  input.expect(10_000);
  input.expect(1);
  for (const amount of [4, 4, 4_992, 6_000, 9_000, 2]) {
    input.add(amount, amount / 2);
  }
  assertEquals(told, [5_000, Infinity]);
});

Deno.test("InputProgress leaves out what an earlier run has read", () => {
  const told: number[] = [], input = new InputProgress((it) => told.push(it));
  input.expect(10_000_000);
  const reached = input.file();
  reached(4_000_000, 0);
  reached(5_000_000, 5_000);
  assertEquals(told, [30_000]);
});
