import { assertEquals } from "@std/assert";
import { CursorLedger } from "../../../../lib/connector/cursor/cursor_ledger.ts";

Deno.test("CursorLedger holds the cursor before the oldest unsettled record", () => {
  const ledger = new CursorLedger("start", 10n);
  assertEquals(["a", "b", "c"].map((cursor) => ledger.add(cursor)), [
    10n,
    11n,
    12n,
  ]);
  ledger.settle([9n, 11n, 13n]);
  assertEquals(
    [ledger.cursor, ledger.isInFlight(10n), ledger.isInFlight(11n)],
    ["start", true, false],
  );
  ledger.settle([10n]);
  assertEquals([ledger.cursor, ledger.size, ledger.next], ["b", 1, 13n]);
});

Deno.test("CursorLedger skips to a cursor only when the records before it are settled", () => {
  const ledger = new CursorLedger(undefined, 1n);
  ledger.skip("a");
  ledger.add("b");
  ledger.skip("c");
  assertEquals(ledger.cursor, "a");
  ledger.settle([1n]);
  assertEquals(ledger.cursor, "c");
});
