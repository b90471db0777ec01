/** The parts of a stage that its lanes use. */
import type { SourceAccount } from "../acks/budget.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { DeadLetterQueue } from "./dead_letter_queue.ts";
import type { StageOutputs } from "./stage_outputs.ts";
import type { StageScope } from "./stage_scope.ts";

export interface LaneStage extends StageScope {
  readonly deadLetters: DeadLetterQueue;
  readonly outputs: StageOutputs;
  /** True for a transform or a lookup. */
  readonly makesOutputs: boolean;
  /** Records that no service has processed yet. */
  readonly unfinished: number;
  /** Records that the open batches of a shared lane may have together. */
  readonly windowRecords: number;
  /** True while the stage begins no batch, as before a stop. */
  readonly isHeld: boolean;
  /** Returns how many of `count` queued records of this source the lane can take now. 0 if it must wait. */
  takeable(count: number, account: SourceAccount): number;
  /** False while the next stages have no room for the rest of a batch of this source. */
  mayContinue(account: SourceAccount): boolean;
  /** The most records of this source for whose outputs a call has room. */
  callRecordsMax(account: SourceAccount): number;
  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, indexes: Uint32Array): void;
  /** Notes that records were taken from a queue. */
  taken(count: number): void;
  /** Ends the records of closed fences. */
  withdraw(): void;
  /** Notes that a batch is finished. */
  finished(count: number): void;
}
