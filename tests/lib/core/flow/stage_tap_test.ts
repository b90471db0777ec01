import { assertEquals } from "@std/assert";
import { StageTap } from "../../../../lib/core/flow/stage_tap.ts";
import { tailRecordBytesMax } from "../../../../lib/core/limits.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type { RecordBatch } from "../../../../proto/messages/common.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { schema } from "../../../../proto/schema.ts";

function viewOf(count: number, bytes: number): RecordView {
  const records = Array.from({ length: count }, (_, at) => ({
    id: { sourceId: "a", sequenceNumber: BigInt(at) },
    payload: new Uint8Array(bytes).fill(7),
  }));
  const type = schema.lookupType("conveyor.common.RecordBatch");
  return new RecordView().reset(codecOf<RecordBatch>(type).encode({ records }))
    .addBatch();
}

Deno.test("StageTap keeps to its rate, and counts the other records", () => {
  const tap = new StageTap("p", "s", 4);
  const take = (seconds: number) => {
    const { records, skipped } = tap.take(seconds);
    return [
      records.map(({ record }) => record!.id!.sequenceNumber).join(),
      skipped,
    ];
  };
  const view = viewOf(10, 1);
  tap.offer(view, Uint32Array.of(5, 7));
  tap.offer(view, "all");
  assertEquals(take(0.5), ["5,7,0,1", 8n]);
  tap.offer(view, "all");
  assertEquals(take(60), ["0,1", 8n]);
  tap.offer(view, "all");
  assertEquals(take(0), ["0,1,2,3", 6n]);
});

Deno.test("StageTap copies only the start of large records, within its bytes", () => {
  const tap = new StageTap("p", "s", 100);
  const view = viewOf(20, 100_000);
  tap.offer(view, "all");
  view.bytes.fill(0);
  const { records: [first], skipped } = tap.take(1);
  const payload = first!.record!.payload!;
  assertEquals(
    [skipped, payload.length, payload[0], first!.wholeBytes],
    [4n, tailRecordBytesMax, 7, 100_009],
  );
});
