/** Goal: the stored form of a dead letter with a first error keeps opening. Method: bytes that 0.2.0 has written. */
import { assertEquals } from "@std/assert";
import { splitRecords } from "../../lib/core/dead_letters/letter_source.ts";

const stored =
  "220161e2e1091a494e56414c49445f415247554d454e543a206e6f20746f74616cede10907000000f2e109046e657874fae10903220162";

Deno.test("a stored dead letter has its record, its first error and the source's record", () => {
  const { record, sourceRecord, ...rest } = splitRecords(
    Uint8Array.fromHex(stored),
  );
  assertEquals([record.toHex(), sourceRecord.toHex()], ["220161", "220162"]);
  assertEquals(rest, {
    firstError: "INVALID_ARGUMENT: no total",
    sentTo: ["next"],
    checksum: 7,
  });
});
