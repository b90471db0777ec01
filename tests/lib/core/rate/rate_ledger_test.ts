import { assertEquals } from "@std/assert";
import { RateLedger } from "../../../../lib/core/rate/rate_ledger.ts";

const stage = { pipelineId: "p", stageId: "s", records: 1 };

Deno.test("RateLedger leaves a second to an earlier leader, and then serves in order", () => {
  const ledger = new RateLedger();
  const waits = [0, 0, 0].map((nowMs) =>
    ledger.reserve({ ...stage, rate: 1 }, nowMs).waitMs
  );
  assertEquals(waits, [1_050, 2_100, 3_150]);
});

Deno.test("RateLedger lets no other stage and no new rate wait for a low rate", () => {
  const ledger = new RateLedger(), slow = { ...stage, rate: 0.001 };
  ledger.reserve(slow, 0);
  ledger.reserve(slow, 0);
  assertEquals(ledger.reserve({ ...slow, stageId: "t" }, 0).waitMs, 1_050);
  assertEquals(ledger.reserve({ ...slow, rate: 5 }, 0).waitMs, 1_050);
});
