/**
 * Goal: a slow service keeps its connection when calls time out, and a dead connection is replaced after
 * the first timeout. Method: a Python service whose server closes a connection after a few pings, and a TCP
 * proxy that freezes connections.
 */
import { assertEquals, assertNotEquals } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { pythonTest } from "../../fixtures/services/python.ts";
import { transformService } from "../../fixtures/services/transform_server.ts";

const { processBatch, getCapabilities } = transformService.methods;

function taking(seconds: number) {
  return { transformConfig: { seconds: `${seconds}` } };
}

/** Defines a test with a channel to the Python service through a TCP proxy. */
function test(
  name: string,
  fn: (channel: Channel, proxy: TcpProxy) => Promise<void>,
): void {
  pythonTest(name, async (peer) => {
    await using server = await peer.serve();
    await using proxy = new TcpProxy(Number(new URL(server.url).port));
    const channel = await Channel.connect(proxy.url);
    await fn(channel, proxy);
    await channel.close();
  });
}

test("a slow service keeps its connection when calls time out", async (channel) => {
  const long = channel.unary(processBatch, taking(2));
  for (let call = 0; call < 8; call++) {
    const late = channel.unary(processBatch, taking(0.3), { timeoutMs: 50 });
    await rejection(late, Code.DeadlineExceeded);
  }
  await long;
  assertEquals(channel.losses, 0);
});

test(
  "a connection that died silently is replaced after a timeout",
  async (channel, proxy) => {
    await channel.unary(getCapabilities, {});
    proxy.freeze();
    const waiting = channel.unary(getCapabilities, {});
    const late = channel.unary(getCapabilities, {}, { timeoutMs: 100 });
    await rejection(late, Code.DeadlineExceeded);
    // Its own timeout is 30 s.
    const { message } = await rejection(waiting, Code.Unavailable);
    assertEquals(message.includes(proxy.url), true, message);
    assertNotEquals(channel.losses, 0);
    assertEquals((await channel.unary(getCapabilities, {})).message, {
      ...(await channel.unary(getCapabilities, {})).message,
      transformId: "py",
    });
  },
);

// Takes three minutes, so only `.ci/run long` asks for it.
if (Deno.args.includes("minutes")) {
  test("the default pings do not make a service end a long call", async (channel) => {
    await channel.unary(processBatch, taking(170), { timeoutMs: 200_000 });
    assertEquals(channel.losses, 0);
  });
}
