import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  copiedBytesMax,
  FrameWriter,
} from "../../../../../../lib/core/net/http2/protocol/frame_writer.ts";
import { concat, frame } from "../../../../../fixtures/net/http2_frames.ts";

function written(writer: FrameWriter): number[] {
  const { pieces, size } = writer.take();
  const bytes = concat(...pieces);
  assertEquals(bytes.length, size);
  return Array.from(bytes);
}

Deno.test("FrameWriter collects frames, and wakes its owner once for them", () => {
  let wakes = 0;
  const writer = new FrameWriter(() => wakes++);
  writer.frame(6, 1, 0, Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8));
  writer.number(3, 5, 0x01020304);
  assertEquals(wakes, 1);
  assertEquals(
    written(writer),
    Array.from(concat(
      frame(6, 1, 0, Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8)),
      frame(3, 0, 5, Uint8Array.of(1, 2, 3, 4)),
    )),
  );
  writer.number(8, 0, 1);
  assertEquals([wakes, writer.size], [2, 13]);
});

Deno.test("FrameWriter ends a stream with its last frame if that is still queued", () => {
  const writer = new FrameWriter(() => {});
  const content = Uint8Array.of(7);
  writer.data(1, content);
  writer.endStream(1);
  assertEquals(written(writer), Array.from(frame(0, 1, 1, content)));
  writer.data(1, content);
  const first = written(writer);
  writer.endStream(1);
  assertEquals(
    [...first, ...written(writer)],
    Array.from(concat(frame(0, 0, 1, content), frame(0, 1, 1))),
  );
});

Deno.test("FrameWriter copies small contents, and passes on large ones without a copy", () => {
  const writer = new FrameWriter(() => {});
  const large = new Uint8Array(copiedBytesMax + 1);
  writer.data(1, large);
  writer.finish(large);
  writer.data(3, large.subarray(1));
  writer.finish(large.subarray(1));
  writer.endStream(1);
  const { pieces, finished } = writer.take();
  assertEquals(pieces.map(({ length }) => length), [
    9,
    large.length,
    18 + copiedBytesMax,
  ]);
  assertStrictEquals(pieces[1], large);
  assertEquals(finished, [large]);
});

Deno.test("FrameWriter splits headers into frames that the peer accepts", () => {
  const writer = new FrameWriter(() => {});
  writer.headers(1, Uint8Array.of(1, 2, 3, 4, 5), true, 2);
  assertEquals(
    written(writer),
    Array.from(concat(
      frame(1, 1, 1, Uint8Array.of(1, 2)),
      frame(9, 0, 1, Uint8Array.of(3, 4)),
      frame(9, 4, 1, Uint8Array.of(5)),
    )),
  );
});

Deno.test("FrameWriter grows with its content", () => {
  const writer = new FrameWriter(() => {});
  const payload = new Uint8Array(1_000).fill(3);
  const frames = Array.from(
    { length: 50 },
    (_, id) => frame(0, 0, id, payload),
  );
  for (let id = 0; id < 50; id++) writer.data(id, payload);
  assertEquals(written(writer), Array.from(concat(...frames)));
});
