// Pure: no I/O, no clock, no randomness.
/**
 * Reads the acks of a serialized conveyor.sidecar.ReceiveRecordsResponse. Malformed input is a
 * WireError.
 */
import { ResultView } from "./result_view.ts";
import { cachedText } from "./text_cache.ts";

/** The acks of another sidecar: RecordAck messages. */
export class RelayAckView extends ResultView {
  /** Whether all records succeeded. */
  success = false;
  /** Reason if the whole batch was refused, else empty. */
  refusal = "";
  /** Results of the records: numbers of conveyor.sidecar.AckStatus, unknown ones included. */
  readonly statuses: number[] = [];
  protected override readonly resultsTag: number = 0x1a;

  override reset(bytes: Uint8Array): this {
    this.success = false;
    this.refusal = "";
    return super.reset(bytes);
  }

  protected override ownOutcome(i: number): string {
    return `${this.statuses[i]}`;
  }

  protected override clear(i: number): void {
    this.statuses[i] = 0;
  }

  protected override readField(i: number, tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x10) this.statuses[i] = reader.int32();
    else if (tag === 0x1a) this.readError(i);
    else reader.skipUnknown(tag, 3, start);
  }

  protected override readResponseField(tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x08) this.success = reader.bool();
    else if (tag === 0x12) {
      this.refusal = cachedText(this.bytes, reader.pos, reader.valueEnd);
      reader.pos = reader.valueEnd;
    } else reader.skipUnknown(tag, 3, start);
  }
}
