import { assertEquals } from "@std/assert";
import { CursorLedger } from "../../../../lib/sdk/cursors/cursor_ledger.ts";

Deno.test("CursorLedger holds the cursor before the oldest unsettled record", () => {
  const ledger = new CursorLedger("start", 10n);
  assertEquals(["a", "b", "c"].map((cursor) => ledger.add(1, () => cursor)), [
    10n,
    11n,
    12n,
  ]);
  ledger.settle(9n, [0, 1, 2, 3, 4, 5]);
  assertEquals(
    [ledger.cursor, ledger.isInFlight(10n), ledger.isInFlight(11n)],
    ["start", true, false],
  );
  ledger.settle(10n, [0, 1]);
  assertEquals([ledger.cursor, ledger.size, ledger.next], ["b", 1, 13n]);
});

Deno.test("CursorLedger skips to a cursor only when the records before it are settled", () => {
  const ledger = new CursorLedger(undefined, 1n);
  ledger.skip("a");
  ledger.add(1, () => "b");
  ledger.skip("c");
  assertEquals(ledger.cursor, "a");
  ledger.settle(1n, [0, 1]);
  assertEquals(ledger.cursor, "c");
});

Deno.test("CursorLedger finds a cursor inside a batch, and makes no other", () => {
  const ledger = new CursorLedger(undefined, 100n);
  const asked: number[] = [];
  ledger.add(10, (i) => `a${asked[asked.length] = i}`);
  ledger.skip("between");
  ledger.add(10, (i) => `b${i}`);
  ledger.settle(100n, [2, 4, 6, 10]);
  assertEquals(ledger.cursor, undefined);
  ledger.settle(100n, [0, 2]);
  assertEquals(ledger.cursor, "a3");
  ledger.settle(104n, [0, 2]);
  assertEquals(ledger.cursor, "between");
  ledger.settle(110n, [0, 10]);
  assertEquals([ledger.cursor, ledger.size, asked], ["b9", 0, [3]]);
});

Deno.test("CursorLedger keeps the records that a filter has settled ahead of the others", () => {
  const ledger = new CursorLedger(undefined, 0n);
  ledger.add(100, String);
  for (let i = 1; i < 100; i += 2) ledger.settle(0n, [i, i + 1]);
  for (let i = 0; i < 100; i += 2) {
    ledger.settle(0n, [i, i + 1]);
    assertEquals(ledger.cursor, `${i + 1}`);
  }
});
