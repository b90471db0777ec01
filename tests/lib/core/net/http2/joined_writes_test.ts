import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { Writable } from "node:stream";
import { finished } from "node:stream/promises";
import { assertEquals } from "@std/assert";
import { JoinedWrites } from "../../../../../lib/core/net/http2/joined_writes.ts";
import type { Connection } from "../../../../../lib/core/net/http2/protocol/connection.ts";
import { SocketWriter } from "../../../../../lib/core/net/http2/socket_writer.ts";

/** Writes of four bytes, to a socket that reads each of them a turn later. */
function start() {
  const sent: string[] = [];
  const socket = new Writable({
    write: (chunk: Buffer, _encoding, done) =>
      setImmediate(() => {
        sent.push(chunk.toString());
        done();
      }),
  });
  const writes = new JoinedWrites(socket, 4);
  /** Overwrites the pieces as soon as it may. */
  const add = (...texts: string[]) =>
    new Promise<void>((resolve) => {
      const pieces = texts.map((text) => Buffer.from(text));
      writes.add(pieces, () => {
        for (const piece of pieces) piece.fill("!");
        resolve();
      });
    });
  return { sent, socket, add };
}

Deno.test("JoinedWrites cuts and joins pieces in order, and mixes no sockets", async () => {
  const a = start(), b = start();
  const all = [
    a.add("a", "bcdefghi"),
    b.add("1234", "5678"),
    a.add("j"),
    a.add("k", "lm"),
    b.add("9"),
  ];
  assertEquals(a.socket.writableLength, 4);
  await Promise.all(all);
  assertEquals(a.sent, ["abcd", "efgh", "ijkl", "m"]);
  assertEquals(b.sent, ["1234", "5678", "9"]);
});

Deno.test("the end of a TLS socket follows all flushed bytes", async () => {
  const { sent, socket } = start();
  const text = "0123456".repeat(20_000);
  const output = {
    pieces: [Buffer.from(text)],
    size: text.length,
    finished: [],
  };
  new SocketWriter(
    Object.assign(socket as Socket, { encrypted: true }),
    { take: () => output, written: () => {} } as unknown as Connection,
    () => {},
  ).flush();
  await finished(socket.end());
  assertEquals(sent.join(""), text);
});

Deno.test("JoinedWrites gives all pieces back if the socket is destroyed", async () => {
  const { sent, socket, add } = start();
  const all = [add("abcdefghij"), add("klmno")];
  socket.destroy();
  await Promise.all(all);
  assertEquals(sent, ["abcd"]);
});
