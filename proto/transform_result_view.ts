// Pure: no I/O, no clock, no randomness.
/**
 * Reads the results of a serialized conveyor.transform.ProcessBatchResponse. The records in them
 * are not decoded: they are a RecordView, ready to be routed and forwarded. Malformed input is a
 * WireError.
 */
import type { BadTexts } from "./bad_texts.ts";
import { TransformStatus } from "./messages/transform.ts";
import { RecordView } from "./record_view.ts";
import type { RecordIds } from "./record_ids.ts";
import { ResultView } from "./result_view.ts";
import { headBytes, valueBytes } from "./usual_records.ts";

/** The two bytes of TransformResult.status in a result with outputs. */
const successField = 0x10 << 8 | TransformStatus.Success;
const splitField = 0x10 << 8 | TransformStatus.Split;

/** The results of a transform: TransformResult messages. */
export class TransformResultView extends ResultView {
  /** By result. Unknown numbers are included. */
  readonly statuses: TransformStatus[] = [];
  /** By result: TransformResult.record_at_fault. */
  readonly recordAtFault: boolean[] = [];
  /** The output records of all results, in order. */
  readonly outputs: RecordView = new RecordView();
  /** Output records with a text that is not UTF-8. */
  readonly badTexts: BadTexts = new Map();
  readonly #firstOutputs: number[] = [];
  protected override readonly resultsTag: number = 0x12;

  override reset(bytes: Uint8Array): this {
    this.outputs.reset(bytes);
    this.badTexts.clear();
    return super.reset(bytes);
  }

  /**
   * Adds the outputs of a response with the most common form: each result has one output of less
   * than 16 KiB. Returns the ids of the results, and adds no results. Undefined for any other form.
   * Then only `reset` may be called.
   */
  idsIfOneOutputEach(): RecordIds | undefined {
    if (!this.#noteOneOutputEach()) return undefined;
    const ids = this.idFields.readNotedIds();
    this.outputs.readNoted(this.badTexts);
    return this.badTexts.size === 0 ? ids : undefined;
  }

  override addResponse(): this {
    super.addResponse();
    this.outputs.readNoted(this.badTexts);
    return this;
  }

  #noteOneOutputEach(): boolean {
    const { bytes: { length }, idFields, outputs, reader: { view } } = this;
    let pos = this.firstResult();
    while (pos >= 0 && pos + 8 <= length) {
      const result = view.getInt32(pos, true);
      const id = pos + headBytes(result);
      const idHead = view.getUint16(id, true);
      const idEnd = id + 2 + (idHead >> 8);
      pos = id + valueBytes(result);
      if (
        (result & 0xff) !== 0x12 || (idHead & 0x80ff) !== 0x0a ||
        pos > length || idEnd + 6 > pos
      ) return false;
      const status = view.getUint16(idEnd);
      const output = view.getInt32(idEnd + 2, true);
      const start = idEnd + 2 + headBytes(output);
      if (
        status !== successField && status !== splitField ||
        (output & 0xff) !== 0x1a || start + valueBytes(output) !== pos
      ) return false;
      idFields.noteRecord(id, idEnd);
      outputs.noteRecord(start, pos);
    }
    return pos === length;
  }

  /** Index in `outputs` of the first record of result `i`. */
  outputsStart(i: number): number {
    return i < this.count ? this.#firstOutputs[i]! : this.outputs.count;
  }

  /** Index after the last record of result `i`. */
  outputsEnd(i: number): number {
    return this.outputsStart(i + 1);
  }

  protected override ownOutcome(i: number): string {
    let outcome = `${this.statuses[i]} ${this.recordAtFault[i]}`;
    for (let at = this.outputsStart(i); at < this.outputsEnd(i); at++) {
      outcome += ` ${this.outputs.record(at).toHex()}`;
    }
    return outcome;
  }

  protected override clear(i: number): void {
    this.statuses[i] = 0;
    this.recordAtFault[i] = false;
    this.#firstOutputs[i] = this.outputs.noted;
  }

  protected override readField(i: number, tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x10) this.statuses[i] = reader.int32();
    else if (tag === 0x1a) {
      this.outputs.noteRecord(reader.pos, reader.valueEnd);
      reader.pos = reader.valueEnd;
    } else if (tag === 0x22) this.readError(i);
    else if (tag === 0xa8) this.recordAtFault[i] = reader.bool();
    else this.readNotTried(i, tag, 4, start);
  }

  protected override readResponseField(tag: number, start: number): void {
    this.reader.skipUnknown(tag, 2, start);
  }
}
