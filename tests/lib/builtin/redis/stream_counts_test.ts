import { assertEquals } from "@std/assert";
import { keepsEnough } from "../../../../lib/builtin/redis/stream_counts.ts";

Deno.test("keepsEnough() is false for a short stream, also before its first trim", () => {
  const keeps = (length: number, added: number) =>
    keepsEnough({ length, added, firstId: "1-0", lastId: "2-0" });
  assertEquals([keeps(90, 90), keeps(1_000, 9_000)], [false, false]);
  assertEquals([keeps(1_000, 1_000), keeps(5_000, 9_000)], [true, true]);
});
