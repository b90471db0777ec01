import { assertEquals } from "@std/assert";
import { BlockedWait } from "../../../../../lib/core/flow/front/blocked_wait.ts";
import type { HeldRecord } from "../../../../../lib/core/flow/stages/held_record.ts";

Deno.test("BlockedWait gives each record its time, and then one last attempt", () => {
  const wait = new BlockedWait(10_000), retried: string[] = [];
  const look = (name: string, failingMs: number, attempts: number) => {
    const retryNow = () => void retried.push(name);
    const blocked = { name, failingMs, attempts, retryNow } as HeldRecord;
    return wait.observe(new Map([["in", {}], ["out", { blocked }]]))?.stageId;
  };
  assertEquals([look("a", 9_000, 7), retried], [undefined, []]);
  assertEquals([look("a", 10_000, 7), retried], [undefined, ["a"]]);
  assertEquals([look("a", 10_100, 7), retried], [undefined, ["a"]]);
  assertEquals([look("b", 10_200, 8), retried], [undefined, ["a", "b"]]);
  assertEquals(look("b", 10_300, 9), "out");
});
