/**
 * Goal: no GOAWAY of a peer ends the process. Method: servers in their own processes, with and without the
 * guard, and clients that connect, call and leave. The test without the guard shows when it is no longer
 * needed.
 */
import type { ClientHttp2Session, Http2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import {
  assertEquals,
  assertStrictEquals,
  assertThrows,
  fail,
} from "@std/assert";
import { installHttp2SessionGuard } from "../../../../lib/net/runtime/http2_session_guard.ts";
import { http2Variable } from "../../../../lib/net/runtime/own_http2.ts";
import { http2 } from "../../../fixtures/net/guarded_http2.ts";
import { Child } from "../../../soak/child.ts";

/** A server process on node:http2. */
function onNodeHttp2(...args: ConstructorParameters<typeof Child>): Child {
  const before = Deno.env.get(http2Variable);
  Deno.env.set(http2Variable, "node");
  try {
    return new Child(...args);
  } finally {
    if (before === undefined) Deno.env.delete(http2Variable);
    else Deno.env.set(http2Variable, before);
  }
}

/** Which servers survived two clients that connected, called and left. */
async function survivors(
  server: Child,
): Promise<{ server: boolean; client: boolean }> {
  const port = await server.line();
  // A new server crashes at the end of its first session. More calls in that session make the crash more
  // likely: 3 of 4 servers at 300 calls, 19 of 20 at 1,500.
  await using client = onNodeHttp2(
    "echo_client.ts",
    "sessions",
    port,
    "2",
    "1500",
  );
  const { success } = await client.ended();
  return { server: (await server.terminate()).success, client: success };
}

Deno.test("installHttp2SessionGuard() keeps a server alive when its clients close their sessions", async () => {
  await using server = onNodeHttp2("echo_server.ts");
  assertEquals(await survivors(server), { server: true, client: true });
});

Deno.test("installHttp2SessionGuard() is still needed: a server without it crashes at a closed session", async () => {
  for (let attempt = 0; attempt < 5; attempt++) {
    await using server = onNodeHttp2("echo_server.ts", "--unguarded");
    if (!(await survivors(server)).server) return;
  }
  fail(
    `Deno ${Deno.version.deno} survives without the guard: it may be ` +
      "removed for this release when `deno task soak` agrees",
  );
});

/** A session and its peer, with the guard. */
async function withSessions(
  use: (client: ClientHttp2Session, peer: Http2Session) => Promise<void>,
): Promise<void> {
  const server = http2.createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const peer = new Promise<Http2Session>((resolve) =>
    server.once("session", resolve)
  );
  const client = http2.connect(`http://127.0.0.1:${port}`);
  const gone = new Promise<void>((resolve) => client.once("close", resolve));
  await new Promise((resolve) => client.once("remoteSettings", resolve));
  await use(client, await peer);
  client.destroy();
  await gone;
  await new Promise<void>((resolve) => server.close(() => resolve()));
}

Deno.test("installHttp2SessionGuard() delays the close by a turn, and reports it as closed at once", async () => {
  await withSessions(async (client, peer) => {
    let called = 0;
    const closed = new Promise<void>((resolve) =>
      client.close(() => resolve(void called++))
    );
    client.close(() => called++);
    assertEquals([client.closed, client.destroyed], [true, false]);
    assertThrows(() => client.request({ ":path": "/" }), Error, "GOAWAY");
    assertEquals(peer.closed, false);
    await closed;
    assertEquals([client.closed, client.destroyed, called], [true, true, 1]);
  });
});

Deno.test("installHttp2SessionGuard() calls back if the session ends before its turn", async () => {
  await withSessions(async (client) => {
    const closed = new Promise<void>((resolve) => client.close(resolve));
    // As the runtime ends a session whose socket is gone.
    Object.getPrototypeOf(client).destroy.call(client);
    await closed;
  });
});

Deno.test("installHttp2SessionGuard() destroys a session with the given error and code", async () => {
  await withSessions(async (client, peer) => {
    const failed = new Promise((resolve) => client.once("error", resolve));
    const goodbye = new Promise((resolve) => peer.once("goaway", resolve));
    const error = new Error("enough");
    client.destroy(error, http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
    client.destroy(new Error("too late"));
    assertEquals(client.destroyed, true);
    assertStrictEquals(await failed, error);
    assertEquals(await goodbye, http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
  });
});

Deno.test("installHttp2SessionGuard() does nothing if a guard is installed", () => {
  const { connect, createServer, createSecureServer } = http2;
  installHttp2SessionGuard();
  assertStrictEquals(http2.connect, connect);
  assertStrictEquals(http2.createServer, createServer);
  assertStrictEquals(http2.createSecureServer, createSecureServer);
});
