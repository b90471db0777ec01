import { assertEquals, assertMatch } from "@std/assert";
import { Ledger, storedAfterMs } from "./ledger.ts";

/** A ledger whose first order is settled at the time 0. */
function settled(): Ledger {
  const ledger = new Ledger({
    source: "file",
    ways: ["dedupe"],
    sinks: 1,
    trouble: "quick",
  });
  ledger.arrived("a", ledger.wave(1)[0]!.row);
  ledger.look(0);
  return ledger;
}

Deno.test("the strict ledger allows a repeat after a kill only for a record that was not stored", () => {
  for (const [killMs, faults] of [[1, 0], [storedAfterMs, 1]] as const) {
    const ledger = settled();
    ledger.crashed(killMs);
    ledger.arrived("a", ledger.orders[0]!.row);
    assertEquals(ledger.faults().length, faults);
  }
});

Deno.test("the strict ledger requires each order since the backup again after a restore", () => {
  const ledger = settled();
  ledger.backedUp(storedAfterMs);
  ledger.arrived("a", ledger.wave(1)[0]!.row);
  ledger.restored();
  assertEquals(ledger.owed(["a"]), ["2.0 at a 1 times, not 2 to 2"]);
  ledger.reset();
  assertEquals(ledger.owed(["a"]).length, 2);
});

Deno.test("the strict ledger finds an old value, and allows the repeat that mends it", () => {
  const ledger = new Ledger({
    source: "pulled",
    ways: ["condition", "replace"],
    sinks: 1,
    trouble: "quick",
  });
  const rows = ledger.wave(7).map(({ row }) => row);
  for (const row of rows.filter((it) => !it.isLocal)) ledger.arrived("a", row);
  ledger.filterMended(0);
  ledger.arrived("a", rows[3]!);
  assertEquals(ledger.oldValues(["a"]), ["key k0-1 at a ends with 4, not 7"]);
  ledger.arrived("a", rows[6]!);
  assertEquals([...ledger.oldValues(["a"]), ...ledger.faults()], []);
  ledger.arrived("a", rows[5]!);
  assertMatch(ledger.faults().join(), /came again \(1\): 6.0/);
});

Deno.test("the strict ledger finds a duplicate, a late record and a missing one", () => {
  const ledger = settled();
  const [second, third, fourth, fifth, duplicate] = ledger.wave(4);
  for (const it of [fifth, second, third, duplicate]) {
    ledger.arrived("a", it!.row);
  }
  assertMatch(ledger.faults().join(), /passed dedupe.*2 came after 5/);
  assertMatch(
    ledger.owed(["a"]).join(),
    new RegExp(`^${fourth!.row.n}.0 at a`),
  );
});
