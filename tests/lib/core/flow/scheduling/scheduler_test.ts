import { assertEquals } from "@std/assert";
import { StageScheduler } from "../../../../../lib/core/flow/scheduling/scheduler.ts";
import { resolveRetryPolicy } from "../../../../../lib/base/retry_option.ts";
import type { ServiceInstance } from "../../../../../lib/core/flow/ports.ts";

Deno.test("A failing replica gets a call only if the other one is away, and the stage waits if both are", () => {
  const a = { id: "a" } as ServiceInstance, b = { id: "b" } as ServiceInstance;
  const scheduler = new StageScheduler(
    {
      batch: { recordsMax: 10, recordsDue: 10, bytesMax: 1_000, lingerMs: 0 },
      retry: { ...resolveRetryPolicy(), attemptTimeoutMs: 1_000 },
    },
    (_, leaveOut) => [a, b].find(({ id }) => !leaveOut(id)),
    () => 1,
  );
  const choose = () =>
    scheduler.choose({ records: 1, keyHash: 0, recordType: "" }, 0);
  const model = scheduler.modelOf(a), call = scheduler.begin(model, 1, 0);
  scheduler.end(model, call, 0);
  model.failed(call, 1);
  assertEquals(choose(), { kind: "call", instance: b, records: 1 });
  scheduler.modelOf(b).away(0, 700);
  assertEquals(choose(), { kind: "call", instance: a, records: 1 });
  model.away(0, 900);
  assertEquals(choose(), { kind: "wait", ms: 700 });
});
