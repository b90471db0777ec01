import { assertEquals, assertThrows } from "@std/assert";
import { once } from "node:events";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import { RpcServer } from "../../../../../lib/core/net/rpc/server.ts";
import {
  resolveRpcServerOptions,
  type RpcServerOptions,
} from "../../../../../lib/core/net/rpc/server_options.ts";
import { http2 } from "../../../../fixtures/net/guarded_http2.ts";

Deno.test("resolveRpcServerOptions() limits messages, calls and connections by default", () => {
  assertEquals(resolveRpcServerOptions(), {
    "conveyor.own_connection": 1,
    "grpc.max_receive_message_length": 64 * 2 ** 20,
    "grpc.max_send_message_length": 64 * 2 ** 20,
    "grpc.max_concurrent_streams": 1_000,
    "grpc.max_connection_idle_ms": 600_000,
    "grpc.keepalive_time_ms": 30_000,
    "grpc.keepalive_timeout_ms": 10_000,
  });
});

const folder = new URL("../../../../fixtures/net/tls/", import.meta.url);
const cert = Deno.readTextFileSync(new URL("server.pem", folder));
const key = Deno.readTextFileSync(new URL("server.key", folder));

Deno.test("resolveRpcServerOptions() names the option that is out of range", () => {
  const cases: [RpcServerOptions, string][] = [
    [{ messageBytesMax: 0 }, "messageBytesMax"],
    [{ concurrentStreamsMax: 1.5 }, "concurrentStreamsMax"],
    [{ connectionIdleMs: -1 }, "connectionIdleMs"],
    [{ keepaliveTimeMs: NaN }, "keepaliveTimeMs"],
    [{ keepaliveTimeoutMs: Infinity }, "keepaliveTimeoutMs"],
    [{ tls: { cert: "", key: "x" } }, "tls.cert"],
    [{ tls: { cert: "x", key: "x" } }, "tls.cert"],
    [{ tls: { cert, key: "x" } }, "tls.key"],
    [{ tls: { cert, key, clientCa: "" } }, "tls.clientCa"],
    // Falling back to plaintext would be unsafe.
    [{ tls: null as never }, "tls"],
  ];
  for (const [options, field] of cases) {
    const error = assertThrows(
      () => resolveRpcServerOptions(options),
      ConveyorError,
    );
    assertEquals(error.details[0]?.field, field);
  }
});

Deno.test("a server closes a connection without calls, and announces its limit of concurrent streams", async () => {
  await using server = new RpcServer(
    { connectionIdleMs: 100, concurrentStreamsMax: 7 },
    () => {},
  );
  const address = await server.listen("127.0.0.1:0");
  const session = http2.connect(`http://${address}`);
  const closed = once(session, "close");
  const [settings] = await once(session, "remoteSettings");
  assertEquals(settings.maxConcurrentStreams, 7);
  await closed;
});

Deno.test("a server closes a connection whose peer does not answer pings", async () => {
  await using server = new RpcServer({
    keepaliveTimeMs: 50,
    keepaliveTimeoutMs: 50,
  }, () => {});
  const [hostname, port] = (await server.listen("127.0.0.1:0")).split(":");
  using peer = await Deno.connect({ hostname: hostname!, port: Number(port) });
  // The HTTP/2 preface and empty settings, and then silence.
  const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
  await peer.write(new TextEncoder().encode(preface));
  const buffer = new Uint8Array(1_024);
  while (await peer.read(buffer).catch(() => null) !== null);
});
