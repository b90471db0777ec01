import { assertEquals } from "@std/assert";
import { CallLedger } from "../../../../lib/core/flow/call_ledger.ts";

Deno.test("CallLedger.lostAlone() is true only if no other call was open", () => {
  const ledger = new CallLedger();
  const alone = ledger.begin("a");
  ledger.begin("b");
  assertEquals(ledger.lostAlone("a", alone), true);
  ledger.end("a");
  const first = ledger.begin("a");
  const second = ledger.begin("a");
  assertEquals(ledger.lostAlone("a", first), false);
  ledger.end("a");
  assertEquals(ledger.lostAlone("a", second), false, "it was not alone either");
  const third = ledger.begin("a");
  ledger.end("a");
  assertEquals(ledger.lostAlone("a", third), true);
});
