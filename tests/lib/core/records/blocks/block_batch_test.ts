import { assertEquals } from "@std/assert";
import { BatchView } from "../../../../../lib/core/records/batch_view.ts";
import { BlockBuilder } from "../../../../../lib/core/records/blocks/block.ts";
import { BlockBatch } from "../../../../../lib/core/records/blocks/block_batch.ts";
import {
  serializedRecords,
  writeParts,
} from "../../../../../lib/core/records/blocks/block_wire.ts";
import {
  blockOf,
  orderRows,
  orderShape,
} from "../../../../fixtures/data/blocks.ts";

function all(batch: BatchView) {
  return Array.from({ length: batch.count }, (_, i) => batch.record(i));
}

Deno.test("each slice of a BlockBatch has the records of the same slice of a BatchView", () => {
  const plain = new BatchView(serializedRecords(orderRows(0, 7)));
  const batch = BlockBatch.ofMessage(writeParts([
    orderRows(0, 2),
    serializedRecords(orderRows(2, 5)),
    orderRows(5, 7),
  ]));
  assertEquals(batch.runs.map(({ blocks }) => blocks?.length), [
    1,
    undefined,
    1,
  ]);
  for (let from = 0; from <= 7; from++) {
    for (let to = from; to <= 9; to++) {
      const slice = batch.slice(from, to);
      assertEquals(all(slice), all(plain.slice(from, to)));
      assertEquals(!!slice.blocks, slice.count > 0 && (to <= 2 || from >= 5));
    }
  }
});

Deno.test("a BlockBatch knows the metadata of a row, and whether two rows share it", () => {
  const numbered = { ...orderShape, numbered: "line" };
  const batch = BlockBatch.of(
    blockOf(["1\ta", "2\tb"]),
    blockOf(["3\tc", "4\td"], numbered),
  );
  assertEquals(batch.metadata(3), { table: "orders", line: "101" });
  assertEquals(
    [batch.hasSameEnd(0, 1), batch.hasSameEnd(1, 2), batch.hasSameEnd(2, 3)],
    [true, false, false],
  );
});

Deno.test("a batch that is read in place has the same records, and no lines of COPY", () => {
  const rows = new BlockBuilder(), texts = ['{"a": "\\n"}', "7", "{}"];
  for (const [n, text] of texts.entries()) {
    rows.lines.text(text);
    rows.end(n);
  }
  const part = {
    ...orderRows(0, 3),
    block: rows.take({ columns: [], keyStart: "k" }),
  };
  const message = writeParts([part, serializedRecords(orderRows(3, 5)), part]);
  const batch = BlockBatch.ofMessage(message),
    plain = new BatchView(batch.bytes);
  assertEquals(new TextDecoder().decode(plain.payload(0)), texts[0]);
  for (let from = 0; from < 8; from++) {
    const slice = batch.inPlace.slice(from, from + 3);
    assertEquals(all(slice), all(plain.slice(from, from + 3)));
    assertEquals(
      [slice.blocks, slice.bytes.buffer === message.buffer],
      [undefined, true],
    );
  }
});
