import { assertEquals } from "@std/assert";
import { Chunk } from "../../../../../lib/connectors/mysql/backfill/chunk.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { column } from "./shapes.ts";

function chunkOf(...rows: string[][]): Chunk {
  const chunk = new Chunk({
    columns: [column("datetime(2)", "at"), column("int")],
    key: ["k"],
  });
  for (const row of rows) {
    const packet = new ByteWriter();
    for (const text of row) packet.byte(text.length).text(text);
    chunk.add(packet.view, 0);
  }
  return chunk;
}

Deno.test("a chunk has JSON, counts zero dates, and loses the rows that have changed", () => {
  const chunk = chunkOf(
    ["2026-01-02 03:04:00.00", "1"],
    ["2026-00-02 03:04:00.00", "2"],
  );
  const out = new ByteWriter();
  chunk.drop(new TextEncoder().encode('{"k":2}'));
  assertEquals(
    [chunk.moveTo(1), chunk.moveTo(0), chunk.changed],
    ["dropped", "present", [1, 0]],
  );
  chunk.writeAfter(out);
  assertEquals(
    new TextDecoder().decode(out.written),
    '{"at":"2026-01-02T03:04:00","k":1}}',
  );
});

Deno.test("arrange() answers each key in its order", () => {
  const chunk = chunkOf(["2026-01-02 03:04:00.00", "1"]);
  chunk.arrange(['{"k":5}', '{"k":1}']);
  assertEquals(
    [chunk.moveTo(0), chunk.keyAt(0), chunk.moveTo(1)],
    ["absent", '{"k":5}', "present"],
  );
});
