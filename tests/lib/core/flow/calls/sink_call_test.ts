import { assertEquals, assertThrows } from "@std/assert";
import {
  type LaneBatch,
  RecordStatus,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { SinkCall } from "../../../../../lib/core/flow/calls/sink_call.ts";
import { answeredPending } from "../../../../../lib/core/flow/failure.ts";
import { Views } from "../../../../../lib/core/flow/views.ts";
import type { SinkStage } from "../../../../../lib/core/topology/types.ts";
import { WriteStatus } from "../../../../../proto/messages/sink.ts";
import { straight } from "../../../../fixtures/flow/flow_pipelines.ts";
import {
  batchOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";
import {
  type Fields,
  writeRequestMessage,
  writeResponseMessage,
} from "../../../../fixtures/wire/record_messages.ts";

const settings = straight().stages[1] as SinkStage;
const records = recordsOf(1, 2, 3, 4);
const port = {
  call: () => Promise.reject(new Error("not called")),
};

function planned(exactlyOnce = false): { call: SinkCall; batch: LaneBatch } {
  const { batch, all } = batchOf(records);
  const instance = { id: "s", port, exactlyOnce };
  const call = new SinkCall(
    settings,
    7,
    new Views(),
    { checksumOf: () => 0 },
    batch,
    all,
    instance,
  );
  return { call, batch };
}

Deno.test("SinkCall adds idempotency keys if the sink drops repeated records", () => {
  for (const exactlyOnce of [false, true]) {
    const request = planned(exactlyOnce).call.encode("b");
    const { batch } = writeRequestMessage.decode(request);
    const keys = ((batch as Fields).records as { id: Fields }[])
      .map(({ id }) => (id.idempotencyKey as Uint8Array).toHex());
    assertEquals(new Set(keys).size, exactlyOnce ? 4 : 1);
  }
});

Deno.test("SinkCall distinguishes written, failed and missing records", () => {
  const { call, batch } = planned();
  const results = [
    { recordId: records[0]!.id, success: true },
    { recordId: records[1]!.id, error: "full", retryable: true },
    { recordId: records[2]!.id, error: "no such column" },
  ];
  const answer = writeResponseMessage.encode({ results });
  assertEquals(call.decode(answer), {
    kind: "written",
    spent: answer,
  });
  const { Done, Failed, FailedForGood } = RecordStatus;
  assertEquals(
    [...batch.statuses.subarray(0, 4)],
    [Done, Failed, FailedForGood, Failed],
  );
  assertEquals(batch.failures.get(1)!.message, "full");
});

Deno.test("SinkCall leaves pending records open, and throws if the sink failed", () => {
  const { call, batch } = planned();
  const answer = (status: WriteStatus) =>
    writeResponseMessage.encode({ status });
  assertEquals(call.decode(answer(WriteStatus.Pending)).left, answeredPending);
  assertEquals(
    batch.positionsWith(call.positions, RecordStatus.Open).length,
    4,
  );
  const failed = planned();
  assertThrows(
    () => failed.call.decode(answer(WriteStatus.Failed)),
    Error,
    "the sink failed",
  );
  assertEquals(failed.batch.statuses[0], RecordStatus.Open);
});
