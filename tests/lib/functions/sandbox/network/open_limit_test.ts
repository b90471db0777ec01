import { assertEquals } from "@std/assert";
import { OpenLimit } from "../../../../../lib/functions/sandbox/network/open_limit.ts";

function limitOfEight(): OpenLimit {
  const limit = new OpenLimit();
  limit.refused(0, 1_000);
  limit.passed(1, 8, 200);
  limit.passed(2, 7, 201);
  return limit;
}

Deno.test("A limit of open requests holds for many pauses, and then ends", () => {
  const limit = limitOfEight();
  assertEquals(
    [limit.allows(7, 1_000), limit.allows(8, 19_000), limit.allows(8, 21_000)],
    [true, false, true],
  );
});

Deno.test("A limit that prevents no refusal ends", () => {
  const limit = limitOfEight();
  limit.refused(2_000, 1_000);
  limit.passed(7, 7, 2_100);
  assertEquals(limit.allows(30, 3_000), true);
});

Deno.test("A quota that refuses beside few requests sets no limit", () => {
  const limit = new OpenLimit();
  limit.passed(16, 16, 500);
  limit.refused(600, 1_000);
  limit.passed(2, 2, 700);
  assertEquals(limit.allows(15, 2_000), true);
});
