import { assertEquals } from "@std/assert";
import { BlockBatch } from "../../../../../lib/core/records/blocks/block_batch.ts";
import {
  serializedRecords,
  writeParts,
} from "../../../../../lib/core/records/blocks/block_wire.ts";
import { BlockView } from "../../../../../lib/core/flow/block_view.ts";
import {
  blockRequest,
  cutAtBlocks,
} from "../../../../../lib/core/flow/calls/block_call.ts";
import {
  firstPositions,
  LaneBatch,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { RecordBuffer } from "../../../../../lib/core/flow/record_buffer.ts";
import { RecordView } from "../../../../../proto/record_view.ts";
import type { BlockShape } from "../../../../../lib/core/records/blocks/block.ts";
import { orderRows, orderShape } from "../../../../fixtures/data/blocks.ts";
import { Releases } from "../../../../fixtures/flow/record_buffers.ts";

/** A negative size stands for as many records. */
function batchOf(...sizes: readonly number[]): LaneBatch {
  return shapedBatch(orderShape, sizes);
}

function shapedBatch(shape: BlockShape, sizes: readonly number[]): LaneBatch {
  const batch = new LaneBatch();
  for (const size of sizes) {
    const count = Math.abs(size);
    const rows = orderRows(batch.count, batch.count + count, shape);
    const view = size > 0
      ? new BlockView(writeParts([rows]))
      : new RecordView().reset(serializedRecords(rows)).addBatch();
    batch.addBuffer(
      new RecordBuffer(new Releases(), view, new Uint32Array(count), 0),
    );
    batch.addRange("all", 0, count);
  }
  return batch;
}

Deno.test("cutAtBlocks() gives only a long run of rows a call of its own", () => {
  const firstCall = (...sizes: number[]) => {
    const batch = batchOf(...sizes);
    return cutAtBlocks(batch, firstPositions(batch.count)).length;
  };
  assertEquals(firstCall(600, 600, -5), 1_200);
  assertEquals(firstCall(-5, 600, -5, 1_000), 610);
  assertEquals(firstCall(600, -5, 600), 1_205);
});

Deno.test("blockRequest() has the planned rows and records in their order, unless they are scattered", () => {
  const batch = batchOf(5, -2, -2, 9), all = firstPositions(batch.count);
  const request = BlockBatch.ofMessage(
    blockRequest(batch, all.subarray(3, 11))!,
  );
  assertEquals(request.runs.map(({ count }) => count), [2, 4, 2]);
  assertEquals(
    Array.from({ length: 8 }, (_, i) => request.id(i).sequenceNumber),
    [3n, 4n, 5n, 6n, 7n, 8n, 9n, 10n],
  );
  assertEquals(blockRequest(batch, all.subarray(5, 9)), undefined);
  const one = batchOf(9), even = firstPositions(9).filter((i) => i % 2 === 0);
  assertEquals(blockRequest(one, even), undefined);
});

Deno.test("cutAtBlocks() leaves payloads with the records before them, so all choose the types", () => {
  const batch = shapedBatch({ ...orderShape, columns: [] }, [-5, 1_000]);
  assertEquals(cutAtBlocks(batch, firstPositions(1_005)).length, 1_005);
});
