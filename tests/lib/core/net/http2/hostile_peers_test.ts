/**
 * Goal: no peer can make a server exceed its limits, and other clients are not affected. Method: a
 * connection that repeats one kind of frame, while another client makes normal calls.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  answersWaitingMax,
  emptyFramesMax,
  streamResetsMax,
} from "../../../../../lib/core/net/http2/protocol/peer_limits.ts";
import { headerBlockFramesMax } from "../../../../../lib/core/net/http2/protocol/header_blocks.ts";
import { installHandshakeDeadlines } from "../../../../../lib/core/net/runtime/handshake_deadlines.ts";
import {
  callHeaders,
  concat,
  flags,
  frame,
  frameTypes,
  hello,
  messagePrefix,
  repeated,
  reset,
} from "../../../../fixtures/net/http2_frames.ts";

// Set before any server starts, so that the test of a silent peer is short.
const handshakeMs = 300;
installHandshakeDeadlines(handshakeMs);
await import("../../../../../lib/core/net/runtime/grpc.ts");
const { Channel } = await import("../../../../../lib/core/net/channel.ts");
const { identityHandlers, startTransform, transformService } = await import(
  "../../../../fixtures/services/transform_server.ts"
);

const { getCapabilities, processBatch } = transformService.methods;
const { continuation, data, headers, ping, settings, windowUpdate } =
  frameTypes;
const of = (...bytes: number[]): Uint8Array => Uint8Array.of(...bytes);

/** Joins the frames that `part` returns for `count` new streams. */
function streams(
  count: number,
  part: (id: number) => readonly Uint8Array[],
): Uint8Array {
  return concat(
    ...Array.from({ length: count }, (_, i) => part(2 * i + 1)).flat(),
  );
}

/** A request whose answer is larger than the windows of its client. */
const largeBatch = (() => {
  const id = "x".repeat(3 * emptyFramesMax);
  const request = processBatch.request.encode({
    inputBatch: { batchId: id, records: [] },
  });
  return concat(messagePrefix(request.length), request);
})();

/** Frames that must end a connection, after the preface and the settings. */
const attacks: Readonly<Record<string, Uint8Array>> = {
  "opens streams and resets them": streams(
    2 * streamResetsMax,
    (
      id,
    ) => [
      callHeaders(id, getCapabilities.path),
      reset(id),
    ],
  ),
  "causes resets of its streams": streams(
    2 * streamResetsMax,
    (id) => [
      callHeaders(id, getCapabilities.path),
      frame(windowUpdate, 0, id, of(0, 0, 0, 0)),
    ],
  ),
  "sends endless headers": concat(
    frame(headers, 0, 1, of(0x83)),
    repeated(headerBlockFramesMax, frame(continuation, 0, 1, of(0x83))),
  ),
  "repeats its settings": repeated(
    2 * emptyFramesMax,
    frame(settings, 0, 0),
  ),
  "sends empty frames": concat(
    callHeaders(1, getCapabilities.path),
    repeated(2 * emptyFramesMax, frame(data, 0, 1)),
  ),
  "pings and does not read": repeated(
    2 * answersWaitingMax,
    frame(ping, 0, 0, new Uint8Array(8)),
  ),
};

/** Reads until the server closes the connection. */
async function ended(connection: Deno.Conn): Promise<boolean> {
  const bytes = new Uint8Array(65_536);
  for (;;) {
    const some = await connection.read(bytes).catch(() => null);
    if (some === null) return true;
  }
}

async function sendAll(
  connection: Deno.Conn,
  bytes: Uint8Array,
): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    at += await connection.write(bytes.subarray(at));
  }
}

/** Runs `attack` on a server of the test, while a client makes normal calls to it. */
async function attacked(
  attack: (port: number) => Promise<void>,
): Promise<void> {
  await using server = await startTransform(identityHandlers());
  const client = await Channel.connect(server.url);
  let isOver = false;
  const calling = (async () => {
    let calls = 0;
    for (; !isOver || calls < 10; calls++) {
      await client.unary(getCapabilities, {});
    }
    return calls;
  })();
  await attack(Number(new URL(server.url).port));
  isOver = true;
  assert(await calling >= 10);
  assertEquals(client.losses, 0);
  await client.close();
}

for (const [name, bytes] of Object.entries(attacks)) {
  Deno.test(`a peer that ${name} loses its connection, and others are not affected`, async () => {
    await attacked(async (port) => {
      using connection = await Deno.connect({ hostname: "127.0.0.1", port });
      const sent = sendAll(connection, concat(hello, bytes)).catch(() => {});
      assert(await ended(connection));
      await sent;
    });
  });
}

Deno.test("a peer that opens its window byte by byte loses its connection, and others are not affected", async () => {
  await attacked(async (port) => {
    using connection = await Deno.connect({ hostname: "127.0.0.1", port });
    const noWindow = frame(settings, 0, 0, of(0, 4, 0, 0, 0, 0));
    const call = callHeaders(1, processBatch.path);
    const request = frame(data, flags.endStream, 1, largeBatch);
    await sendAll(connection, concat(hello, noWindow, call, request));
    const bytes = new Uint8Array(65_536);
    // This byte is status 200. No earlier frame contains it.
    do await connection.read(bytes); while (!bytes.includes(0x88));
    const byte = frame(windowUpdate, 0, 1, of(0, 0, 0, 1));
    const sent = sendAll(connection, repeated(2 * emptyFramesMax, byte));
    assert(await ended(connection));
    await sent.catch(() => {});
  });
});

Deno.test("cancelled calls count towards the stream limit until their handlers have ended", async () => {
  const concurrentStreamsMax = 3;
  const work = Promise.withResolvers<void>();
  let handlers = 0;
  await using server = await startTransform(
    {
      ...identityHandlers(),
      getCapabilities: async () => {
        handlers++;
        await work.promise;
        return {};
      },
    },
    undefined,
    { concurrentStreamsMax },
  );
  const client = await Channel.connect(server.url);
  for (let call = 0; call < 10; call++) {
    await assertRejects(() =>
      client.unary(getCapabilities, {}, { timeoutMs: 30 })
    );
  }
  assertEquals(handlers, concurrentStreamsMax);
  work.resolve();
  await client.unary(getCapabilities, {});
  await client.close();
});

for (const part of [0, 10, hello.length - 1]) {
  Deno.test(`a peer that sends ${part} bytes and then nothing loses its connection, and others are not affected`, async () => {
    await attacked(async (port) => {
      using connection = await Deno.connect({ hostname: "127.0.0.1", port });
      if (part > 0) await sendAll(connection, hello.subarray(0, part));
      assert(await ended(connection));
    });
  });
}
