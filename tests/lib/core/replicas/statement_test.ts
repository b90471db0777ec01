import { assertEquals } from "@std/assert";
import {
  allowsType,
  lowest,
  questions,
} from "../../../../lib/core/replicas/statement.ts";

Deno.test("an empty answer states no limit", () => {
  for (const { read } of Object.values(questions)) {
    const stated = read(new Uint8Array(0));
    assertEquals(
      [lowest(stated.recordsMax, stated.callsMax), allowsType(stated, "any")],
      [Infinity, true],
    );
  }
});

Deno.test("the lower of two stated limits counts, and only listed types are allowed", () => {
  assertEquals([lowest(0, 3), lowest(4, 2), lowest(5, undefined)], [3, 2, 5]);
  assertEquals(
    ["a", "b", ""].map((type) => allowsType({ recordTypes: ["a"] }, type)),
    [true, false, false],
  );
});
