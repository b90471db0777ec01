/**
 * Counts the outputs of a stage for their source, and cuts calls to the room that this source has for them. Open calls
 * count too, by the outputs that earlier calls have brought. For example, each record brings 16 KB:
 *
 *   The source has room for 1 MB. The stage takes 62 of its 500 queued records.
 *   Its sink is down, so their outputs use up the room. A next call takes 4 records, which fill the sink's queue.
 *   The stage waits until that queue is empty, or the source has room again.
 */
import { firstOutputBytes, leastCallShare } from "../../limits.ts";
import { SourceAccount } from "../acks/budget.ts";
import type { MadeRecords } from "../calls/stage_call.ts";
import type { FlowContext } from "../flow_context.ts";
import { RecordBuffer } from "../record_buffer.ts";

export class StageOutputs {
  readonly #context: FlowContext;
  /** The source of the latest batch. A stage can have records of several, which then wait for the same sinks. */
  #account: SourceAccount = new SourceAccount("");
  /** Undefined until a call has brought outputs. */
  #bytesPerRecord: number | undefined;
  /** The records of the batches that are not forwarded yet. */
  #records = 0;
  #expectedBytes = 0;

  constructor(context: FlowContext) {
    this.#context = context;
  }

  /** How many records of this source the next batch may have, beside so many open batches. Never less than one. */
  recordsMax(account: SourceAccount, openBatches: number): number {
    const { budget, options } = this.#context;
    const room = budget.outputRoom(account) - account.expectedBytes;
    if (this.#bytesPerRecord === undefined && room >= options.queueBytesMax) {
      return Infinity;
    }
    const least = budget.floorBytes * leastCallShare / (openBatches + 1);
    const each = this.#bytesPerRecord ?? firstOutputBytes;
    return Math.max(1, Math.floor(Math.max(room, least) / each));
  }

  taken(account: SourceAccount, records: number): void {
    this.#expect(account, this.#records + records);
  }

  finished(records: number): void {
    this.#expect(this.#account, Math.max(0, this.#records - records));
  }

  /** Expects no further outputs. Idempotent. */
  close(): void {
    this.#expect(this.#account, 0);
  }

  /** Counts what a call has made of so many records, until no stage reads it. */
  bufferOf(
    { view, slots, lineage, recycle }: NonNullable<MadeRecords["outputs"]>,
    records: number,
  ): RecordBuffer {
    const { budget, ports } = this.#context;
    const { bytes } = view;
    const account = this.#account;
    // One call with few outputs does not show that the next has few too.
    this.#bytesPerRecord = Math.max(
      bytes.length / Math.max(1, records),
      (this.#bytesPerRecord ?? 0) / 2,
    );
    this.#expect(account, this.#records);
    budget.addOutputs(account, bytes.length);
    const bufferReleased = (): void => {
      budget.removeOutputs(account, bytes.length);
      ports.release(bytes);
      recycle();
    };
    return new RecordBuffer({ bufferReleased }, view, slots, lineage);
  }

  #expect(account: SourceAccount, records: number): void {
    const { budget, options } = this.#context;
    budget.addExpected(this.#account, -this.#expectedBytes);
    this.#account = account;
    this.#records = records;
    this.#expectedBytes = this.#bytesPerRecord === undefined
      ? Math.min(records * firstOutputBytes, options.queueBytesMax)
      : Math.ceil(records * this.#bytesPerRecord);
    budget.addExpected(account, this.#expectedBytes);
  }
}
