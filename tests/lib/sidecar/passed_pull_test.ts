import { assertEquals } from "@std/assert";
import type { Transport } from "../../../lib/core/net/transport.ts";
import type { PullListener } from "../../../lib/core/pull/pull_attempt.ts";
import { PassedPull } from "../../../lib/sidecar/passed_pull.ts";

Deno.test("PassedPull counts a record without an id, which no router sees", async () => {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const listener = {
    acked: resolve,
    failed: reject,
  } as unknown as PullListener;
  const counters = { rejected: 0, neverTaken: 0 };
  const pull = new PassedPull({} as Transport, "orders", listener, counters);
  const batchOfOneEmptyRecord = Uint8Array.of(0x12, 0);
  pull.accept(batchOfOneEmptyRecord);
  await promise;
  await pull.close();
  assertEquals(counters, { rejected: 1, neverTaken: 1 });
});
