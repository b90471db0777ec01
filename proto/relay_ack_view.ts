// Pure: no I/O, no clock, no randomness.
/**
 * Reads the acks of a serialized conveyor.sidecar.ReceiveRecordsResponse. Malformed input is a
 * WireError.
 */
import { AckView } from "./ack_request_view.ts";
import { cachedText } from "./text_cache.ts";

/** The acks of another sidecar: RecordAck messages. */
export class RelayAckView extends AckView {
  /** Whether all records succeeded. */
  success = false;
  /** Reason if the whole batch was refused, else empty. */
  refusal = "";

  override reset(bytes: Uint8Array): this {
    this.success = false;
    this.refusal = "";
    return super.reset(bytes);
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
