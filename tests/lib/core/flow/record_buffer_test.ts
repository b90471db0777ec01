import { assertEquals, assertThrows } from "@std/assert";
import { RecordBuffer } from "../../../../lib/core/flow/record_buffer.ts";
import {
  bufferOf,
  recordsOf,
  Releases,
  viewOf,
} from "../../../fixtures/flow/record_buffers.ts";

const encoder = new TextEncoder();

Deno.test("RecordBuffer frees its bytes after the last release", () => {
  const releases = new Releases();
  const buffer = bufferOf(recordsOf(1, 2), 1, releases);
  buffer.retain();
  buffer.release();
  assertEquals(releases.buffers, []);
  buffer.release();
  assertEquals(releases.buffers, [buffer]);
  assertThrows(() => buffer.release(), Error, "released twice");
});

Deno.test("RecordBuffer returns the number of records and the lineage of each", () => {
  const buffer = bufferOf(recordsOf(1, 2, 3));
  assertEquals(buffer.countOf("all"), 3);
  assertEquals(buffer.countOf(Uint32Array.of(0, 2)), 2);
  assertEquals(buffer.lineageOf(2), 0);
  const own = new RecordBuffer(
    new Releases(),
    viewOf(recordsOf(1, 2)),
    Uint32Array.of(1, 2),
    Float64Array.of(7, 8),
  );
  assertEquals([own.lineageOf(0), own.lineageOf(1)], [7, 8]);
});

Deno.test("RecordBuffer.orderHash() depends on the key, or on source and partition without a key", () => {
  const buffer = bufferOf([
    { id: { sourceId: "a", partition: 1 }, key: encoder.encode("k") },
    { id: { sourceId: "b", partition: 2 }, key: encoder.encode("k") },
    { id: { sourceId: "a", partition: 1, sequenceNumber: 1 } },
    { id: { sourceId: "a", partition: 1, sequenceNumber: 2 } },
    { id: { sourceId: "a", partition: 2 } },
    { id: { sourceId: "b", partition: 1 } },
  ]);
  const [one, two, ...rest] = Array.from(
    { length: 6 },
    (_, i) => buffer.orderHash(i),
  );
  assertEquals(one, two);
  assertEquals(rest[0], rest[1]);
  assertEquals(new Set([one, ...rest]).size, 4);
});
