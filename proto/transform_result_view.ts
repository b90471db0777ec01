// Pure: no I/O, no clock, no randomness.
/**
 * Reads the results of a serialized conveyor.transform.ProcessBatchResponse. The records in them
 * are not decoded: they are a RecordView, ready to be routed and forwarded. Malformed input is a
 * WireError.
 */
import { type BadTexts, isBadText } from "./bad_texts.ts";
import { TransformStatus } from "./messages/transform.ts";
import { RecordView } from "./record_view.ts";
import { ResultView, type SentIds } from "./result_view.ts";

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
   * Adds the outputs of a response with the most common form: one result for each record sent, in
   * order, each with one output of less than 16 KiB. Does not read the results. Returns false for
   * any other form. Then only `reset` may be called.
   */
  addIfOneForEach(sent: SentIds): boolean {
    try {
      return this.#addOneForEach(sent);
    } catch (error) {
      if (isBadText(error)) return false;
      throw error;
    }
  }

  #addOneForEach(sent: SentIds): boolean {
    const { bytes, outputs, reader: { view } } = this;
    const { count } = sent;
    let pos = this.firstResult();
    for (let n = 0; n < count; n++) {
      if (pos < 0 || bytes[pos] !== this.resultsTag) return false;
      const start = pos + frameSize(bytes, pos);
      const end = start + shortLength(bytes, pos);
      if (end < start || end > bytes.length) return false;
      pos = sent.idEnd(n, view, start, end);
      if (pos < 0 || pos + 4 >= end || bytes[pos] !== 0x10) return false;
      const status: TransformStatus = bytes[pos + 1]!;
      if (
        status !== TransformStatus.Success && status !== TransformStatus.Split
      ) return false;
      pos += 2;
      const output = pos + frameSize(bytes, pos);
      if (
        bytes[pos] !== 0x1a || output + shortLength(bytes, pos) !== end
      ) return false;
      outputs.addRecord(output, end);
      pos = end;
    }
    return pos === bytes.length;
  }

  /** Index in `outputs` of the first record of result `i`. */
  outputsStart(i: number): number {
    return i < this.count ? this.#firstOutputs[i]! : this.outputs.count;
  }

  /** Index after the last record of result `i`. */
  outputsEnd(i: number): number {
    return this.outputsStart(i + 1);
  }

  protected override clear(i: number): void {
    this.statuses[i] = 0;
    this.recordAtFault[i] = false;
    this.#firstOutputs[i] = this.outputs.count;
  }

  protected override readField(i: number, tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x10) this.statuses[i] = reader.int32();
    else if (tag === 0x1a) {
      this.outputs.addRecord(reader.pos, reader.valueEnd, this.badTexts);
      reader.pos = reader.valueEnd;
    } else if (tag === 0x22) this.readError(i);
    else if (tag === 0xa8) this.recordAtFault[i] = reader.bool();
    else this.readNotTried(i, tag, 4, start);
  }

  protected override readResponseField(tag: number, start: number): void {
    this.reader.skipUnknown(tag, 2, start);
  }
}

/** Reads a length of one or two bytes after the tag at `pos`; -1 if it is longer. */
function shortLength(bytes: Uint8Array, pos: number): number {
  const first = bytes[pos + 1]!;
  if (first < 128) return first;
  const second = bytes[pos + 2]!;
  return second < 128 ? first & 127 | second << 7 : -1;
}

/** Size of the tag with such a length. */
function frameSize(bytes: Uint8Array, pos: number): number {
  return bytes[pos + 1]! < 128 ? 2 : 3;
}
