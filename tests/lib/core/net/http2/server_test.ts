/** Server behaviour that is not visible through grpc-js, tested with the client of this package. */
import type { EventEmitter } from "node:events";
import net from "node:net";
import type { AddressInfo, Server } from "node:net";
import { assert, assertEquals } from "@std/assert";
import {
  type ClientSession,
  connect,
} from "../../../../../lib/core/net/http2/client.ts";
import { surplusConnectionsMax } from "../../../../../lib/core/net/http2/port_crowd.ts";
import { errorCodes } from "../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  createSecureServer,
  createServer,
  type ServerOptions,
} from "../../../../../lib/core/net/http2/server.ts";
import { streamWindowBytes } from "../../../../../lib/core/net/limits.ts";
import {
  callHeaders,
  concat,
  frame,
  frameTypes,
  hello,
} from "../../../../fixtures/net/http2_frames.ts";
import {
  answerEnd,
  answerHeaders,
  answerMessage,
} from "../../../../fixtures/net/odd_server.ts";
import { StalledHandshakes } from "../../../../fixtures/net/stalled_handshakes.ts";
import { until } from "../../../../fixtures/time/until.ts";
import { tlsFile } from "../../../../http2/tls_file.ts";

/** A server connection, as its users see it. */
interface ServedSession {
  close(): void;
}

/** A server stream, as its users see it. */
interface Served extends EventEmitter {
  readonly rstCode: number;
  readonly session: ServedSession;
  respond(headers: Record<string, unknown>): void;
  write(bytes: Uint8Array): boolean;
  end(): void;
}

function heard(emitter: EventEmitter, event: string): Promise<unknown> {
  return new Promise((resolve) => emitter.once(event, resolve));
}

async function withServer(
  options: ServerOptions,
  use: (
    client: ClientSession,
    server: Server,
    session: ServedSession,
  ) => Promise<void>,
): Promise<void> {
  const server = createServer(options);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const opened = heard(server, "session");
  const client = connect("http://localhost", {
    createConnection: () => net.connect(port, "127.0.0.1"),
  });
  const session = await opened as ServedSession;
  await heard(client, "remoteSettings");
  await use(client, server, session);
  if (!client.destroyed) {
    client.destroy();
    await heard(client, "close");
  }
  await new Promise<void>((resolve) => server.close(() => resolve()));
}

Deno.test("a server drops an answer that its client does not read, and continues with others", async () => {
  await withServer({ answerStalledMs: 200 }, async (client, server) => {
    const answer = (stream: Served): void => {
      stream.respond({ ":status": 200 });
      stream.write(new Uint8Array(2 * streamWindowBytes));
      stream.end();
    };
    server.on("stream", answer);
    const opened = heard(server, "stream");
    const stalled = client.request({ ":method": "POST", ":path": "/1" });
    const served = await opened as Served;
    const dropped = heard(served, "close");
    const read = client.request({ ":method": "POST", ":path": "/2" });
    let bytes = 0;
    read.on("data", (data) => bytes += data.length).resume().end();
    await heard(read, "end");
    assertEquals(bytes, 2 * streamWindowBytes);
    await dropped;
    assertEquals(served.rstCode, errorCodes.cancel);
    if (!stalled.destroyed) await heard(stalled, "close");
    assertEquals(stalled.rstCode, errorCodes.cancel);
  });
});

