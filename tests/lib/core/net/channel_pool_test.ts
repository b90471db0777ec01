/** No leak checks: grpc-js may still be dialling an address that is gone. */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { timeoutMsMax } from "../../../../lib/base/limits.ts";
import { endpointUrl } from "../../../../lib/base/address_forms.ts";
import { ChannelPool } from "../../../../lib/core/net/channel_pool.ts";
import { RpcServer } from "../../../../lib/core/net/rpc/server.ts";
import { rawMethod } from "../../../../proto/service.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import {
  identityHandlers,
  transformService,
} from "../../../fixtures/services/transform_server.ts";

const processBatch = rawMethod(transformService.methods.processBatch);
const request = new Uint8Array(0);

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

async function serve(
  address: string,
): Promise<{ readonly server: RpcServer; readonly url: string }> {
  const server = new RpcServer({}, (path, error) => {
    throw new Error(path, { cause: error });
  });
  server.add(transformService, identityHandlers());
  return { server, url: `http://${await server.listen(address)}` };
}

function call(pool: ChannelPool, url: string): Promise<Uint8Array> {
  const { signal } = new AbortController();
  return pool.call(url, processBatch, request, { signal, timeoutMs: 2_000 });
}

test("ChannelPool makes one connection per address, and gives a new connection a new number", async () => {
  await using pool = new ChannelPool({ connectTimeoutMs: 2_000 });
  const { server, url } = await serve("127.0.0.1:0");
  const first = pool.incarnation(url);
  await Promise.all([call(pool, url), call(pool, url), call(pool, url)]);
  assertEquals(pool.incarnation(url), first);
  await call(pool, url);
  assertEquals(pool.incarnation(url), first);
  await server.close(0);
  while (pool.incarnation(url) === first) {
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
  const second = pool.incarnation(url);
  pool.keepOnly(new Set());
  assert(pool.incarnation(url) > second);
  const { server: again } = await serve(new URL(url).host);
  await call(pool, url);
  assert(pool.incarnation(url) > first + 1);
  await again.close(0);
});

test("ChannelPool.close() does not wait for a peer that does not answer", async () => {
  using frozen = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const pool = new ChannelPool({ connectTimeoutMs: timeoutMsMax });
  const called = rejection(
    call(pool, `http://127.0.0.1:${frozen.addr.port}`),
    Code.Unavailable,
  );
  using _connection = await frozen.accept();
  await pool.close();
  await called;
});

test("ChannelPool connects again to an address that was unreachable", async () => {
  await using pool = new ChannelPool({ connectTimeoutMs: 100 });
  const { server, url } = await serve("127.0.0.1:0");
  await server.close(0);
  await rejection(call(pool, url), Code.Unavailable);
  const { server: again } = await serve(new URL(url).host);
  await call(pool, url);
  await again.close(0);
});

test("ChannelPool blames no record for an invalid address", async () => {
  await using pool = new ChannelPool({ connectTimeoutMs: 100 });
  // A router of another version may have registered such addresses.
  for (const host of ["wall.1", "256.1.1.1", "fe80::1%eth0", "a/b"]) {
    const url = endpointUrl({ host, port: 1, useTls: false });
    const { message } = await rejection(call(pool, url), Code.Unavailable);
    assert(message.includes(url), message);
  }
});

test("ChannelPool.close() ends all connections, and refuses new calls", async () => {
  const pool = new ChannelPool();
  const { server, url } = await serve("127.0.0.1:0");
  await call(pool, url);
  await pool.close();
  await pool.close();
  await rejection(call(pool, url), Code.Unavailable);
  await server.close(0);
});

Deno.test("endpointUrl() puts an IPv6 address in brackets, and uses https with TLS", () => {
  const endpoint = { host: "h", port: 1, useTls: false };
  assertEquals(endpointUrl(endpoint), "http://h:1");
  assertEquals(endpointUrl({ ...endpoint, host: "::1" }), "http://[::1]:1");
  assertEquals(endpointUrl({ ...endpoint, host: "[::1]" }), "http://[::1]:1");
  assertEquals(endpointUrl({ ...endpoint, useTls: true }), "https://h:1");
});
