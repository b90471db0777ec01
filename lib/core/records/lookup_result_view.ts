// Pure: no I/O, no clock, no randomness.
/**
 * Reads the results of a serialized conveyor.lookup.BatchLookupResponse. The data found is returned
 * as metadata entries for the record. Malformed input is a WireError.
 */
import type { LookupStatus } from "../../../proto/messages/lookup.ts";
import { FieldReader, varintSize } from "../../../proto/field_reader.ts";
import { ResultView } from "../../../proto/result_view.ts";
import { checkBatchStats, checkBytesEntry } from "../../../proto/shape.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import { ByteWriter } from "./byte_writer.ts";
import { spareOutputBytesMax } from "./limits.ts";

const empty: Uint8Array = new Uint8Array(0);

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
  #entryCount = 0;
  readonly #firstEntries: number[] = [];
  readonly #entry: FieldReader = new FieldReader(empty);
  /** Holds all that `metadata` has returned since the last reset. */
  #out = new ByteWriter();
  /** The latest prefix, and its bytes. */
  #prefix = "";
  #prefixBytes = new ByteWriter();

  override reset(bytes: Uint8Array): this {
    if (this.bytes.length > spareOutputBytesMax) {
      this.#entryStarts.length = this.#entryEnds.length = 0;
    }
    if (this.#out.bytes.length > spareOutputBytesMax) {
      this.#out = new ByteWriter();
    }
    this.#entryCount = this.#out.length = 0;
    this.#entry.reset(bytes);
    return super.reset(bytes);
  }

  /**
   * The data of result `i` as serialized entries of Record.metadata, with `prefix` before each
   * name. Undefined if a name or value is not UTF-8, as metadata must be. The bytes are valid until `reset`.
   */
  metadata(i: number, prefix: string): Uint8Array | undefined {
    if (prefix !== this.#prefix) {
      this.#prefix = prefix;
      this.#prefixBytes = new ByteWriter().text(prefix);
    }
    const out = this.#out;
    const start = out.length;
    const last = i + 1 < this.count
      ? this.#firstEntries[i + 1]!
      : this.#entryCount;
    for (let entry = this.#firstEntries[i]!; entry < last; entry++) {
      if (!this.#writeEntry(entry)) return undefined;
    }
    return out.bytes.subarray(start, out.length);
  }

  protected override ownOutcome(i: number): string {
    const data = this.metadata(i, "")?.toHex();
    return `${this.statuses[i]} ${this.recordAtFault[i]} ${data}`;
  }

  protected override clear(i: number): void {
    this.statuses[i] = 0;
    this.recordAtFault[i] = false;
    this.#firstEntries[i] = this.#entryCount;
  }

  protected override readField(i: number, tag: number, start: number): void {
    const { reader } = this;
    if (tag === 0x10) this.statuses[i] = reader.int32();
    else if (tag === 0x1a) {
      this.#entryStarts[this.#entryCount] = reader.pos;
      this.#entryEnds[this.#entryCount++] = reader.valueEnd;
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

  #writeEntry(number: number): boolean {
    const entry = this.#entry;
    entry.pos = this.#entryStarts[number]!;
    entry.end = this.#entryEnds[number]!;
    let name = 0, nameEnd = 0;
    let value = 0, valueEnd = 0;
    while (entry.pos < entry.end) {
      const tag = entry.field();
      if (tag === 0x0a) {
        name = entry.pos;
        nameEnd = entry.valueEnd;
      } else if (tag === 0x12) {
        value = entry.pos;
        valueEnd = entry.valueEnd;
      }
      entry.skipValue(tag);
    }
    if (!isUtf8(entry, name, nameEnd)) return false;
    if (!isUtf8(entry, value, valueEnd)) return false;
    const out = this.#out;
    const prefix = this.#prefixBytes;
    const nameBytes = prefix.length + nameEnd - name;
    const valueBytes = valueEnd - value;
    out.byte(0x2a).varint(fieldSize(nameBytes) + fieldSize(valueBytes));
    out.byte(0x0a).varint(nameBytes).range(prefix.view, 0, prefix.length);
    out.range(entry.view, name, nameEnd);
    out.byte(0x12).varint(valueBytes).range(entry.view, value, valueEnd);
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

function isUtf8(reader: FieldReader, start: number, end: number): boolean {
  return reader.isAscii(start, end) ||
    decodeUtf8(reader.buf, start, end) !== undefined;
}

/** The size of a value with its tag and its length. */
function fieldSize(valueBytes: number): number {
  return 1 + varintSize(valueBytes) + valueBytes;
}
