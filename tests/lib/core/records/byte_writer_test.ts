import { assertEquals } from "@std/assert";
import {
  ByteWriter,
  viewOf,
} from "../../../../lib/core/records/byte_writer.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";

const encoder = new TextEncoder();
const integers = Array.from({ length: 53 }, (_, bits) => 2 ** (bits + 1) - 1)
  .concat(Array.from({ length: 16 }, (_, n) => [10 ** n - 1, 10 ** n]).flat());

/** A writer that must grow for its first byte. */
function full(): ByteWriter {
  return new ByteWriter(new Uint8Array(0));
}

Deno.test("ByteWriter writes integers as digits and as varints", () => {
  for (const value of integers) {
    assertEquals(full().decimal(value).written, encoder.encode(`${value}`));
    assertEquals(
      full().varint(value).written,
      new WireWriter().uint64(value).finish(),
    );
  }
});

Deno.test("ByteWriter.text() writes what TextEncoder writes", () => {
  for (const part of ["a", "é", "ключ", "😀", "\ud800", "a\u0100"]) {
    for (const count of [0, 1, 48, 49, 70_000]) {
      const text = "x" + part.repeat(count);
      assertEquals(full().text(text).written, encoder.encode(text));
    }
  }
});

Deno.test("ByteWriter.range() copies exactly the range, whatever its length", () => {
  const source = Uint8Array.from({ length: 600 }, (_, i) => i % 251).subarray(
    3,
  );
  for (let end = 5; end < 500; end++) {
    assertEquals(
      full().byte(255).range(viewOf(source), 5, end).written,
      Uint8Array.of(255, ...source.subarray(5, end)),
    );
  }
});

Deno.test("ByteWriter.close() makes room for a length of several bytes", () => {
  for (const size of [0, 127, 128, 16_383, 16_384, 2 ** 21]) {
    const text = "x".repeat(size);
    const out = full();
    const start = out.open(0x0a);
    assertEquals(
      out.text(text).close(start).written.toHex(),
      new WireWriter().uint32(0x0a).string(text).finish().toHex(),
    );
  }
});
