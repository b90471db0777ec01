// Pure: no I/O, no clock, no randomness.
/** Reads the acks of a serialized conveyor.source.AckRequest. Malformed input is a WireError. */
import { ResultView } from "./result_view.ts";
import { cachedText } from "./text_cache.ts";

/** RecordAck messages. Those of consumers and of sidecars have the same fields. */
export abstract class AckView extends ResultView {
  /** Numbers of AckStatus, unknown ones included. */
  readonly statuses: number[] = [];
  protected override readonly resultsTag: number = 0x1a;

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
}

/** The acks of a consumer. */
export class AckRequestView extends AckView {
  /** Id of the consumer. */
  consumerId = "";

  /** The source of the pull. */
  get sourceId(): string {
    // Other answers have their batch in this field.
    return this.batchId;
  }

  override reset(bytes: Uint8Array): this {
    this.consumerId = "";
    return super.reset(bytes);
  }

  protected override readResponseField(tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x12) {
      this.consumerId = cachedText(this.bytes, reader.pos, reader.valueEnd);
      reader.pos = reader.valueEnd;
    } else reader.skipUnknown(tag, 3, start);
  }
}
