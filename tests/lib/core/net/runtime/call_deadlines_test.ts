import { createHook } from "node:async_hooks";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { assert, assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { timeoutMsMax } from "../../../../../lib/base/limits.ts";
import { atTurnEnd } from "../../../../../lib/base/scheduler.ts";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import { createServer } from "../../../../../lib/core/net/http2/server.ts";
import {
  afterTimeout,
  deadlineTimerDelayMs,
} from "../../../../../lib/core/net/runtime/call_deadlines.ts";
import { http2 } from "../../../../fixtures/net/guarded_http2.ts";
import {
  identityHandlers,
  startTransform,
  transformService,
} from "../../../../fixtures/services/transform_server.ts";

/** The status of a call with this grpc-timeout. */
async function statusWith(url: string, timeout: string): Promise<string> {
  const session = http2.connect(url);
  try {
    const stream = session.request({
      ":method": "POST",
      ":path": transformService.methods.getCapabilities.path,
      "content-type": "application/grpc",
      te: "trailers",
      "grpc-timeout": timeout,
    });
    const status = new Promise<string>((resolve, reject) => {
      const note = (headers: { readonly [name: string]: unknown }): void => {
        const found = headers["grpc-status"];
        if (found !== undefined) resolve(String(found));
      };
      stream.on("response", note).on("trailers", note).on("error", reject);
    });
    stream.resume();
    // An empty message.
    stream.end(new Uint8Array(5));
    return await status;
  } finally {
    await new Promise<void>((resolve) => session.close(resolve));
  }
}

Deno.test("installCallDeadlines() keeps calls with very long deadlines open", async () => {
  await using server = await startTransform({
    ...identityHandlers(),
    getCapabilities: async () => {
      // If the timeout overflowed, its delayed timer would end the call during this wait.
      await new Promise((resolve) =>
        setTimeout(resolve, deadlineTimerDelayMs + 20)
      );
      return {};
    },
  });
  for (
    const timeout of [
      `${timeoutMsMax / 1_000}S`,
      "2147484S",
      "99999999S",
      "99999999M",
      "99999999H",
    ]
  ) assertEquals(await statusWith(server.url, timeout), "0", timeout);
});

const distantMs = 3 * deadlineTimerDelayMs;
/** Timers and clocks round to whole milliseconds. */
const roundingMs = 5;

Deno.test("installCallDeadlines() lets a server end calls at near and distant deadlines", async () => {
  await using server = await startTransform({
    ...identityHandlers(),
    getCapabilities: (_, { signal }) => once(signal, "abort").then(() => ({})),
  });
  for (
    const [timeout, ms] of [
      ["1n", 0],
      ["20000u", 20],
      [`${distantMs}m`, distantMs],
    ] as const
  ) {
    const startMs = performance.now();
    assertEquals(
      await statusWith(server.url, timeout),
      `${Code.DeadlineExceeded}`,
    );
    assert(performance.now() - startMs > ms - roundingMs, timeout);
  }
  assertEquals(await statusWith(server.url, "soon"), `${Code.Internal}`);
});

Deno.test("afterTimeout() lets a client end a call that the server ignores", async () => {
  const server = createServer({}).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const channel = await Channel.open(`http://127.0.0.1:${port}`);
  const startMs = performance.now();
  const { code } = await assertRejects(
    () =>
      channel.unary(
        transformService.methods.getCapabilities,
        {},
        { timeoutMs: distantMs },
      ),
    ConveyorError,
  );
  assertEquals(code, Code.DeadlineExceeded);
  assert(performance.now() - startMs > distantMs - roundingMs);
  await channel.close();
  await once(server.close(), "close");
});

Deno.test("afterTimeout() sets a timer only for a call that outlasts its turn", async () => {
  const turnEnd = () => new Promise<void>((resolve) => atTurnEnd(resolve));
  await turnEnd();
  let timers = 0;
  const hook = createHook({
    init: (_id, type) => {
      if (type === "Timeout") timers++;
    },
  }).enable();
  afterTimeout(distantMs, () => {})();
  await turnEnd();
  const afterQuickCall = timers;
  const end = afterTimeout(distantMs, () => {});
  await turnEnd();
  end();
  await turnEnd();
  hook.disable();
  assertEquals([afterQuickCall, timers], [0, 1]);
});
