import { assert, assertEquals } from "@std/assert";
import { BatchBuilder } from "../../../../../lib/core/records/batch_builder.ts";
import {
  extraBytesOf,
  recordsOf,
} from "../../../../../lib/core/records/blocks/block_records.ts";
import { blockOf, orderShape } from "../../../../fixtures/data/blocks.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const first = { sourceId: "p/s", partition: 0, sequenceNumber: 5n };

Deno.test("recordsOf() gives each row all parts of its record, in about the expected bytes", () => {
  const shape = {
    ...orderShape,
    numbered: "line",
    eventTime: { seconds: 7, nanos: 8 },
    key: [1, 0],
    around: ['{"after":', "}"] as const,
  };
  const block = blockOf(["1\ta\\nb", "2\t\\N"], shape, 9);
  const wanted = new BatchBuilder();
  for (const [id, note] of [[1, "a\nb"], [2, null]] as const) {
    wanted.add({
      id: { idempotencyKey: bytes(`p/s/${id + 8}`) },
      key: bytes(JSON.stringify({ note, id })),
      payload: bytes(JSON.stringify({ after: { id, note } })),
      recordType: "order",
      metadata: { table: "orders", line: `${id + 108}` },
      eventTime: { seconds: 7n, nanos: 8 },
    });
  }
  const made = recordsOf(block).serialize(first);
  assertEquals(made, wanted.serialize(first));
  const ratio = (block.lines.length + 2 * extraBytesOf(shape)) / made.length;
  assert(ratio >= 1 && ratio < 1.5, `${ratio}`);
});
