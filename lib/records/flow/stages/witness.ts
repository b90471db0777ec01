/**
 * Sends a record again that has passed already, only to see whether the service works. Calls that are free of order
 * can have finished all good records of a file. No other record is then left to show that the rest is bad.
 */
import { SourceAccount } from "../acks/budget.ts";
import {
  firstPositions,
  LaneBatch,
  RecordStatus,
} from "../calls/lane_batch.ts";
import { unreadableAnswer } from "../failure.ts";
import type { ServiceInstance } from "../ports.ts";
import type { Callee } from "./batch_run.ts";
import type { LaneStage } from "./lane_stage.ts";
import type { Held } from "./target_keys.ts";

export function callWitness(
  { run: { context }, outputs }: LaneStage,
  { service, planTest }: Callee,
  instance: ServiceInstance,
  [buffer, index]: Held,
  ended: (hasPassed: boolean) => void,
): void {
  const batch = new LaneBatch(), nowMs = context.ports.clock.monotonicMs();
  // The record can be settled already, and its outputs are dropped at once.
  const account = new SourceAccount("");
  batch.isTest = true;
  batch.addBuffer(buffer);
  batch.addRange("all", index, index + 1);
  const call = planTest(batch, firstPositions(1), instance);
  const passes = (answer: Uint8Array): boolean => {
    try {
      const result = call.decode(answer, nowMs);
      if (result.spent) context.ports.release(result.spent);
      if (result.kind === "made" && result.outputs) {
        batch.addOutputs(outputs.bufferOf(result.outputs, account, 1));
      }
    } catch (error) {
      unreadableAnswer(error);
    }
    return batch.statuses[0] === RecordStatus.Done;
  };
  const end = (hasPassed: boolean): void => {
    batch.clear();
    ended(hasPassed);
  };
  service.call(instance, call.encode(service.nextBatchId(), nowMs)!, {
    records: 1,
    fences: [],
    held: () => [],
    mayLeave: false,
    answered: (answer, sent) => {
      const hasPassed = passes(answer);
      if (hasPassed) service.succeeded(sent, 1);
      end(hasPassed);
    },
    failed: () => end(false),
  });
}
