import { Buffer } from "node:buffer";
import { once } from "node:events";
import net, { type AddressInfo, type Socket } from "node:net";
import { PassThrough } from "node:stream";
import tls from "node:tls";
import { assert, assertEquals } from "@std/assert";
import { readSocket } from "../../../../../lib/core/net/http2/socket_reader.ts";

Deno.test("readSocket() reads many sockets into one buffer without mixing their bytes", async () => {
  const server = net.createServer((socket) => socket.pipe(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const buffers = new Set<ArrayBufferLike>();
  await Promise.all(Array.from({ length: 8 }, async (_, n) => {
    const socket = net.connect(port, "127.0.0.1");
    await once(socket, "connect");
    const sent = Buffer.alloc(600_000, `socket ${n};`);
    const parts: Uint8Array[] = [];
    readSocket(socket, (chunk) => {
      buffers.add(chunk.buffer);
      parts.push(chunk.slice());
    });
    await once(socket.end(sent), "close");
    assert(sent.equals(Buffer.concat(parts)));
  }));
  await once(server.close(), "close");
  assertEquals(buffers.size, 1);
});

Deno.test("readSocket() gives chunks whose slices outlive them, as a header block in two reads needs", async () => {
  const stream = new PassThrough();
  const parts: Uint8Array[] = [];
  readSocket(
    stream as unknown as Socket,
    (chunk) => parts.push(chunk.slice(0, 2)),
  );
  await once(stream.end(Buffer.alloc(20_000, 3)), "end");
  assertEquals(parts, [Uint8Array.of(3, 3)]);
});

Deno.test("readSocket() uses the one buffer after bytes that arrived before it was called", async () => {
  const server = net.createServer((socket) => socket.pipe(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const socket = net.connect(
    (server.address() as AddressInfo).port,
    "127.0.0.1",
  );
  socket.write("early");
  while (socket.readableLength < 5) await new Promise(setImmediate);
  const buffers = new Set<ArrayBufferLike>();
  const parts: Uint8Array[] = [];
  readSocket(socket, (chunk) => {
    buffers.add(chunk.buffer);
    parts.push(chunk.slice());
  });
  const late = "late".repeat(200_000);
  await once(socket.end(late), "close");
  await once(server.close(), "close");
  assertEquals(Buffer.concat(parts).toString(), `early${late}`);
  assertEquals(buffers.size, 2);
});

Deno.test("readSocket() reads both ends of many TLS connections into one buffer", async () => {
  const pem = (name: string) =>
    Deno.readTextFileSync(
      new URL(`../../../../fixtures/net/tls/${name}`, import.meta.url),
    );
  const buffers = new Set<ArrayBufferLike>();
  const ca = pem("ca.pem");
  const server = tls.createServer({
    ca,
    cert: pem("server.pem"),
    key: pem("server.key"),
  }, (socket) => readSocket(socket, (chunk) => socket.write(chunk.slice())));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await Promise.all(Array.from({ length: 8 }, async (_, n) => {
    const socket = tls.connect({
      port,
      host: "127.0.0.1",
      servername: "localhost",
      ca,
    });
    await once(socket, "secureConnect");
    const sent = Buffer.alloc(600_000, `socket ${n};`);
    const received = Buffer.alloc(sent.length);
    let size = 0;
    readSocket(socket, (chunk) => {
      buffers.add(chunk.buffer);
      received.set(chunk, size);
      size += chunk.length;
      if (size === sent.length) socket.end();
    });
    socket.write(sent);
    await once(socket, "close");
    assert(sent.equals(received));
  }));
  await once(server.close(), "close");
  assertEquals(buffers.size, 1);
});
