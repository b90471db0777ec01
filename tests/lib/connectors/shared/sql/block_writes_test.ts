import { assertEquals } from "@std/assert";
import type { SessionCall } from "../../../../../lib/connectors/shared/connection/session_writer.ts";
import { BlockBatch } from "../../../../../lib/core/records/blocks/block_batch.ts";
import {
  blockStepBytesMin,
  BlockWrites,
  declaringRowsMax,
  type LineWriter,
} from "../../../../../lib/connectors/shared/sql/block_writes.ts";
import type { FieldWarnings } from "../../../../../lib/connectors/shared/sql/field_warnings.ts";
import type { StoredColumn } from "../../../../../lib/connectors/shared/sql/table.ts";
import type { TableKeeper } from "../../../../../lib/connectors/shared/sql/table_keeper.ts";
import {
  blockOf,
  orderRows,
  orderShape,
} from "../../../../fixtures/data/blocks.ts";

const shape = {
  ...orderShape,
  columns: orderShape.columns.map((it) => ({
    ...it,
    type: { kind: "string" },
  })),
};

/** Writes a block of `rows` and a large one to a missing table. Returns the rows of the first step. */
async function creatingRows(
  rows: number,
  knowsTypes: boolean,
): Promise<number> {
  const large = blockOf([`${rows}\t${"a".repeat(blockStepBytesMin)}`], shape);
  const steps: number[] = [], written: number[] = [];
  const writes = new BlockWrites(
    {} as TableKeeper<StoredColumn>,
    {} as FieldWarnings,
    { knowsTypes } as LineWriter<StoredColumn>,
    ({ count }) => Promise.resolve(void steps.push(count)),
  );
  const call: Partial<SessionCall> = {
    written: (indexes) => void written.push(...indexes),
  };
  const batch = BlockBatch.of(orderRows(0, rows, shape).block, large);
  await writes.write(batch, call as SessionCall, Infinity);
  assertEquals(written, [...Array(rows + 1).keys()]);
  return steps[0]!;
}

Deno.test("BlockWrites creates a table with few records only if its types are declared", async () => {
  assertEquals(await creatingRows(500, true), declaringRowsMax);
  assertEquals(await creatingRows(3, true), 3);
  assertEquals(await creatingRows(500, false), 500);
});
