import { Buffer } from "node:buffer";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  Answers,
  ForeignAnswer,
  kafkaReadBytes,
} from "../../../../../lib/connectors/kafka/wire/answers.ts";

function framed(body: Uint8Array, number: number): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), body]);
  frame.writeInt32BE(4 + body.length);
  frame.writeInt32BE(number, 4);
  return frame;
}

/** Returns the bytes that are left after one read. */
function feed(answers: Answers, bytes: Buffer, sizeMax = Infinity): Buffer {
  const size = bytes.copy(answers.room().subarray(0, sizeMax));
  assert(size > 0);
  answers.filled(size);
  return bytes.subarray(size);
}

Deno.test("Answers keeps the answers of several connections whole, wherever the reads end", () => {
  const random = seededRandom(1), full = kafkaReadBytes - 8;
  const oneOf = <T>(all: readonly T[]) => all[random() * all.length | 0]!;
  const sizes = [0, 1, 90, full - 3, full, full + 1, 3 * full, 9 * full];
  const connections = [0, 1, 2].map(() => {
    const sent = Array.from(
      { length: 80 },
      () => Buffer.alloc(oneOf(sizes), String(random())),
    );
    const answers = new Answers((input) =>
      assert(sent.shift()!.equals(input.take(input.end - input.at)))
    );
    return { sent, answers, left: Buffer.concat(sent.map(framed)) as Buffer };
  });
  while (connections.some(({ left }) => left.length > 0)) {
    const each = oneOf(connections.filter(({ left }) => left.length > 0));
    each.left = feed(each.answers, each.left, oneOf([1, 7, 9_000, Infinity]));
  }
  assertEquals(connections.map(({ sent }) => sent.length), [0, 0, 0]);
});

Deno.test("Answers refuses another protocol, and the answer to another request", () => {
  for (
    const bytes of [
      Buffer.from("HTTP/1.1 400"),
      Buffer.alloc(8),
      framed(Buffer.alloc(1), 1),
    ]
  ) {
    assertThrows(() => feed(new Answers(() => {}), bytes), ForeignAnswer);
  }
});
