import { assertEquals } from "@std/assert";
import { FieldReader } from "../../proto/field_reader.ts";
import { MetadataReader } from "../../proto/metadata_reader.ts";
import { WireWriter } from "../../proto/wire_writer.ts";

/** A record with these entries. An undefined key or value is left out. */
function record(
  ...entries: (readonly [string | undefined, string | undefined])[]
): FieldReader {
  const writer = new WireWriter().uint32(0x12).string("order.created");
  for (const [key, value] of entries) {
    writer.uint32(0x2a).fork();
    if (value !== undefined) writer.uint32(0x12).string(value);
    writer.uint32(0x1a).string("unknown to a map entry");
    if (key !== undefined) writer.uint32(0x0a).string(key);
    writer.ldelim();
  }
  return new FieldReader(writer.uint32(0x22).bytes(new Uint8Array(9)).finish());
}

Deno.test("all() reads every entry, and the last of equal keys wins", () => {
  const metadata = new MetadataReader().all(
    record(
      ["a", "1"],
      ["ключ", "2"],
      ["a", "3"],
      [undefined, "4"],
      ["empty", undefined],
    ),
  );
  assertEquals(
    [...metadata],
    [["a", "3"], ["ключ", "2"], ["", "4"], ["empty", ""]],
  );
});

Deno.test("value() finds the last value of a key", () => {
  const entries = [["ab", "1"], ["a", "2"], ["ключ", "3"], ["a", "4"]] as const;
  const reader = new MetadataReader();
  for (
    const [key, value] of [
      ["ab", "1"],
      ["a", "4"],
      ["ключ", "3"],
      ["b", undefined],
      ["", undefined],
    ] as const
  ) assertEquals(reader.value(record(...entries), key), value);
});

Deno.test("value() distinguishes an empty value from a missing one", () => {
  const reader = new MetadataReader();
  assertEquals(reader.value(record(["a", undefined]), "a"), "");
  assertEquals(reader.value(record([undefined, "x"]), ""), "x");
  assertEquals(reader.value(record(), "a"), undefined);
});

Deno.test("value() does not match the beginning of a key", () => {
  const reader = new MetadataReader();
  assertEquals(reader.value(record(["abc", "1"]), "ab"), undefined);
  assertEquals(reader.value(record(["ab", "1"]), "abc"), undefined);
  assertEquals(reader.value(record(["abd", "1"]), "abc"), undefined);
});

Deno.test("value() reads a length that looks like the usual layout but is not", () => {
  // The length of the value is 1, written in two bytes. The first of them alone would mean 129,
  // which fits because the entry continues with an unknown field.
  const entry = [0x0a, 1, 0x61, 0x12, 0x81, 0, 0x76, 0x1a, 125];
  const reader = new FieldReader(
    Uint8Array.of(0x2a, 0x86, 0x01, ...entry, ...Array(125).fill(0x78)),
  );
  assertEquals(new MetadataReader().value(reader, "a"), "v");
});

Deno.test("value() reads the usual layout of entries", () => {
  const long = "x".repeat(200);
  for (
    const [key, value] of [
      ["a", "1"],
      ["a", ""],
      ["", "1"],
      ["a", long],
      [long, "1"],
      ["ключ", "é"],
    ] as const
  ) {
    const reader = new FieldReader(
      new WireWriter().uint32(0x2a).fork().uint32(0x0a).string(key)
        .uint32(0x12).string(value).ldelim().finish(),
    );
    assertEquals(new MetadataReader().value(reader, key), value);
  }
});
