import { assertEquals } from "@std/assert";
import {
  type LaneBatch,
  RecordStatus,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { RelayCall } from "../../../../../lib/core/flow/calls/relay_call.ts";
import { Views } from "../../../../../lib/core/flow/views.ts";
import { handoverIn } from "../../../../../lib/router/handlers/source/data_plane_messages.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import {
  AckStatus,
  type ReceiveRecordsResponse,
} from "../../../../../proto/messages/sidecar.ts";
import { schema } from "../../../../../proto/schema.ts";
import {
  batchOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";

const response = codecOf<ReceiveRecordsResponse>(
  schema.lookupType("conveyor.sidecar.ReceiveRecordsResponse"),
);
const stage = { pipelineId: "orders", stageId: "archive" };
const instance = {
  id: "there",
  port: {
    call: () => Promise.reject(new Error("not called")),
    sender: "here",
  },
};

function planned(): { call: RelayCall; batch: LaneBatch } {
  const { batch, all } = batchOf(recordsOf(1, 2, 3));
  const call = new RelayCall(
    stage,
    new Views(),
    { checksumOf: () => 0 },
    batch,
    all,
    instance,
  );
  return { call, batch };
}

Deno.test("RelayCall sends all records, and accepts one success for all of them", () => {
  const { call, batch } = planned();
  const { pipelineId, stageId } = handoverIn(call.encode("b"));
  assertEquals({ pipelineId, stageId }, stage);
  const { left } = call.decode(response.encode({ success: true }));
  assertEquals(left, undefined);
  assertEquals(
    batch.positionsWith(call.positions, RecordStatus.Done).length,
    3,
  );
});

Deno.test("RelayCall reports why the router did not accept every record", () => {
  const { call, batch } = planned();
  const { left } = call.decode(response.encode({
    recordAcks: [AckStatus.Success, AckStatus.Retry].map((status, i) => ({
      recordId: { sourceId: "orders", sequenceNumber: BigInt(i + 1) },
      status,
      error: status === AckStatus.Retry ? "no room" : "",
    })),
  }));
  assertEquals(left, { code: "UNAVAILABLE", message: "no room" });
  const { Done, Open } = RecordStatus;
  assertEquals([...batch.statuses.subarray(0, 3)], [Done, Open, Open]);
});
