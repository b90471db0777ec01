import { assertEquals } from "@std/assert";
import type {
  Guard,
  GuardedTable,
} from "../../../../../lib/connectors/shared/cutover/move.ts";
import {
  type Basis,
  breachOf,
  doubtedTables,
  voidingOf,
  writtenTables,
} from "../../../../../lib/connectors/shared/cutover/proof.ts";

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

const guardOf = (change: Partial<GuardedTable> = {}): Guard => ({
  changedRows: 0,
  tables: {
    orders: { triggers: { 1: "on" }, writes: "0", isHeld: false, ...change },
  },
});

Deno.test("breachOf() takes a changed trigger for a breach, but no new partition", () => {
  assertEquals(
    breachOf(guardOf(), guardOf({ triggers: { 1: "" } })),
    "its triggers at the target were dropped, disabled or bypassed by a subscription on orders",
  );
  assertEquals(
    breachOf(guardOf(), guardOf({ triggers: { 1: "on", 2: "" } })),
    undefined,
  );
  assertEquals(breachOf(undefined, guardOf()), undefined);
});

Deno.test("doubtedTables() trusts only a guarded table without other writes", () => {
  const bare = guardOf({ triggers: { 1: "" } });
  assertEquals(doubtedTables(["orders"], guardOf(), guardOf()), []);
  for (const before of [undefined, bare, guardOf({ writes: "1" })]) {
    assertEquals(doubtedTables(["orders"], before, guardOf()), ["orders"]);
  }
});

Deno.test("writtenTables() names committed and open writes", () => {
  assertEquals(writtenTables(guardOf(), guardOf()), []);
  for (const change of [{ writes: "1" }, { isHeld: true }]) {
    assertEquals(writtenTables(guardOf(), guardOf(change)), ["orders"]);
  }
});
