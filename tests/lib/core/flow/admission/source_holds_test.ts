import { assertEquals } from "@std/assert";
import { SourceHolds } from "../../../../../lib/core/flow/admission/source_holds.ts";

Deno.test("SourceHolds holds all sources until the last hold ends", () => {
  const holds = new SourceHolds();
  holds.add(undefined);
  holds.add(undefined);
  holds.remove(undefined);
  assertEquals([holds.holdsAll, holds.holdsAny(["a"], 1)], [true, true]);
  holds.remove(undefined);
  assertEquals([holds.holdsAll, holds.holdsAny(["a"], 1)], [false, false]);
});

Deno.test("SourceHolds holds a batch only if it has a record of the held source", () => {
  const holds = new SourceHolds();
  holds.add("b");
  const held = [1, 2].map((count) => holds.holdsAny(["a", "b"], count));
  assertEquals([holds.holdsAll, ...held], [false, false, true]);
});
