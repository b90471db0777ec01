/**
 * Counts the outputs of a stage for their source, and cuts calls to the room that this source has for them. Open calls
 * count too, by the outputs that earlier calls have brought. For example, each record brings 16 KB:
 *
 *   The source has room for 1 MB. The stage sends 62 of its 500 queued records.
 *   Its sink is down, so their outputs use up the room.
 *   The stage waits until the sink has finished them, or the source has room again.
 */
import type { SourceAccount } from "../acks/budget.ts";
import type { MadeRecords } from "../calls/stage_call.ts";
import type { FlowContext } from "../flow_context.ts";
import { RecordBuffer } from "../record_buffer.ts";

/** The outputs that a record is expected to bring until its stage has had an answer. This is room for an embedding. */
const firstOutputBytes = 16 * 1024;
/** If a source has no room for outputs, a call may still bring this share of the floor of a source. */
const leastCallShare = 1 / 8;

export class StageOutputs {
  readonly #context: FlowContext;
  /** Undefined until a call has brought outputs. */
  #bytesPerRecord: number | undefined;

  constructor(context: FlowContext) {
    this.#context = context;
  }

  /** How many records of this source the next call may have, beside so many open batches. Never less than one. */
  recordsMax(account: SourceAccount, openBatches: number): number {
    const { budget, options } = this.#context;
    const room = budget.outputRoom(account) - account.expectedBytes;
    if (this.#bytesPerRecord === undefined && room >= options.queueBytesMax) {
      return Infinity;
    }
    const least = budget.floorBytes * leastCallShare / Math.max(1, openBatches);
    const each = this.#bytesPerRecord ?? firstOutputBytes;
    return Math.max(1, Math.floor(Math.max(room, least) / each));
  }

  /** The bytes that a call of so many records will bring. */
  expectedOf(records: number): number {
    const { queueBytesMax } = this.#context.options;
    return this.#bytesPerRecord === undefined
      ? Math.min(records * firstOutputBytes, queueBytesMax)
      : Math.ceil(records * this.#bytesPerRecord);
  }

  /** Counts what a call has made of so many records, until no stage reads it. */
  bufferOf(
    { view, slots, lineage, recycle }: NonNullable<MadeRecords["outputs"]>,
    account: SourceAccount,
    records: number,
  ): RecordBuffer {
    const { budget, ports } = this.#context;
    const { bytes } = view;
    // One call with few outputs does not show that the next has few too.
    this.#bytesPerRecord = Math.max(
      bytes.length / Math.max(1, records),
      (this.#bytesPerRecord ?? 0) / 2,
    );
    budget.addOutputs(account, bytes.length);
    const bufferReleased = (): void => {
      budget.removeOutputs(account, bytes.length);
      ports.release(bytes);
      recycle();
    };
    return new RecordBuffer({ bufferReleased }, view, slots, lineage);
  }
}
