/**
 * Goal: a server that sends too much makes only its own calls fail, and other calls of the same client
 * continue. Method: servers that repeat one kind of frame endlessly, while the client also calls a normal
 * server. The client uses the HTTP/2 of this package.
 */
import { assertEquals } from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import { Channel } from "../../lib/core/net/channel.ts";
import { rejection } from "../fixtures/assertions/rejection.ts";
import {
  concat,
  flags,
  frame,
  frameTypes,
  messagePrefix,
  repeated,
} from "../fixtures/net/http2_frames.ts";
import { answerHeaders, serveOddly } from "../fixtures/net/odd_server.ts";
import {
  identityHandlers,
  startTransform,
  transformService,
} from "../fixtures/services/transform_server.ts";

const { getCapabilities } = transformService.methods;
const { continuation, data, headers, ping, settings } = frameTypes;

/** A field of 4,000 bytes enters the table, and each further byte repeats it. */
const bomb = concat(
  Uint8Array.of(0x88, 0x40, 1, 0x61, 0x7f, 0xa1, 0x1e),
  new Uint8Array(4_000).fill(0x78),
  new Uint8Array(10_000).fill(0xbe),
);

/** What the servers send instead of an answer. */
const answers: Readonly<Record<string, (id: number) => Uint8Array>> = {
  "endless headers": (id) =>
    concat(
      frame(headers, 0, id, Uint8Array.of(0x88)),
      repeated(100_000, frame(continuation, 0, id, Uint8Array.of(0x88))),
    ),
  "endless interim headers": (id) =>
    repeated(
      100_000,
      // Status 103 (early hints).
      frame(
        headers,
        flags.endHeaders,
        id,
        Uint8Array.of(0x08, 3, 0x31, 0x30, 0x33),
      ),
    ),
  "small headers with large content": (id) =>
    frame(headers, flags.endHeaders, id, bomb),
  "endless pings": () =>
    repeated(100_000, frame(ping, 0, 0, new Uint8Array(8))),
  "endless settings": () => repeated(100_000, frame(settings, 0, 0)),
  "endless empty frames": (id) =>
    concat(answerHeaders(id), repeated(100_000, frame(data, 0, id))),
  "a message of 4 GiB": (id) =>
    concat(answerHeaders(id), frame(data, 0, id, messagePrefix(2 ** 32 - 1))),
};

for (const [what, answer] of Object.entries(answers)) {
  Deno.test(`a server that sends ${what} makes only its own calls fail`, async () => {
    await using hostile = serveOddly((connection, id) =>
      connection.write(answer(id))
    );
    await using sound = await startTransform(identityHandlers());
    const [victim, other] = await Promise.all([
      Channel.connect(hostile.url),
      Channel.connect(sound.url),
    ]);
    let isOver = false;
    const calling = (async () => {
      for (let calls = 0;; calls++) {
        if (isOver && calls >= 10) return;
        await other.unary(getCapabilities, {});
      }
    })();
    await rejection(
      victim.unary(getCapabilities, {}),
      Code.ResourceExhausted,
    );
    isOver = true;
    await calling;
    assertEquals(other.losses, 0);
    await Promise.all([victim.close(), other.close()]);
  });
}
