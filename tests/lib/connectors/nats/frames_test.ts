import { assert, assertEquals } from "@std/assert";
import {
  Frames,
  releaseMessage,
} from "../../../../lib/connectors/nats/frames.ts";

const encode = (text: string) => new TextEncoder().encode(text);
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const message = (body: string) => `MSG a.7 1 b.8 ${body.length}\r\n${body}\r\n`;
const large = message("MSG a 1 5\r\n".repeat(3_000));

/** All chunks pass through one buffer, as those of a socket do. */
function framesOf(text: string, chunkBytes: number) {
  const all = encode(text), shared = new Uint8Array(chunkBytes);
  const emitted: Uint8Array[] = [];
  const frames = new Frames((frame) => emitted.push(frame));
  for (let at = 0; at < all.length; at += chunkBytes) {
    const chunk = all.subarray(at, at + chunkBytes);
    shared.set(chunk);
    frames.add(shared.subarray(0, chunk.length));
  }
  return emitted;
}

Deno.test("Frames keeps each operation whole, wherever the chunks end", () => {
  const operations = [
    'INFO {"port":4222}\r\n',
    message(""),
    message("MSG a 1 900\r\n"),
    large,
    large,
    "PING\r\n",
    "HMSG a 1 12 14\r\nNATS/1.0\r\n\r\n\r\n\r\n",
    message("x".repeat(500)),
    "MSG a 1 99999999999999\r\n",
    "-ERR 'Stale Connection'\r\n",
  ];
  const text = operations.join("");
  let end = 0;
  const borders = operations.map(({ length }) => end += length);
  for (const chunkBytes of [1, 2, 3, 7, 19, 64, 499, 20_000, text.length]) {
    const frames = framesOf(text, chunkBytes).map(decode);
    assertEquals(frames.join(""), text);
    assertEquals(frames.filter((frame) => frame === large).length, 2);
    let at = 0;
    for (const { length } of frames) assert(borders.includes(at += length));
  }
});

Deno.test("releaseMessage frees a large message, and no neighbour", () => {
  const small = message("x".repeat(1_000)).repeat(40);
  const frames = framesOf(small + large + small, 200_000);
  for (const frame of frames) {
    releaseMessage(frame.subarray(frame.indexOf(10) + 1, -2));
  }
  assertEquals(frames.map(decode), [small, "", small]);
});
