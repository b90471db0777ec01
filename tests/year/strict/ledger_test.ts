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
