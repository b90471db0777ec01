import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import {
  FrameReader,
  type FrameSink,
} from "../../../../../../lib/core/net/http2/protocol/frame_reader.ts";
import {
  concat,
  frame,
  preface,
} from "../../../../../fixtures/net/http2_frames.ts";
import { below } from "../../../../../fixtures/wire/mutations.ts";

/** Records frames, with the content of DATA frames joined. */
class Heard implements FrameSink {
  readonly frames: string[] = [];
  #data: number[] = [];

  onHead(type: number, flags: number, streamId: number, length: number): void {
    this.frames.push(`${type} ${flags} ${streamId} ${length}`);
  }
  onFrame(_: number, __: number, ___: number, payload: Uint8Array): void {
    this.frames.push(`payload ${Array.from(payload)}`);
  }
  onData(chunk: Uint8Array, from: number, to: number): void {
    this.#data.push(...chunk.subarray(from, to));
  }
  onDataEnd(): void {
    this.frames.push(`content ${this.#data}`);
    this.#data = [];
  }
}

const bytes = concat(
  preface,
  frame(4, 0, 0, Uint8Array.of(0, 1, 0, 0, 0, 9)),
  frame(0, 0, 1, Uint8Array.of(7, 8, 9)),
  // Two bytes of padding, and then only padding.
  frame(0, 8, 3, Uint8Array.of(2, 5, 6, 0, 0)),
  frame(0, 8, 3, Uint8Array.of(2, 0, 0)),
  frame(0, 1, 2 ** 31 - 1),
  frame(4, 1, 0),
);
const frames = [
  "4 0 0 6",
  "payload 0,1,0,0,0,9",
  "0 0 1 3",
  "content 7,8,9",
  "0 8 3 5",
  "content 5,6",
  "0 8 3 3",
  "content ",
  `0 1 ${2 ** 31 - 1} 0`,
  "content ",
  "4 1 0 0",
  "payload ",
];

Deno.test("FrameReader reads the same frames however they are cut", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 500; round++) {
    const heard = new Heard();
    const reader = new FrameReader(heard, true);
    for (let at = 0; at < bytes.length;) {
      const end = at + 1 + below(round % 40 + 1, random);
      reader.read(bytes.slice(at, end));
      at = end;
    }
    assertEquals(heard.frames, frames);
  }
});
