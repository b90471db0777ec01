import { assertEquals } from "@std/assert";
import {
  type LaneBatch,
  RecordStatus,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import type { MadeRecords } from "../../../../../lib/core/flow/calls/stage_call.ts";
import { TransformCall } from "../../../../../lib/core/flow/calls/transform_call.ts";
import { Views } from "../../../../../lib/core/flow/views.ts";
import type { TransformStage } from "../../../../../lib/core/topology/types.ts";
import { TransformStatus } from "../../../../../proto/messages/transform.ts";
import { through } from "../../../../fixtures/flow/flow_pipelines.ts";
import {
  batchOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";
import {
  type Fields,
  processRequestMessage,
  processResponseMessage,
} from "../../../../fixtures/wire/record_messages.ts";

const settings = through("transform").stages[1] as TransformStage;
const records = recordsOf(1, 2, 3, 4);

/** A call for all records, and its batch. */
function planned(): { call: TransformCall; batch: LaneBatch } {
  const { batch, all } = batchOf(records);
  const call = new TransformCall(settings, 7, new Views(), batch, all, {
    id: "t",
  });
  return { call, batch };
}

function read(call: TransformCall, results: readonly Fields[]): MadeRecords {
  return call.decode(processResponseMessage.encode({ results }));
}

function resultOf(i: number, status: TransformStatus, outputs: number): Fields {
  return {
    originalId: records[i]!.id,
    status,
    outputRecords: Array(outputs).fill(records[i]),
  };
}

Deno.test("TransformCall sends every record", () => {
  const { inputBatch, transformId } = processRequestMessage.decode(
    planned().call.encode("b-1"),
  );
  assertEquals(transformId, "enrich");
  const { batchId, records: sent } = inputBatch as Fields;
  assertEquals([batchId, (sent as Fields[]).length], ["b-1", 4]);
});

Deno.test("TransformCall replaces each record by its output", () => {
  const { call, batch } = planned();
  const all = records.map((_, i) => resultOf(i, TransformStatus.Success, 1));
  const { outputs, split, filtered } = read(call, all);
  assertEquals([outputs!.view.count, split, filtered.length], [4, [], 0]);
  assertEquals([...outputs!.slots], [1, 2, 3, 4]);
  assertEquals(typeof outputs!.lineage, "number");
  assertEquals(batch.refused, 0);
});

Deno.test("TransformCall distinguishes split, filtered, failed and missing records", () => {
  const { call, batch } = planned();
  const { outputs, split, filtered } = read(call, [
    resultOf(2, TransformStatus.Filtered, 0),
    resultOf(0, TransformStatus.Split, 3),
    { ...resultOf(1, TransformStatus.Error, 0), errorMessage: "no field a" },
    {
      ...resultOf(1, TransformStatus.Success, 1),
      originalId: { sourceId: "x" },
    },
  ]);
  assertEquals([...outputs!.slots], [1, 1, 1, 0]);
  assertEquals(split, [{ slot: 1, more: 2 }]);
  assertEquals([...filtered], [2]);
  const { Done, Failed } = RecordStatus;
  assertEquals(
    [...batch.statuses.subarray(0, 4)],
    [Done, Failed, Done, Failed],
  );
  assertEquals(batch.failures.get(1)!.message, "no field a");
  assertEquals(batch.failures.get(3)!.code, "DATA_LOSS");
});
