import { assertEquals } from "@std/assert";
import { Pace } from "../../../../lib/router/once/pace.ts";

Deno.test("Pace counts down between two batches", () => {
  const pace = new Pace();
  for (const n of [1, 2, 3]) pace.observe(n * 10_000, n * 50);
  assertEquals(pace.forecast(34_000, 1_000), { perSecond: 5, leftMs: 166_000 });
});

Deno.test("Pace forgets a quick start", () => {
  const pace = new Pace();
  pace.observe(0, 1);
  for (let n = 1; n <= 10; n++) pace.observe(n * 1_000, 5_000 + n);
  assertEquals(pace.forecast(10_000, 5_100)?.leftMs, 90_000);
});
