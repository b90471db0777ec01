import { assertEquals } from "@std/assert";
import {
  firstPositions,
  LaneBatch,
  RecordStatus,
} from "../../../../../lib/core/flow/calls/lane_batch.ts";
import { sortAnswer } from "../../../../../lib/core/flow/stages/sorted_answer.ts";
import {
  bufferOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";

function batchOf(...statuses: readonly RecordStatus[]): LaneBatch {
  const batch = new LaneBatch();
  batch.addBuffer(bufferOf(recordsOf(...statuses.map((_, i) => i + 1))));
  batch.addRange("all", 0, statuses.length);
  batch.statuses.set(statuses);
  return batch;
}

Deno.test("sortAnswer() sorts the records of an answer by their status", () => {
  const { Done, Failed, NotTried, FailedForGood } = RecordStatus;
  const batch = batchOf(Failed, Done, Failed, NotTried, FailedForGood);
  const all = firstPositions(5);
  assertEquals(sortAnswer(batch, all, all), {
    hasPassed: true,
    failedForGood: [4],
    failed: [0, 2],
    isUnclear: false,
  });
});

Deno.test("sortAnswer() ignores cached answers", () => {
  const batch = batchOf(RecordStatus.Failed, RecordStatus.Done);
  const { hasPassed } = sortAnswer(
    batch,
    firstPositions(2),
    firstPositions(1),
  );
  assertEquals(hasPassed, false);
});
