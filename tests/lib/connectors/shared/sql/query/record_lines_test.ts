import { assertEquals } from "@std/assert";
import { BatchBuilder } from "../../../../../../lib/core/records/batch_builder.ts";
import { BlockBuilder } from "../../../../../../lib/core/records/blocks/block.ts";
import { recordsOf } from "../../../../../../lib/core/records/blocks/block_records.ts";
import { RecordLines } from "../../../../../../lib/connectors/shared/sql/query/record_lines.ts";
import { typedColumns } from "../../../../../../lib/connectors/shared/column_types/block_types.ts";

function newLines(): RecordLines {
  const fields = [['é"', { kind: "long" }], ["b", { kind: "null" }]] as const;
  return new RecordLines(fields, { keyStart: "" }, new BlockBuilder());
}

/** Each row has its JSON value in both columns. */
function batchOf(...values: readonly string[]): BatchBuilder {
  const batch = new BatchBuilder();
  for (const value of values) {
    batch.payload.text(`{"é\\"":${value},"b":${value}}`);
    batch.end();
  }
  return batch;
}

Deno.test("RecordLines makes a block that brings back each payload, with a type only where that holds", () => {
  const lines = newLines();
  const texts = ["", "\\N", 'a"b', "\t\n\r\b\f", "東京 🙂,}", "longer text\\"];
  const cases = [
    [["null", "-9223372036854775808", "0"], "long,mixed"],
    [["true", "null", "false"], "mixed,mixed"],
    [texts.map((it) => JSON.stringify(it)), "mixed,mixed"],
    [["null"], "long,null"],
  ] as const;
  for (const [values, kinds] of cases) {
    const batch = batchOf(...values), block = lines.blockOf(batch, 7)!;
    assertEquals(recordsOf(block).payload.written, batch.payload.written);
    assertEquals([...block.numbers], values.map((_, n) => 7 + n));
    assertEquals(
      `${typedColumns(block.shape).map((it) => it.type.kind)}`,
      kinds,
    );
  }
});

Deno.test("RecordLines leaves a batch with a doubtful value, and keeps nothing of it", () => {
  const lines = newLines(), broken = batchOf('"x"');
  broken.payload.bytes[broken.payload.length - 3] = 0xff;
  const doubtful = [
    broken,
    batchOf("1", '"1"'),
    batchOf("true", "2"),
    batchOf('"a"', '"\\u0000"'),
    batchOf('"\\u005cx00"'),
    batchOf("[1]"),
  ];
  for (const batch of doubtful) {
    assertEquals(lines.blockOf(batch, 0), undefined);
    const next = lines.blockOf(batchOf("5"), 0)!;
    assertEquals(new TextDecoder().decode(next.lines), "5\t5\n");
  }
});
