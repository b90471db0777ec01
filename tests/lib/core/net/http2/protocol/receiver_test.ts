/** Goal: invalid frames end their stream or connection with the error code of RFC 9113. */
import { assertEquals } from "@std/assert";
import {
  type ConnectionError,
  errorCodes,
} from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import { HeardEnd } from "../../../../../fixtures/net/http2_ends.ts";
import {
  callHeaders,
  concat,
  flags,
  frame,
  frameTypes,
  hello,
  messagePrefix,
  preface,
  reset,
} from "../../../../../fixtures/net/http2_frames.ts";

const {
  continuation,
  data,
  goaway,
  headers,
  ping,
  priority,
  pushPromise,
  settings,
  windowUpdate,
} = frameTypes;
const { endStream, endHeaders } = flags;
const call = callHeaders(1, "/a/b");
const of = (...bytes: number[]): Uint8Array => Uint8Array.of(...bytes);
/** A call whose client has sent everything. */
const ended = concat(call, frame(data, endStream, 1, messagePrefix(0)));

/** Frames that end the connection, by the resulting error code. */
const connectionFaults: Readonly<
  Record<string, Readonly<Record<string, Uint8Array>>>
> = {
  protocolError: {
    "no preface": new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"),
    "another frame before SETTINGS": concat(preface, call),
    "DATA without a stream": concat(hello, frame(data, 0, 0, of(1))),
    "DATA of a stream that is not open": concat(hello, frame(data, 0, 1)),
    "a reset of a stream that is not open": concat(
      hello,
      reset(1),
    ),
    "padding longer than its frame": concat(
      hello,
      call,
      frame(data, 8, 1, of(9, 0)),
    ),
    "an even stream id": concat(hello, callHeaders(2, "/a/b")),
    "a lower stream id": concat(
      hello,
      callHeaders(5, "/a/b"),
      callHeaders(3, "/a/b"),
    ),
    "SETTINGS of a stream": concat(hello, frame(settings, 0, 1)),
    "a maximum frame size of 0": concat(
      hello,
      frame(settings, 0, 0, of(0, 5, 0, 0, 0, 0)),
    ),
    "a push": concat(hello, call, frame(pushPromise, 4, 1, of(0, 0, 0, 2))),
    "a ping in the middle of headers": concat(
      hello,
      frame(headers, 0, 1, of(0x83)),
      frame(ping, 0, 0, new Uint8Array(8)),
    ),
    "a CONTINUATION without headers": concat(
      hello,
      call,
      frame(continuation, 4, 1),
    ),
    "a window update of 0": concat(
      hello,
      frame(windowUpdate, 0, 0, of(0, 0, 0, 0)),
    ),
  },
  frameSizeError: {
    "a short ping": concat(hello, frame(ping, 0, 0, of(1))),
    "SETTINGS of five bytes": concat(hello, frame(settings, 0, 0, of(0, 1, 0))),
    "a short GOAWAY": concat(hello, frame(goaway, 0, 0, of(0, 0, 0, 0))),
    "a short PRIORITY": concat(hello, frame(priority, 0, 1, of(0))),
  },
  flowControlError: {
    "a window of 2^31": concat(
      hello,
      frame(settings, 0, 0, of(0, 4, 0x80, 0, 0, 0)),
    ),
    "a window update beyond 2^31": concat(
      hello,
      frame(windowUpdate, 0, 0, of(0x7f, 255, 255, 255)),
    ),
  },
  compressionError: {
    "an index past the table": concat(
      hello,
      frame(headers, endHeaders, 1, of(0xff, 0x40)),
    ),
  },
  streamClosed: {
    "headers of a stream that was reset": concat(
      hello,
      call,
      reset(1),
      call,
    ),
    "headers after the end": concat(hello, ended, call),
  },
};

/** Frames that end one stream. */
const streamFaults: typeof connectionFaults = {
  protocolError: {
    "a request without a path": frame(headers, endHeaders, 1, of(0x83, 0x86)),
    "a window update of 0": concat(
      call,
      frame(windowUpdate, 0, 1, of(0, 0, 0, 0)),
    ),
    "a stream that depends on itself": frame(priority, 0, 1, of(0, 0, 0, 1, 9)),
    "trailers that do not end the stream": concat(
      call,
      frame(headers, endHeaders, 1, of(0x88)),
    ),
  },
  flowControlError: {
    "a window update beyond 2^31": concat(
      call,
      frame(windowUpdate, 0, 1, of(0x7f, 255, 255, 255)),
    ),
  },
  streamClosed: {
    "DATA after the end": concat(ended, frame(data, 0, 1, of(1))),
  },
};

const codeOf = (name: string): number =>
  errorCodes[name as keyof typeof errorCodes];

for (const [code, faults] of Object.entries(connectionFaults)) {
  for (const [name, bytes] of Object.entries(faults)) {
    Deno.test(`Receiver ends a connection with ${code} for ${name}`, () => {
      const server = new HeardEnd(true);
      let found: unknown;
      try {
        server.connection.receive(bytes, 0);
      } catch (error) {
        found = (error as ConnectionError).code;
      }
      assertEquals(found, codeOf(code));
    });
  }
}

for (const [code, faults] of Object.entries(streamFaults)) {
  for (const [name, bytes] of Object.entries(faults)) {
    Deno.test(`Receiver resets a stream with ${code} for ${name}, and keeps the others`, () => {
      const server = new HeardEnd(true);
      server.connection.receive(hello, 0);
      server.bytes();
      server.connection.receive(bytes, 0);
      const expected = reset(1, codeOf(code));
      assertEquals(
        Array.from(server.bytes().slice(-expected.length)),
        Array.from(expected),
      );
      server.connection.receive(callHeaders(3, "/a/c"), 0);
      assertEquals(server.requests.at(-1)?.[":path"], "/a/c");
    });
  }
}

Deno.test("Receiver ignores late frames for a stream that this side has reset", () => {
  const server = new HeardEnd(true);
  server.connection.receive(concat(hello, call), 0);
  server.connection.reset(server.streams[0]!.state, errorCodes.cancel);
  server.connection.receive(frame(data, endStream, 1, messagePrefix(0)), 0);
  assertEquals(server.streams[0]!.events, [`reset ${errorCodes.cancel}`]);
});

Deno.test("Receiver refuses a request above the stream limit, and the client may retry it", () => {
  const server = new HeardEnd(true, 1);
  server.connection.receive(concat(hello, call), 0);
  server.bytes();
  server.connection.receive(callHeaders(3, "/a/b"), 0);
  assertEquals(
    Array.from(server.bytes()),
    Array.from(reset(3, errorCodes.refusedStream)),
  );
});
