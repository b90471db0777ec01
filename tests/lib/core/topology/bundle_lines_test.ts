import { assertEquals } from "@std/assert";
import {
  linesOf,
  originAt,
  withLines,
} from "../../../../lib/core/topology/bundle_lines.ts";

Deno.test("a bundle leads from its places to lines of the user, and other code has no table", () => {
  const spans = linesOf(
    withLines("code\n", [[2, 5, "a"], [2, 9], [4, 1, "b"]]),
  );
  assertEquals(
    [[1, 7], [2, 5], [2, 8], [2, 9], [3, 1], [5, 1]].map(([line, column]) =>
      originAt(spans!, line!, column!)
    ),
    [undefined, "a", "a", undefined, undefined, "b"],
  );
  assertEquals(linesOf("code"), undefined);
  assertEquals(linesOf(`${withLines("code", [])}more();`), undefined);
});
