import { assert, assertEquals, assertFalse } from "@std/assert";
import { Buffer } from "node:buffer";
import { postgresReadAheadBytes } from "../../../../../lib/connectors/postgres/limits.ts";
import {
  errorOf,
  frame,
  frameOf,
  FrameReader,
} from "../../../../../lib/connectors/postgres/wire/frames.ts";

const rowOf = (text: string) => frameOf(frame.row, Buffer.from(text));

function textsIn(frames: FrameReader): string[] {
  const texts = [];
  while (frames.hasFrame) {
    assertEquals(frames.next(), frame.row);
    texts.push(`${Buffer.from(frames.body)}`);
  }
  return texts;
}

Deno.test("frames are the same wherever the reads cut them", () => {
  const sent = ["one", "", "x".repeat(300), "four"];
  const bytes = Buffer.concat(sent.map(rowOf));
  for (let size = 1; size <= bytes.length; size++) {
    const frames = new FrameReader(), texts = [];
    for (let at = 0; at < bytes.length; at += size) {
      frames.add(bytes.subarray(at, at + size));
      texts.push(...textsIn(frames));
      if (at % 3 === 1) frames.drop();
      if (at % 3 === 2) frames.take();
    }
    assertEquals(texts, sent);
  }
});

Deno.test("frames that were taken keep their bytes", () => {
  const frames = new FrameReader();
  frames.add(Buffer.concat([rowOf("kept"), rowOf("next")]));
  frames.next();
  const taken = frames.take();
  frames.add(rowOf("last"));
  assertEquals(textsIn(frames), ["next", "last"]);
  assertEquals([...taken.written], [...rowOf("kept")]);
});

Deno.test("a large frame is read to its end in one allocation, which is not kept", () => {
  const frames = new FrameReader();
  const large = rowOf("x".repeat(5 * postgresReadAheadBytes));
  frames.add(large.subarray(0, 5));
  const { view } = frames;
  frames.add(large.subarray(5, -1));
  assertFalse(frames.isFull);
  frames.add(Buffer.concat([large.subarray(-1), rowOf("next")]));
  assert(frames.isFull && frames.view === view);
  frames.next();
  frames.drop();
  assertEquals(view.buffer.byteLength, 0);
  assertEquals(textsIn(frames), ["next"]);
});

Deno.test("an error frame gives its code and its words", () => {
  const { code, message, detail } = errorOf(
    Buffer.from("SERROR\0C22012\0Mdivision by zero\0\0"),
  );
  assertEquals([code, message, detail], ["22012", "division by zero", ""]);
});
