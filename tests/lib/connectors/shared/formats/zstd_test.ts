import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { DamagedFile } from "../../../../../lib/connectors/shared/formats/format.ts";
import {
  freeFrame,
  unzstd,
  zstdFrame,
} from "../../../../../lib/connectors/shared/formats/zstd.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

const text = Array.from({ length: 60 }, (_, n) => `line ${n * n}\n`).join("");
const frame = zstdFrame(Buffer.from(text));
const skippable = Buffer.from("502a4d18020000000102", "hex");
const read = (bytes: Uint8Array) => `${Buffer.from(unzstd(bytes, 1 << 20))}`;

Deno.test("unzstd() reads all frames, and skips skippable frames", () => {
  const large = text.repeat(500);
  const parts = [skippable, frame, zstdFrame(Buffer.from(large)), skippable];
  assertEquals(read(Buffer.concat([...parts, frame])), text + large + text);
});

Deno.test("unzstd() refuses data that is cut at any byte of a frame", () => {
  const raw = zstdFrame(Buffer.from("too short to compress"), false);
  for (const last of [frame, raw, skippable]) {
    for (let cut = 1; cut < last.length; cut++) {
      const bytes = Buffer.concat([frame, last.subarray(0, cut)]);
      assertThrows(() => read(bytes), DamagedFile, "unexpected end");
    }
  }
});

Deno.test("unzstd() gives an error or the whole text for a damaged frame", () => {
  for (const seed of testSeeds(300)) {
    const random = seededRandom(seed), bytes = Buffer.from(frame);
    bytes[Math.floor(random() * bytes.length)] = random() * 256;
    try {
      assertEquals(read(bytes), text);
    } catch (error) {
      assert(error instanceof DamagedFile, `SEED ${seed}: ${error}`);
    }
  }
});

Deno.test("unzstd() refuses a large result and a large window", () => {
  assertThrows(() => unzstd(frame, text.length - 1), RangeError);
  const window = Buffer.from("28b52ffd00906b0200c5", "hex");
  assertThrows(() => read(window), DamagedFile, "too much memory");
});

Deno.test("freeFrame() frees no other frame, and no memory that small buffers share", () => {
  const small = Buffer.from("kept"), large = zstdFrame(randomBytes(200_000));
  for (const each of [small, zstdFrame(small), large]) freeFrame(each);
  assertEquals([`${small}`, read(frame), large.length], ["kept", text, 0]);
});
