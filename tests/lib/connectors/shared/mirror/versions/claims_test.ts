import { assertEquals } from "@std/assert";
import { withRename } from "../../../../../../lib/connectors/shared/mirror/versions/claims.ts";

Deno.test("withRename() remembers the name that a column has in an old copy", () => {
  const { key, retyped, asides } = withRename(
    {
      mirror: "p/s",
      source: ["public", "t"],
      origin: "",
      offset: "0",
      hasCopy: true,
      key: [["a", "public.code", "text"]],
      retyped: ["a", "c"],
      asides: [{ target: "old", columns: [["a", "first"], ["b", "b"]] }],
    },
    "a",
    "b",
  );
  assertEquals(key, [["b", "public.code", "text"]]);
  assertEquals(retyped, ["b", "c"]);
  assertEquals(asides, [{ target: "old", columns: [["b", "first"]] }]);
});
