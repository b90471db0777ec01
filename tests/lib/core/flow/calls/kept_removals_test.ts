import { assertEquals } from "@std/assert";
import { KeptRemovals } from "../../../../../lib/core/flow/calls/kept_removals.ts";
import { LaneBatch } from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { RecordBuffer } from "../../../../../lib/core/flow/record_buffer.ts";
import { RecordView } from "../../../../../proto/record_view.ts";
import { batchCodec } from "../../../../../proto/shared_codecs.ts";

function viewWith(...records: object[]): RecordView {
  const bytes = batchCodec.encode({ records });
  return new RecordView().reset(bytes).addBatch(0, bytes.length);
}

Deno.test("outputs of a database's delete stay deletes, unless they have another type", () => {
  const recordType = "s.t.delete", batch = new LaneBatch();
  const inputs = viewWith(
    { recordType, metadata: { "mysql.gtid": "7" } },
    { recordType },
    {},
  );
  batch.addBuffer(new RecordBuffer({}, inputs, new Uint32Array(3), 0));
  batch.addRange("all", 0, 3);
  assertEquals(KeptRemovals.of(batch, Uint32Array.of(2)), undefined);
  const outputs = viewWith({}, { recordType }, { recordType: "marked" }, {});
  const removals = KeptRemovals.of(batch, Uint32Array.of(0, 1));
  removals.note(0, { outputs }, 0, 3);
  removals.note(1, { outputs }, 3, 4);
  removals.mark({ outputs });
  assertEquals(
    [0, 1, 2, 3].map((
      i,
    ) => [outputs.recordTypes[i], outputs.metadataValue(i, "mysql.gtid")]),
    [
      [recordType, "7"],
      [recordType, "7"],
      ["marked", undefined],
      ["", undefined],
    ],
  );
});
