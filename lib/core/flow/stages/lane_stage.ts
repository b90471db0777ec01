/** The parts of a stage that its lanes use. */
import type { RecordBuffer } from "../record_buffer.ts";
import type { DeadLetterQueue } from "./dead_letter_queue.ts";
import type { QueueRoom } from "./queue_room.ts";
import type { StageOutputs } from "./stage_outputs.ts";
import type { StageScope } from "./stage_scope.ts";

export interface LaneStage extends StageScope {
  readonly deadLetters: DeadLetterQueue;
  readonly outputs: StageOutputs;
  readonly room: QueueRoom;
  /** True for a transform or a lookup. */
  readonly makesOutputs: boolean;
  /** Records that no service has processed yet. */
  readonly unfinished: number;
  /** True while the stage begins no batch, as before a stop. */
  readonly isHeld: boolean;
  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, indexes: Uint32Array): void;
  /** Ends the records of closed fences. */
  withdraw(): void;
}
