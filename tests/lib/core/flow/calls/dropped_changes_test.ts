import { assertEquals } from "@std/assert";
import {
  DroppedChanges,
} from "../../../../../lib/core/flow/calls/dropped_changes.ts";
import { RecordView } from "../../../../../proto/record_view.ts";
import { batchCodec } from "../../../../../proto/shared_codecs.ts";

Deno.test("a dropped change becomes an insert, and then a delete", () => {
  const bytes = batchCodec.encode({
    records: ["insert", "update", "delete"].map((op) => ({
      recordType: `s.t.${op}`,
      payload: new TextEncoder().encode(
        JSON.stringify({ op, before: { id: 1 } }),
      ),
      metadata: { "conveyor.table": '{"key":["id"],"columns":[["id"]]}' },
    })),
  });
  const view = new RecordView().reset(bytes).addBatch(0, bytes.length);
  const dropped = new DroppedChanges(), all = [0, 1, 2];
  assertEquals(all.map((at) => dropped.drop(at, view, at)), [
    "end",
    "call",
    "call",
  ]);
  assertEquals(all.map((at) => dropped.isQuestion(at)), [false, false, true]);
  assertEquals([...dropped.alike(Uint32Array.of(1, 2, 0))], [1, 2]);
  dropped.drop(2, view, 2);
  assertEquals([1, 2].map((at) => dropped.recordAt(at).recordType), [
    "s.t.insert",
    "s.t.delete",
  ]);
  assertEquals(dropped.isQuestion(2), false);
});
