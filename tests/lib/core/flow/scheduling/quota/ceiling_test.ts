import { assertEquals } from "@std/assert";
import { Ceiling } from "../../../../../../lib/core/flow/scheduling/quota/ceiling.ts";

Deno.test("A ceiling rises only after enough calls have passed at it", () => {
  const ceiling = new Ceiling();
  ceiling.lower(4, 2);
  const values = [3, 3, 4, 4, 8].map((used) => {
    ceiling.passed(used, 2 * used);
    return ceiling.value;
  });
  assertEquals(values, [4, 4, 4, 8, 16]);
  ceiling.lower(0, 1);
  assertEquals(ceiling.value, 1);
});
