/**
 * Goal: a client survives servers that end calls and connections early, as gRPC's "negative HTTP/2" tests
 * require. Method: servers with hand-written frames, and a client with the HTTP/2 of this package.
 */
import { assertEquals } from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import { Channel } from "../../lib/core/net/channel.ts";
import { rejection } from "../fixtures/assertions/rejection.ts";
import { goaway, reset } from "../fixtures/net/http2_frames.ts";
import {
  answerEnd,
  answerHeaders,
  answerMessage,
  type OddAnswer,
  serveOddly,
} from "../fixtures/net/odd_server.ts";
import { transformService } from "../fixtures/services/transform_server.ts";
import { until } from "../fixtures/time/until.ts";

const { getCapabilities } = transformService.methods;
const content = getCapabilities.response.encode({ transformId: "odd" });

/** The frames of a complete answer. */
function answerTo(streamId: number): Uint8Array[] {
  return [
    answerHeaders(streamId),
    answerMessage(streamId, content),
    answerEnd(streamId),
  ];
}

async function call(channel: Channel): Promise<void> {
  const { message } = await channel.unary(getCapabilities, {});
  assertEquals(message.transformId, "odd");
}

Deno.test("a client reconnects after a GOAWAY", async () => {
  await using server = serveOddly((connection, id) =>
    connection.write(...answerTo(id), goaway(id))
  );
  const channel = await Channel.connect(server.url);
  for (let i = 0; i < 3; i++) await call(channel);
  assertEquals(server.connections.length, 3);
  await channel.close();
});

Deno.test("a call that a GOAWAY refuses is retried, also if the GOAWAY has an error code", async () => {
  const enhanceYourCalm = 11;
  await using server = serveOddly((connection, id) =>
    server.connections.length === 1
      ? connection.write(goaway(0, enhanceYourCalm))
      : connection.write(...answerTo(id))
  );
  const channel = await Channel.connect(server.url);
  await call(channel);
  await channel.close();
});

Deno.test("a call below the last stream id of a GOAWAY still gets its answer", async () => {
  await using server = serveOddly((connection, id) =>
    connection.write(goaway(id), ...answerTo(id))
  );
  const channel = await Channel.connect(server.url);
  await call(channel);
  await channel.close();
});

const endings: Readonly<Record<string, (id: number) => Uint8Array[]>> = {
  "after its headers": (id) => answerTo(id).slice(0, 1),
  "within its message": (id) => [
    answerHeaders(id),
    answerMessage(id, content, 2),
  ],
  "after its message": (id) => answerTo(id).slice(0, 2),
};

for (const [where, before] of Object.entries(endings)) {
  Deno.test(`a call fails with UNAVAILABLE if its answer is reset ${where}`, async () => {
    let isReset = true;
    const answer: OddAnswer = (connection, id) =>
      isReset
        ? connection.write(...before(id), reset(id, 0))
        : connection.write(...answerTo(id));
    await using server = serveOddly(answer);
    const channel = await Channel.connect(server.url);
    await rejection(channel.unary(getCapabilities, {}), Code.Unavailable);
    isReset = false;
    await call(channel);
    assertEquals(server.connections.length, 1);
    await channel.close();
  });
}

Deno.test("a unary call with two answers fails at once", async () => {
  await using server = serveOddly((connection, id) => {
    const [header, message, end] = answerTo(id) as [
      Uint8Array,
      Uint8Array,
      Uint8Array,
    ];
    return connection.write(header, message, message, end);
  });
  const channel = await Channel.connect(server.url);
  await rejection(channel.unary(getCapabilities, {}), Code.Unimplemented);
  await channel.close();
});

Deno.test("a client answers pings between the frames of an answer", async () => {
  await using server = serveOddly((connection, id) =>
    connection.writeWithPings(...answerTo(id))
  );
  const channel = await Channel.connect(server.url);
  for (let i = 0; i < 5; i++) await call(channel);
  // Three frames each.
  await until(() => server.connections[0]!.pongs === 15);
  await channel.close();
});

Deno.test("a client keeps to the server's limit of concurrent streams", async () => {
  let most = 0;
  const answer: OddAnswer = async (connection, id) => {
    most = Math.max(most, connection.open.size);
    await new Promise((resolve) => setTimeout(resolve, 5));
    connection.open.delete(id);
    await connection.write(...answerTo(id));
  };
  // SETTINGS_MAX_CONCURRENT_STREAMS is 1.
  await using server = serveOddly(answer, Uint8Array.of(0, 3, 0, 0, 0, 1));
  const channel = await Channel.connect(server.url);
  await call(channel);
  await Promise.all(Array.from({ length: 10 }, () => call(channel)));
  assertEquals(most, 1);
  await channel.close();
});
