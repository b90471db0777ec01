import { assert, assertEquals, assertThrows } from "@std/assert";
import {
  ConnectionError,
  errorCodes,
} from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  connectionWindowBytes,
  streamWindowBytes,
} from "../../../../../../lib/core/net/limits.ts";
import {
  answersWaitingMax,
  emptyFramesMax,
} from "../../../../../../lib/core/net/http2/protocol/peer_limits.ts";
import {
  exchange,
  grpcMessage,
  HeardEnd,
  type HeardStream,
  send,
} from "../../../../../fixtures/net/http2_ends.ts";
import {
  callHeaders,
  concat,
  frame,
  frameTypes,
  preface,
} from "../../../../../fixtures/net/http2_frames.ts";
import { fuzzConnections } from "./connection_fuzz.ts";

/** A client and a server that have exchanged settings. */
function ends(maxConcurrentStreams?: number): [HeardEnd, HeardEnd] {
  const client = new HeardEnd(false);
  const server = new HeardEnd(true, maxConcurrentStreams);
  exchange(client, server);
  return [client, server];
}

/** Sends `messages` and the final status. */
function answer(
  server: HeardEnd,
  call: HeardStream,
  ...messages: Uint8Array[]
): void {
  const headers = { ":status": 200, "content-type": "application/grpc" };
  server.connection.respond(call.state, headers, false);
  for (const message of messages) send(server, call, message);
  call.trailers = { "grpc-status": "0" };
  server.connection.sender.end(call.state);
}

Deno.test("Connection exchanges settings with its peer", () => {
  const [client, server] = ends(7);
  assertEquals(client.events, ["settings 7", "settings ack"]);
  assertEquals(server.events, ["settings Infinity", "settings ack"]);
  assertEquals(client.connection.sender.window, connectionWindowBytes);
});

Deno.test("Connection transfers a call: request, messages, answer, status", () => {
  const [client, server] = ends();
  const call = client.request("/a/b");
  send(client, call, grpcMessage(10));
  send(client, call, grpcMessage(100_000));
  client.connection.sender.end(call.state);
  exchange(client, server);
  assertEquals(
    { ...server.requests[0] },
    {
      ":method": "POST",
      ":scheme": "http",
      ":path": "/a/b",
      "content-type": "application/grpc",
    },
  );
  const served = server.streams[0]!;
  assertEquals(served.events, ["data 15", "data 100005", "end"]);
  assertEquals(served.messages[1]!.compare(grpcMessage(100_000)), 0);
  answer(server, served, grpcMessage(3));
  exchange(client, server);
  assertEquals(call.events, [
    "drained",
    "response 200",
    "data 8",
    'end [["grpc-status","0"]]',
  ]);
  for (const end of [client, server]) {
    assertEquals(end.connection.streams.open.size, 0);
  }
});

Deno.test("Connection sends a message that is larger than all windows", () => {
  const [client, server] = ends();
  const call = client.request("/a/b");
  const message = grpcMessage(3 * streamWindowBytes);
  send(client, call, message);
  exchange(client, server);
  assertEquals(server.streams[0]!.messages[0]!.compare(message), 0);
});

Deno.test("Connection accepts at most one window of data for a reader that does not read", () => {
  const [client, server] = ends();
  const call = client.request("/a/b");
  exchange(client, server);
  const served = server.streams[0]!;
  const { onData } = served;
  served.onData = (bytes) => {
    onData.call(served, bytes);
    server.connection.addUnread(served.state, bytes.length);
  };
  const bytes = 100_000;
  for (let i = 0; i < 20; i++) send(client, call, grpcMessage(bytes - 5));
  exchange(client, server);
  const whole = Math.floor(streamWindowBytes / bytes);
  assertEquals(served.messages.length, whole);
  // Other calls continue.
  const other = client.request("/a/c");
  send(client, other, grpcMessage(bytes));
  exchange(client, server);
  assertEquals(server.streams[1]!.messages.length, 1);
  for (let read = 0; read < 20; read++) {
    server.connection.release(served.state, bytes);
    exchange(client, server);
  }
  assertEquals(served.messages.length, 20);
});

Deno.test("Connection opens as many streams as the peer allows, and the others later", () => {
  const [client, server] = ends(2);
  const calls = ["/1", "/2", "/3"].map((path) => client.request(path));
  exchange(client, server);
  assertEquals(server.requests.map((headers) => headers[":path"]), [
    "/1",
    "/2",
  ]);
  client.connection.reset(calls[0]!.state, errorCodes.cancel);
  exchange(client, server);
  assertEquals(server.streams[0]!.events, [`reset ${errorCodes.cancel}`]);
  assertEquals(server.requests.length, 3);
});

