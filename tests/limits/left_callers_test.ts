/**
 * Goal: a router stays within 256 MiB when a million events are settled after their callers have left.
 * Method: the sink holds the events of each call until that call is canceled, and the kernel reports the peak.
 */
import { assert, assertRejects } from "@std/assert";
import { serveSink } from "@conveyor/grpc/connector";
import { Channel } from "../../lib/core/net/channel.ts";
import { pushService } from "../../proto/services.ts";
import { ownPeakOf } from "../bench/process_usage.ts";
import { chainOf } from "../fixtures/routers/chains.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";

const limitBytes = 256 * 2 ** 20;
const eventsEach = 5_000;

Deno.test("a million events whose callers leave stay within the memory limit", async () => {
  let arrived = 0;
  let hold = Promise.withResolvers<void>();
  await using sink = await serveSink(
    {
      async writeBatch({ length }) {
        arrived += length;
        await hold.promise;
      },
    },
    { address: "127.0.0.1:0", signals: false },
  );
  await using router = await HostedRouter.start({
    env: { CONVEYOR_MEMORY_LIMIT_BYTES: `${limitBytes}` },
  });
  await router.apply(
    chainOf("shop", [{ source: "shop" }, { sink: { url: sink.url } }]),
  );
  await using cleanup = new AsyncDisposableStack();
  const channel = await Channel.connect(router.url);
  cleanup.defer(() => channel.close());
  const push = (events: object[], signal?: AbortSignal) =>
    channel.unary(
      pushService.methods.push,
      { sourceId: "shop", events },
      { signal, timeoutMs: 300_000 },
    );
  for (let sent = 0; sent < 1_000_000; sent += eventsEach) {
    hold = Promise.withResolvers();
    const caller = new AbortController();
    const events = Array.from(
      { length: eventsEach },
      (_, at) => ({ text: "1", idempotencyKey: `order-${sent + at}` }),
    );
    const left = assertRejects(() => push(events, caller.signal));
    await until(() => arrived > sent);
    caller.abort();
    await left;
    // The answer to an empty call shows that the router has read the cancellation.
    await push([]);
    hold.resolve();
    await until(() => arrived >= sent + eventsEach);
  }
  const peakBytes = ownPeakOf(router.process.pid);
  assert(peakBytes < limitBytes, `${peakBytes} bytes`);
});
