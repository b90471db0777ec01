/** The parts of a stage that its lanes use. */
import type { RecordBuffer } from "../record_buffer.ts";
import type { DeadLetterQueue } from "./dead_letter_queue.ts";
import type { RetryingStage } from "./lane_retries.ts";
import type { DealtLane, Supply } from "./lanes.ts";
import type { SinkFlusher } from "./sink_flusher.ts";

export interface LaneStage extends RetryingStage {
  readonly deadLetters: DeadLetterQueue;
  /** Defined for a sink stage. */
  readonly flusher: SinkFlusher | undefined;
  /** Where a lane takes its next batch. Undefined if it has nothing to take. */
  supplyOf(lane: DealtLane): Supply | undefined;
  /** Another lane of the same queue that may take a batch now. */
  nextBeside(lane: DealtLane): DealtLane | undefined;
  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, indexes: Uint32Array): void;
  /** Returns how many of `count` queued records the lane can take now. 0 if it must wait. */
  takeable(count: number): number;
  /**
   * As `takeable`, but for a batch that needs more records to find out which ones fail. It has `rest` records behind
   * the failed ones.
   */
  takeableInDoubt(count: number, rest: number): number;
  /** False while the next stages have no room for the rest of a batch. */
  mayContinue(): boolean;
  /** Notes that records were taken from a queue. */
  taken(count: number): void;
  /** Ends the records of closed fences. */
  withdraw(): void;
  /** Notes that a batch is finished. */
  finished(count: number): void;
}