Deno.test("Connection counts a reset stream until its handler has ended", () => {
  const server = new HeardEnd(true, 1);
  const client = new HeardEnd(false);
  const first = client.request("/1");
  exchange(client, server);
  const { state } = server.streams[0]!;
  state.hasHandler = true;
  client.connection.reset(first.state, errorCodes.cancel);
  const refused = client.request("/2");
  exchange(client, server);
  assertEquals(refused.events, [`reset ${errorCodes.refusedStream}`]);
  server.connection.handlerEnded(state);
  client.request("/3");
  exchange(client, server);
  assertEquals(server.requests.length, 2);
});

Deno.test("Connection refuses streams that are above the last stream id of a GOAWAY", () => {
  const [client, server] = ends(1);
  const calls = ["/1", "/2"].map((path) => client.request(path));
  exchange(client, server);
  server.connection.goaway(errorCodes.noError, undefined, Uint8Array.of(65));
  exchange(client, server);
  assertEquals(client.events.at(-1), "goaway 0 1 A");
  assertEquals(calls.map(({ events }) => events), [
    [],
    [`reset ${errorCodes.refusedStream}`],
  ]);
});

Deno.test("Connection drops queued data if the peer has answered and reads nothing more", () => {
  const [client, server] = ends();
  const call = client.request("/a/b");
  for (let i = 0; i < 30; i++) send(client, call, grpcMessage(100_000));
  exchange(client, server);
  const served = server.streams[0]!;
  answer(server, served);
  exchange(client, server);
  assertEquals(call.events, [
    "response 200",
    'end [["grpc-status","0"]]',
    "enough",
  ]);
  assertEquals(client.connection.sender.waitingBytes, 0);
});

Deno.test("Connection answers a ping with its payload", () => {
  const [client, server] = ends();
  client.connection.ping(Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8));
  exchange(client, server);
  assertEquals(client.events.at(-1), "pong 1,2,3,4,5,6,7,8");
});

Deno.test("Connection adjusts the windows of open streams to new settings", () => {
  const [client, server] = ends();
  const call = client.request("/a/b");
  const { settings } = client.connection;
  client.connection.changeSettings({ ...settings, initialWindowSize: 10 });
  assertEquals(call.state.sendWindow, 10);
  call.state.sendWindow = 2 ** 31 - 5;
  assertThrows(
    () => client.connection.changeSettings(settings),
    ConnectionError,
    "window",
  );
  assert(server.connection.streams.open.size === 0);
});

Deno.test("Connection continues or ends with a ConnectionError for any input", () => {
  const { accepted, refused } = fuzzConnections({ inputs: 5_000, seed: 1 });
  assert(accepted > 3_000 && refused > 30, `${accepted} ${refused}`);
});

Deno.test("Connection answers any number of pings if the answers are read, also with a busy socket", () => {
  const [client, server] = ends();
  server.connection.ping(new Uint8Array(8));
  let writing = server.connection.take();
  for (let i = 0; i < 2 * answersWaitingMax; i++) {
    client.connection.ping(new Uint8Array(8));
    server.connection.receive(client.bytes(), 0);
    const next = server.connection.take();
    server.connection.written(writing);
    writing = next;
  }
});

Deno.test("Connection serves a client with small windows as long as it reads", () => {
  const server = new HeardEnd(true);
  // Each window ends 10 bytes into a message.
  const small = Uint8Array.of(0, 4, 0, 0, 0x03, 0xf2);
  const size = 1_000;
  const allowed = Uint8Array.of(0, 0, 0x03, 0xe8);
  server.connection.receive(
    concat(preface, frame(frameTypes.settings, 0, 0, small)),
    0,
  );
  server.connection.receive(callHeaders(1, "/a/b"), 0);
  const call = server.streams[0]!;
  send(server, call, new Uint8Array(size));
  const wider = concat(frame(8, 0, 0, allowed), frame(8, 0, 1, allowed));
  for (let i = 0; i < 2 * emptyFramesMax; i++) {
    send(server, call, new Uint8Array(size));
    server.bytes();
    server.connection.receive(wider, 0);
  }
  assertEquals(call.state.isClosed, false);
});
