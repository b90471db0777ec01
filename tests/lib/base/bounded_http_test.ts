/** An HTTP port with room for two idle connections and two open requests. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { serveHttp } from "../../../lib/base/bounded_http.ts";
import { StalledHandshakes } from "../../fixtures/net/stalled_handshakes.ts";
import { until } from "../../fixtures/time/until.ts";

/** `/wait` is answered after `go`, `/body` reads the body, and `/stream` never ends its answer. */
function smallPort(tls?: Deno.TlsCertifiedKeyPem) {
  const cut = new AbortController(), go = Promise.withResolvers<void>();
  const seen: string[] = [], refusals: string[] = [];
  const sockets = new DisposableStack();
  const bounds = {
    clientsMax: 2,
    reserve: 1,
    isUrgent: (path: string) => path === "/healthz",
    refused: (reason: string) => void refusals.push(reason),
  };
  const address = { hostname: "127.0.0.1", port: 0, tls };
  const server = serveHttp(
    { ...address, signal: cut.signal, bounds },
    async (request) => {
      const { pathname } = new URL(request.url);
      seen.push(pathname);
      if (pathname === "/wait") await go.promise;
      if (pathname === "/body") await request.bytes().catch(() => {});
      if (pathname !== "/stream") return new Response("done");
      const start = (it: ReadableStreamDefaultController) =>
        it.enqueue(Uint8Array.of(10));
      return new Response(new ReadableStream({ start }));
    },
  );
  const dial = async () =>
    sockets.use(await Deno.connect({ port: server.addr.port }));
  const send = async (path: string, bodyBytes = 0) => {
    const socket = await dial();
    const head = `Host: a\r\nContent-Length: ${bodyBytes}\r\n\r\n`;
    await socket.write(
      new TextEncoder().encode(`POST ${path} HTTP/1.1\r\n${head}`),
    );
    return socket;
  };
  return {
    server,
    seen,
    refusals,
    go: go.resolve,
    cut,
    dial,
    send,
    async [Symbol.asyncDispose]() {
      go.resolve();
      sockets.dispose();
      cut.abort();
      await server.finished;
    },
  };
}

/** Empty if the server has closed the connection. */
async function answerAt(socket: Deno.Conn): Promise<string> {
  const bytes = new Uint8Array(1_000);
  const length = await socket.read(bytes).catch(() => 0);
  return new TextDecoder().decode(bytes.subarray(0, length ?? 0));
}

Deno.test("a full HTTP port refuses a further request, but answers a health check and the open requests", async () => {
  await using port = smallPort();
  const open = [await port.send("/wait"), await port.send("/wait")];
  await until(() => port.seen.length === 2);
  assertMatch(
    await answerAt(await port.send("/more")),
    /^HTTP\/1.1 503 .*retry-after: 1.*allows 2 open requests/s,
  );
  assertMatch(await answerAt(await port.send("/healthz")), /done$/);
  port.go();
  for (const socket of open) assertMatch(await answerAt(socket), /done$/);
  assertMatch(await answerAt(await port.send("/later")), /done$/);
  assertEquals(port.seen, ["/wait", "/wait", "/healthz", "/later"]);
  assertEquals(port.refusals.length, 1);
});

Deno.test("an HTTP port closes the connection that is idle longest, and none with an open request", async () => {
  await using port = smallPort();
  const busy = await port.send("/wait");
  await until(() => port.seen.length === 1);
  const oldest = await port.dial();
  await port.dial();
  await port.dial();
  assertEquals(await answerAt(oldest), "");
  port.go();
  assertMatch(await answerAt(busy), /done$/);
});

function pem(name: string): string {
  const url = new URL(`../../fixtures/net/tls/${name}`, import.meta.url);
  return Deno.readTextFileSync(url);
}

Deno.test("an HTTPS port closes the connections that are idle longest, of both protocols", async () => {
  await using port = smallPort({
    cert: pem("server.pem"),
    key: pem("server.key"),
  });
  const secured = async (protocol: string) => {
    const socket = await Deno.startTls(await port.dial(), {
      hostname: "localhost",
      caCerts: [pem("ca.pem")],
      alpnProtocols: [protocol],
    });
    assertEquals((await socket.handshake()).alpnProtocol, protocol);
    return socket;
  };
  using first = await secured("http/1.1"), second = await secured("h2");
  const request = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  await first.write(new TextEncoder().encode(request));
  assertMatch(await answerAt(first), /done$/);
  using _third = await secured("h2"), _fourth = await secured("h2");
  for (const socket of [first, second]) {
    await until(async () => await answerAt(socket) === "");
  }
});

Deno.test("an HTTPS port closes its oldest stalled handshakes, answers a client, and closes the rest when it stops", async () => {
  await using port = smallPort({
    cert: pem("server.pem"),
    key: pem("server.key"),
  });
  using stalled = await StalledHandshakes.open(port.server.addr.port, 5);
  await until(() => stalled.closed.length >= 3);
  assertEquals(stalled.closed.toSorted(), [0, 1, 2]);
  using socket = await Deno.startTls(await port.dial(), {
    hostname: "localhost",
    caCerts: [pem("ca.pem")],
  });
  await socket.write(
    new TextEncoder().encode("GET / HTTP/1.1\r\nHost: a\r\n\r\n"),
  );
  assertMatch(await answerAt(socket), /done$/);
  port.cut.abort();
  await port.server.finished;
  await until(() => stalled.closed.length === 5);
});

for (const path of ["/wait", "/body", "/stream"]) {
  Deno.test(`clients that leave during ${path} free their room`, async () => {
    await using port = smallPort();
    const bodyBytes = path === "/body" ? 100 : 0;
    const left = [
      await port.send(path, bodyBytes),
      await port.send(path, bodyBytes),
    ];
    await until(() => port.seen.length === 2);
    const isFull = async () =>
      (await answerAt(await port.send("/more"))).includes(" 503 ");
    assert(await isFull());
    for (const socket of left) socket.close();
    port.go();
    await until(async () => !await isFull());
  });
}

Deno.test("an HTTP port can be cut while its connections are closing", async () => {
  await using port = smallPort();
  const idle = await port.send("/first");
  assertMatch(await answerAt(idle), /done$/);
  const uncaught: string[] = [];
  const note = (event: ErrorEvent) => {
    event.preventDefault();
    uncaught.push(event.message);
  };
  const shutDown = port.server.shutdown();
  addEventListener("error", note);
  port.cut.abort();
  removeEventListener("error", note);
  await shutDown;
  assertEquals([uncaught, await answerAt(idle)], [[], ""]);
});

Deno.test("an HTTP port that shuts down answers its open request, and frees its address", async () => {
  await using port = smallPort();
  const busy = await port.send("/wait");
  await until(() => port.seen.length === 1);
  const shutDown = port.server.shutdown();
  port.go();
  assertMatch(await answerAt(busy), /done$/);
  await shutDown;
  Deno.listen({ hostname: "127.0.0.1", port: port.server.addr.port }).close();
});
