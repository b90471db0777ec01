import { assertEquals } from "@std/assert";
import {
  Sender,
  socketBytesMax,
} from "../../../../../../lib/core/net/http2/protocol/sender.ts";
import { StreamState } from "../../../../../../lib/core/net/http2/protocol/stream_state.ts";
import {
  HeardEnd,
  HeardStream,
} from "../../../../../fixtures/net/http2_ends.ts";

const connection = new HeardEnd(true).connection;

function stream(id: number, window: number): StreamState {
  return new HeardStream(connection, new StreamState(id, window)).state;
}

/** The sizes of the queued DATA frames, by stream. */
function sent(sender: Sender): string[] {
  const { pieces, size } = sender.take();
  const bytes = new Uint8Array(size);
  let end = 0;
  for (const piece of pieces) {
    bytes.set(piece, end);
    end += piece.length;
  }
  const frames: string[] = [];
  for (let at = 0; at < size;) {
    const view = new DataView(bytes.buffer, at);
    const length = view.getUint32(0) >>> 8;
    frames.push(`${view.getUint32(5)}: ${length}`);
    at += 9 + length;
  }
  return frames;
}

Deno.test("Sender keeps to the window of a stream, and reports when a message is fully sent", () => {
  const sender = new Sender(() => {});
  const one = stream(1, 10);
  let done = 0;
  sender.write(one, new Uint8Array(15), () => done++);
  assertEquals([sent(sender), done, sender.waitingBytes], [["1: 10"], 0, 5]);
  sender.changeWindow(one, 100);
  assertEquals([sent(sender), done, sender.waitingBytes], [["1: 5"], 1, 0]);
});

Deno.test("Sender gives each stream a turn when the connection window opens", () => {
  const sender = new Sender(() => {});
  sender.window = 0;
  const streams = [1, 3, 5].map((id) => stream(id, 1_000));
  for (const one of streams) sender.write(one, new Uint8Array(8), () => {});
  const turns: string[] = [];
  for (let i = 0; i < 6; i++) {
    sender.window += 4;
    sender.pump();
    turns.push(...sent(sender));
  }
  assertEquals(turns, ["1: 4", "3: 4", "5: 4", "1: 4", "3: 4", "5: 4"]);
  assertEquals(sender.tinyFrames, 3);
});

Deno.test("Sender pauses while the socket has enough data", () => {
  const sender = new Sender(() => {});
  sender.window = Infinity;
  sender.frameBytesMax = socketBytesMax;
  const one = stream(1, Infinity);
  for (let i = 0; i < 3; i++) {
    sender.write(one, new Uint8Array(socketBytesMax), () => {});
  }
  assertEquals(sent(sender), [`1: ${socketBytesMax}`]);
  assertEquals(sent(sender), []);
  sender.written(socketBytesMax + 9);
  assertEquals(sent(sender), [`1: ${socketBytesMax}`]);
});

Deno.test("Sender reports once that an ended stream is drained", () => {
  const sender = new Sender(() => {});
  const one = stream(1, 3);
  const heard = one.events as HeardStream;
  sender.write(one, new Uint8Array(5), () => {});
  sender.end(one);
  assertEquals(heard.events, []);
  sender.changeWindow(one, 100);
  sender.changeWindow(one, 100);
  sender.end(one);
  assertEquals(heard.events, ["drained"]);
});
