// Pure: no I/O, no clock, no randomness.
/**
 * Reads the results of a serialized conveyor.lookup.BatchLookupResponse. The data found is returned
 * as metadata entries for the record. Malformed input is a WireError.
 */
import type { LookupStatus } from "./messages/lookup.ts";
import { FieldReader } from "./field_reader.ts";
import { ResultView } from "./result_view.ts";
import { checkBatchStats, checkBytesEntry } from "./shape.ts";
import { decodeUtf8 } from "./utf8.ts";
import { WireWriter } from "./wire_writer.ts";

const empty: Uint8Array = new Uint8Array(0);
const encoder = new TextEncoder();

/** The results of a lookup: LookupResponse messages. */
export class LookupResultView extends ResultView {
  /** By result. Unknown numbers are included. */
  readonly statuses: LookupStatus[] = [];
  /** By result: LookupResponse.record_at_fault. */
  readonly recordAtFault: boolean[] = [];
  protected override readonly resultsTag: number = 0x12;
  /** Ranges of the lookup_data entries of all results, in order. */
  readonly #entryStarts: number[] = [];
  readonly #entryEnds: number[] = [];
  readonly #firstEntries: number[] = [];
  readonly #entry: FieldReader = new FieldReader(empty);

  override reset(bytes: Uint8Array): this {
    this.#entryStarts.length = this.#entryEnds.length = 0;
    this.#entry.reset(bytes);
    return super.reset(bytes);
  }

  /**
   * The data of result `i` as serialized entries of Record.metadata, with `prefix` before each
   * name. Undefined if a name or value is not UTF-8, as metadata must be.
   */
  metadata(i: number, prefix: string): Uint8Array | undefined {
    const prefixBytes = encoder.encode(prefix);
    const writer = new WireWriter();
    const last = i + 1 < this.count
      ? this.#firstEntries[i + 1]!
      : this.#entryStarts.length;
    for (let entry = this.#firstEntries[i]!; entry < last; entry++) {
      if (!this.#writeEntry(writer, prefixBytes, entry)) return undefined;
    }
    return writer.finish();
  }

  protected override ownOutcome(i: number): string {
    const data = this.metadata(i, "")?.toHex();
    return `${this.statuses[i]} ${this.recordAtFault[i]} ${data}`;
  }

  protected override clear(i: number): void {
    this.statuses[i] = 0;
    this.recordAtFault[i] = false;
    this.#firstEntries[i] = this.#entryStarts.length;
  }

  protected override readField(i: number, tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x10) this.statuses[i] = reader.int32();
    else if (tag === 0x1a) {
      this.#entryStarts.push(reader.pos);
      this.#entryEnds.push(reader.valueEnd);
      checkBytesEntry(reader);
    } else if (tag === 0x22) this.readError(i);
    else if (tag === 0x28) reader.skipValue(tag);
    else if (tag === 0xa8) this.recordAtFault[i] = reader.bool();
    else this.readNotTried(i, tag, 5, start);
  }

  protected override readResponseField(tag: number, start: number): void {
    if (tag === 0x1a) checkBatchStats(this.reader);
    else this.reader.skipUnknown(tag, 3, start);
  }

  #writeEntry(
    writer: WireWriter,
    prefix: Uint8Array,
    number: number,
  ): boolean {
    const entry = this.#entry;
    entry.pos = this.#entryStarts[number]!;
    entry.end = this.#entryEnds[number]!;
    let key = empty;
    let value = empty;
    while (entry.pos < entry.end) {
      const tag = entry.field();
      if (tag === 0x0a) key = this.bytes.subarray(entry.pos, entry.valueEnd);
      if (tag === 0x12) value = this.bytes.subarray(entry.pos, entry.valueEnd);
      entry.skipValue(tag);
    }
    if (!isUtf8(key) || !isUtf8(value)) return false;
    writer.uint32(0x2a).fork();
    writer.uint32(0x0a).uint32(prefix.length + key.length).raw(prefix).raw(key);
    writer.uint32(0x12).bytes(value).ldelim();
    return true;
  }
}

/** BatchLookupResponse.cached_records. 0 for a malformed response, which the view reports. */
export function cachedRecordsIn(response: Uint8Array): number {
  const reader = new FieldReader(response);
  try {
    while (reader.pos < reader.end) {
      const tag = reader.field();
      if (tag === 0xa0) return reader.uint32();
      reader.skipValue(tag);
    }
    return 0;
  } catch {
    return 0;
  }
}

function isUtf8(bytes: Uint8Array): boolean {
  return decodeUtf8(bytes, 0, bytes.length) !== undefined;
}
