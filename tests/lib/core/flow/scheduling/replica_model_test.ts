import { assertEquals } from "@std/assert";
import { ReplicaModel } from "../../../../../lib/core/flow/scheduling/replica_model.ts";
import { resolveRetryPolicy } from "../../../../../lib/base/retry_option.ts";

function newModel(): ReplicaModel {
  const size = { firstRecords: 1, isGiven: false, timeoutMs: 1_000 };
  const retry = { ...resolveRetryPolicy(), attemptTimeoutMs: 1_000 };
  return new ReplicaModel(size, retry, () => 1);
}

Deno.test("A replica that is away rests, and then has one test at a time", () => {
  const model = newModel();
  assertEquals([model.away(0), model.away(1)], [true, false]);
  assertEquals(model.waitMs(0), 100);
  const test = model.begin(1, 100);
  assertEquals(model.waitMs(100), Infinity);
  model.end(test, 110);
  assertEquals(model.waitMs(110), 0);
  model.passed(test);
  assertEquals(model.state, "well");
});

Deno.test("A replica that hangs is avoided for long, and then gets one record", () => {
  const model = newModel(), call = model.begin(50, 0);
  model.end(call, 1_000);
  model.timedOut(call);
  assertEquals([model.isAvoided(2_999), model.isAvoided(3_000)], [true, false]);
  assertEquals(model.recordsOf(50), 1);
});
