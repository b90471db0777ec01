import { Buffer } from "node:buffer";
import { compressionsAlgorithms } from "@platformatic/kafka";
import { assert, assertEquals, assertLess, assertThrows } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  codecs,
  compressions,
} from "../../../../../lib/connectors/kafka/wire/compression.ts";

const random = seededRandom(1);
const noise = (length: number) =>
  Buffer.from(Uint8Array.from({ length }, () => random() * 256));
const words = [1, 3, 4, 15, 19, 64, 270, 274, 600].map(noise);
const prose = Buffer.concat(
  Array.from({ length: 2_000 }, () => words[random() * words.length | 0]!),
);
const samples = [1, 12, 13, 17, 32, 270, 65_536, 65_537, 200_000].flatMap((
  size,
) => [
  noise(size),
  Buffer.alloc(size),
  Buffer.alloc(size, "abc"),
  prose.subarray(0, size),
]);

for (const name of compressions.slice(1)) {
  const { pack, unpack } = codecs[name], other = compressionsAlgorithms[name];

  Deno.test(`kafka's ${name} agrees with another client in both directions`, async () => {
    for (const [n, plain] of samples.entries()) {
      const packed = Buffer.from(await pack(plain));
      assert(plain.equals(other.decompressSync(packed)), `written ${n}`);
      assert(plain.equals(unpack(other.compressSync(plain))), `read ${n}`);
    }
    assertLess((await pack(prose)).length, prose.length / 4);
  });

  if (name === "zstd") continue;
  Deno.test(`kafka's ${name} refuses data that is cut off`, async () => {
    const packed = await pack(Buffer.alloc(300, "some words"));
    for (let size = 1; size < packed.length; size++) {
      assertThrows(() => unpack(packed.subarray(0, size)), `${size} bytes`);
    }
  });
}

Deno.test("kafka's lz4 reads frames with a size, checksums and linked blocks", () => {
  const sum = "00000000";
  const frame = [
    "04224d18 5c 40 0900000000000000 00",
    `04000080 61626364 ${sum}`,
    `05000000 000400 1065 ${sum}`,
    `00000000 ${sum}`,
  ].join("").replaceAll(" ", "");
  const plain = codecs.lz4.unpack(Uint8Array.fromHex(frame + frame));
  assertEquals(Buffer.from(plain).toString(), "abcdabcde".repeat(2));
});

Deno.test("kafka's gzip, lz4 and zstd read all frames of a batch", async () => {
  for (const name of ["gzip", "lz4", "zstd"] as const) {
    const { pack, unpack } = codecs[name];
    for (const size of [0, 5, 16_384, 100_000]) {
      const parts = [prose.subarray(0, size), ...words];
      const frames = await Promise.all(parts.map((part) => pack(part)));
      const plain = unpack(Buffer.concat(frames));
      assert(Buffer.concat(parts).equals(plain), `${name} ${size}`);
    }
  }
});
