import { assertEquals } from "@std/assert";
import { Numbering } from "../../../../../lib/core/flow/dues/numbering.ts";

Deno.test("Numbering gives one name only to the same things in the same lists", () => {
  const numbering = new Numbering(), [a, b] = [{}, {}];
  const names = [[[a, b]], [[a, b]], [[b, a]], [[a], [b]], [[a, {}]]]
    .map((lists) => numbering.nameOf(...lists));
  assertEquals(names.map((it) => names.indexOf(it)), [0, 0, 2, 3, 4]);
});
