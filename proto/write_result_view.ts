// Pure: no I/O, no clock, no randomness.
/**
 * Reads the results of a serialized conveyor.sink.WriteBatchResponse. Malformed input is a
 * WireError.
 */
import type { WriteStatus } from "./messages/sink.ts";
import type { RecordIds } from "./record_ids.ts";
import { ResultView } from "./result_view.ts";

/** The results of a sink: RecordWriteResult messages. */
export class WriteResultView extends ResultView {
  /** Status of the whole batch. Unknown numbers are included. */
  status: WriteStatus = 0;
  /** Whether each record was written. */
  readonly successes: boolean[] = [];
  /** Whether each failed record may be retried. */
  readonly retryables: boolean[] = [];
  protected override readonly resultsTag: number = 0x1a;

  override reset(bytes: Uint8Array): this {
    this.status = 0;
    return super.reset(bytes);
  }

  /**
   * Returns the ids of a response with the most common form: each result says only that its record
   * was written. Sets `status`, and adds no results. Undefined for any other form.
   */
  idsIfAllWritten(): RecordIds | undefined {
    const { bytes, bytes: { length }, idFields, reader: { view } } = this;
    let pos = this.firstResult();
    if (pos < 0) return undefined;
    if (bytes[pos] === 0x10 && bytes[pos + 1]! < 128) {
      this.status = bytes[pos + 1]!;
      pos += 2;
    }
    while (pos + 4 <= length) {
      // The tags and lengths of the result and its id. Only `success` may follow the id.
      const head = view.getInt32(pos, true);
      const size = head >> 8 & 0xff;
      const idEnd = pos + size;
      if (
        (head & 0xff_80ff) !== 0x0a_001a || head >>> 24 !== size - 4 ||
        idEnd + 2 > length || view.getUint16(idEnd) !== 0x1001
      ) return undefined;
      idFields.noteRecord(pos + 2, idEnd);
      pos = idEnd + 2;
    }
    return pos === length ? idFields.readNotedIds() : undefined;
  }

  protected override ownOutcome(i: number): string {
    return this.successes[i] ? "written" : `${this.retryables[i]}`;
  }

  protected override clear(i: number): void {
    this.successes[i] = false;
    this.retryables[i] = false;
  }

  protected override readField(i: number, tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x10) this.successes[i] = reader.bool();
    else if (tag === 0x1a) this.readError(i);
    else if (tag === 0x20) this.retryables[i] = reader.bool();
    else this.readNotTried(i, tag, 4, start);
  }

  protected override readResponseField(tag: number, start: number): void {
    if (tag === 0x10) this.status = this.reader.int32();
    else this.reader.skipUnknown(tag, 3, start);
  }
}
