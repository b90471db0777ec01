/** A proxy stands between the router and a source. */
import { assertEquals } from "@std/assert";
import { Code, UnansweredError } from "../../../../lib/base/errors.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import { PullAttempt } from "../../../../lib/core/pull/pull_attempt.ts";
import { followWatermarks } from "../../../../lib/core/pull/pull_watermarks.ts";
import type {
  PullPorts,
  PullTarget,
} from "../../../../lib/core/pull/source_pull.ts";
import { sourceService } from "../../../../proto/services.ts";
import { VirtualTime } from "../../../fixtures/time/virtual_time.ts";
import { until } from "../../../fixtures/time/until.ts";

const target: PullTarget = {
  sourceId: "orders",
  partition: undefined,
  url: "",
  consumerId: "router",
  inFlightMax: 100,
};
const lost = new UnansweredError("lost", Code.Unavailable, "closed");

/** Returns true if an attempt forgives the loss of its connection. `call` answers its test of the source. */
async function forgivesLoss(call: () => Promise<unknown>): Promise<boolean> {
  const session = {
    inFlight: 0,
    mayRead: true,
    accept() {},
    awaitsAcks() {},
    close() {},
  };
  async function* stream() {
    yield new Uint8Array(0);
    await Promise.reject(lost);
  }
  const { signal } = new AbortController();
  const attempt = new PullAttempt(
    { ...target, openSession: () => session },
    {
      channels: { messageBytesMax: 1_000, stream, call },
      progress: { positions: () => Promise.resolve(new Map()) },
      scheduler: systemScheduler,
    } as unknown as PullPorts,
    { draining: signal, closing: signal },
  );
  const hasPassed = await attempt.run().then(() => true, () => false);
  attempt.close();
  return hasPassed && attempt.wasReset;
}

Deno.test("A closed connection is no failure of a source that still answers", async () => {
  assertEquals(await forgivesLoss(() => Promise.resolve()), true);
  assertEquals(await forgivesLoss(() => Promise.reject(lost)), false);
});

Deno.test("The watermarks of a source arrive after its proxy has got a route", async () => {
  const time = new VirtualTime();
  const ending = new AbortController();
  const watermarks = [{ sourceId: "orders", timestamp: { seconds: 5n } }];
  const { response } = sourceService.methods.getWatermark;
  let calls = 0;
  const call = () =>
    ++calls === 1
      ? Promise.reject(new UnansweredError("proxy", Code.Unimplemented, "404"))
      : Promise.resolve(response.encode({ watermarks }));
  const ports = {
    channels: { call },
    progress: { watermark: () => undefined, raise: () => ending.abort() },
    scheduler: time,
  } as unknown as PullPorts;
  let hasEnded = false;
  followWatermarks(target, ports, ending.signal).finally(() => hasEnded = true);
  await until(() => {
    time.pass(60_000);
    return hasEnded;
  });
  assertEquals(ending.signal.aborted, true);
});
