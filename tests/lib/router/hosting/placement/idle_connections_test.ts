import { assertEquals, assertRejects } from "@std/assert";
import { Code, UnansweredError } from "../../../../../lib/base/errors.ts";
import { askMs } from "../../../../../lib/router/hosting/placement/limits.ts";
import {
  idleConnectionMs,
  IdleConnections,
} from "../../../../../lib/router/hosting/placement/idle_connections.ts";
import { ChannelPool } from "../../../../../lib/core/net/channel_pool.ts";
import { Health } from "../../../../../lib/core/net/rpc/health.ts";
import { RpcServer } from "../../../../../lib/core/net/rpc/server.ts";
import { rawMethod } from "../../../../../proto/service.ts";
import { placementService } from "../../../../../proto/services.ts";
import { TcpProxy } from "../../../../fixtures/net/tcp_proxy.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";
import { until } from "../../../../fixtures/time/until.ts";

const seeMark = rawMethod(placementService.methods.seeMark);

/** A router behind a proxy. `marks` has the requests that have arrived. */
async function start(checkMs = askMs) {
  const marks: string[] = [];
  const server = new RpcServer({}, () => {}).add(placementService, {
    seeMark: ({ mark }) => ({ isSeen: marks.push(mark) > 0 }),
  });
  new Health().addTo(server);
  const address = await server.listen("127.0.0.1:0");
  const proxy = new TcpProxy(Number(address.split(":")[1]));
  const time = new ManualTime();
  const idleConnections = new IdleConnections(
    () => new ChannelPool(),
    checkMs,
    time,
  );
  const limits = { signal: new AbortController().signal, timeoutMs: undefined };
  const { request } = placementService.methods.seeMark;
  return {
    marks,
    proxy,
    time,
    idleConnections,
    call: (mark: string) =>
      idleConnections.call(
        proxy.url,
        seeMark,
        request.encode({ mark }),
        limits,
      ),
    async [Symbol.asyncDispose]() {
      await idleConnections.close();
      await proxy[Symbol.asyncDispose]();
      await server.close(0);
    },
  };
}

Deno.test("calls in a row share a connection, which closes after a pause", async () => {
  await using peer = await start();
  for (const mark of "abc") await peer.call(mark);
  assertEquals([peer.marks, peer.proxy.accepted], [["a", "b", "c"], 1]);
  await peer.time.advance(idleConnectionMs);
  await until(() => peer.proxy.open === 0);
});

Deno.test("a call arrives once although the idle connection was cut", async () => {
  await using peer = await start();
  await peer.call("a");
  peer.proxy.cut();
  await peer.call("b");
  assertEquals(peer.marks, ["a", "b"]);
});

Deno.test("a call without a timeout fails as unsent if the router has frozen since the last call", async () => {
  await using peer = await start(50);
  await peer.call("a");
  peer.proxy.hold();
  const error = await assertRejects(() => peer.call("b"), UnansweredError);
  assertEquals([error.code, error.reason], [Code.Unavailable, "unsent"]);
  peer.proxy.release();
  await peer.call("c");
  assertEquals(peer.marks, ["a", "c"]);
});

Deno.test("close() lets a call finish, and leaves no connection and no timer", async () => {
  await using peer = await start();
  await Promise.all([peer.call("a"), peer.call("a")]);
  await Promise.all([peer.call("b"), peer.idleConnections.close()]);
  assertEquals([peer.marks, peer.time.waiting], [["a", "a", "b"], 0]);
  await until(() => peer.proxy.open === 0);
});
