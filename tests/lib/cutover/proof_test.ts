import { assertEquals } from "@std/assert";
import { type Basis, voidingOf } from "../../../lib/cutover/proof.ts";

const proof: Basis = {
  pipeline: "1",
  copies: { orders: "first" },
  shapes: { orders: "id" },
};

Deno.test("voidingOf() names what has changed since the proof", () => {
  const cases: [Partial<Basis>, string][] = [
    [{ pipeline: "2" }, "the pipeline was changed"],
    [{ shapes: { orders: "id, total" } }, "a migration has changed orders"],
    [{ shapes: {}, copies: {} }, "a migration has changed orders"],
    [{ copies: { orders: "next" } }, "a gap or a new copy has touched orders"],
  ];
  for (const [change, reason] of cases) {
    assertEquals(voidingOf(proof, { ...proof, ...change }), reason);
  }
});

Deno.test("voidingOf() keeps the proof if a table is new", () => {
  const copies = { ...proof.copies, items: "first" };
  const shapes = { ...proof.shapes, items: "id" };
  assertEquals(voidingOf(proof, { ...proof, copies, shapes }), undefined);
});
