import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError, testRecord } from "@conveyor/grpc/connector";

Deno.test("testRecord() has the fields and views of a record from the wire", () => {
  const record = testRecord({
    key: "a",
    id: { partition: 2 },
    json: { at: new Date(0), id: 2n ** 60n },
  });
  assertEquals(record.json, { at: "1970-01-01T00:00:00.000Z", id: 2n ** 60n });
  assertEquals([record.id!.sourceId, record.id!.partition], ["test", 2]);
  assertEquals([[...record.key], { ...record.metadata }], [[97], {}]);
  assertEquals(testRecord().text, "");
});

Deno.test("testRecord() refuses what a client refuses", () => {
  assertThrows(() => testRecord({ json: { n: NaN } }), ConveyorError, "json.n");
});

Deno.test("testRecord() keeps its payload if the buffer of another one is transferred", () => {
  const text = "a".repeat(200);
  const [before, moved, after] = [1, 2, 3].map(() => testRecord({ text }));
  (moved!.payload.buffer as ArrayBuffer).transfer();
  assertEquals([before!.text, after!.text], [text, text]);
});