Deno.test("a closing server finishes its last answers", async () => {
  // More than the socket of the client buffers.
  const size = 8 * 1024 * 1024;
  const server = createServer({});
  server.on("stream", (stream: Served) => {
    stream.respond({ ":status": 200 });
    stream.write(new Uint8Array(size));
    stream.end();
    stream.session.close();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const client = await Deno.connect({ hostname: "127.0.0.1", port });
  const wide = Uint8Array.of(0, 4, 1, 0, 0, 0);
  const ping = frame(6, 0, 0, new Uint8Array(8));
  await client.write(concat(
    hello,
    frame(frameTypes.settings, 0, 0, wide),
    frame(8, 0, 0, Uint8Array.of(1, 0, 0, 0)),
    callHeaders(1, "/a/b"),
  ));
  let read = 0;
  const bytes = new Uint8Array(65_536);
  while (read < size) {
    const some = await client.read(bytes);
    assert(some !== null, `the connection ended after ${read} bytes`);
    read += some;
    await client.write(ping);
  }
  client.close();
  await new Promise<void>((resolve) => server.close(() => resolve()));
});

Deno.test("a closing server refuses new calls, so that clients can retry them", async () => {
  for (let round = 0; round < 20; round++) {
    await withServer({}, async (client, _server, session) => {
      session.close();
      const calls = Array.from({ length: 10 }, () => {
        const call = client.request({ ":method": "POST", ":path": "/1" });
        call.write(new Uint8Array(streamWindowBytes / 4));
        return call;
      });
      await Promise.all(calls.map((call) => heard(call, "close")));
      const codes = new Set(calls.map(({ rstCode }) => rstCode));
      assertEquals(codes, new Set([errorCodes.refusedStream]));
    });
  }
});

Deno.test("a reset stream closes once with its own code, also if its connection ends in the same turn", async () => {
  await withServer({}, async (client) => {
    const call = client.request({ ":method": "POST", ":path": "/" });
    const codes: number[] = [];
    call.on("close", () => codes.push(call.rstCode));
    call.close(errorCodes.refusedStream);
    client.destroy();
    await heard(client, "close");
    await new Promise((resolve) => setImmediate(resolve));
    assertEquals(codes, [errorCodes.refusedStream]);
  });
});

Deno.test("a call ends with its answer, though the server has not read the whole request", async () => {
  const answer = concat(
    frame(frameTypes.settings, 0, 0),
    answerHeaders(1),
    answerMessage(1, new Uint8Array(10)),
    answerEnd(1),
  );
  const server = net.createServer((socket) => {
    socket.once("data", () => socket.write(answer));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const client = connect("http://localhost", {
    createConnection: () => net.connect(port, "127.0.0.1"),
  });
  const call = client.request({ ":method": "POST", ":path": "/" });
  // More than the window of the stream.
  call.write(new Uint8Array(100_000));
  call.resume().end();
  await heard(call, "close");
  assertEquals(call.rstCode, errorCodes.noError);
  const closed = heard(client, "close");
  client.close();
  await closed;
  await new Promise<void>((resolve) => server.close(() => resolve()));
});

Deno.test("a lost connection closes its session before its streams", async () => {
  await withServer({}, async (client, server) => {
    const events: string[] = [];
    const opened = heard(server, "stream");
    const call = client.request({ ":method": "POST", ":path": "/" });
    client.on("close", () => events.push("session"));
    call.on("close", () => events.push(`stream ${call.rstCode}`));
    await opened;
    const closed = heard(call, "close");
    client.socket.destroy();
    await closed;
    assertEquals(events, ["session", `stream ${errorCodes.cancel}`]);
    assert(client.destroyed);
  });
});

const roomy = { connectionsMax: 100, isUrgent: () => false, refused: () => {} };

for (
  const [what, bytes, crowd] of [
    ["nothing", 0],
    ["no TLS", 100],
    ["nothing, under a memory limit", 0, roomy],
  ] as const
) {
  Deno.test(`a server with TLS closes the connection of a peer that sends ${what}`, async () => {
    const server = createSecureServer({
      cert: tlsFile("server.pem"),
      key: tlsFile("server.key"),
      handshakeTimeoutMs: 100,
      crowd,
    });
    await new Promise<void>((resolve) =>
      server.listen(0, "127.0.0.1", resolve)
    );
    const { port } = server.address() as AddressInfo;
    using peer = await Deno.connect({ hostname: "127.0.0.1", port });
    await peer.write(new Uint8Array(bytes));
    const answer = new Uint8Array(100);
    while (await peer.read(answer) !== null);
    await new Promise<void>((resolve) => server.close(() => resolve()));
  });
}

Deno.test("a server with TLS closes its oldest stalled handshakes at the bound, and serves old and new clients", async () => {
  const refusals: string[] = [];
  const server = createSecureServer({
    cert: tlsFile("server.pem"),
    key: tlsFile("server.key"),
    handshakeTimeoutMs: 3_600_000,
    crowd: {
      connectionsMax: 4,
      isUrgent: () => false,
      refused: (reason) => void refusals.push(reason),
    },
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  using sockets = new DisposableStack();
  const served = async (): Promise<ClientSession> => {
    const opened = heard(server, "session");
    const caCerts = [`${tlsFile("ca.pem")}`];
    const plain = await Deno.connect({ hostname: "127.0.0.1", port });
    const options = { hostname: "localhost", caCerts, alpnProtocols: ["h2"] };
    await sockets.use(await Deno.startTls(plain, options)).handshake();
    return await opened as ClientSession;
  };
  const old = await served();
  const stalled = await StalledHandshakes.open(port, surplusConnectionsMax + 3);
  sockets.use(stalled);
  await until(() => stalled.closed.length >= 3);
  await served();
  await until(() => stalled.closed.length >= 4);
  assertEquals(stalled.closed.toSorted(), [0, 1, 2, 3]);
  assertEquals(refusals.length, 4);
  assert(!old.socket.destroyed);
  sockets.dispose();
  await new Promise<void>((resolve) => server.close(() => resolve()));
});
