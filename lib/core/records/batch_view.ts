/**
 * Shows the records of a serialized RecordBatch to a sink or a function: one buffer with offsets. No
 * object or string is made for a record until a method is called for it. The router has checked the
 * bytes already.
 */
import { FieldReader } from "../../../proto/field_reader.ts";
import type { Record, RecordId } from "../../../proto/messages/common.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import { cachedText, RepeatedText, textIn } from "../../../proto/text_cache.ts";
import type { Block } from "./blocks/block.ts";
import type { ByteWriter } from "./byte_writer.ts";
import { includesAscii } from "./includes_ascii.ts";

/** The positions of one part of each record. A missing part is empty. */
export interface Column {
  readonly starts: Int32Array;
  readonly ends: Int32Array;
}

/** Gets the positions of the name and the value of a metadata entry. */
export type EntryVisitor = (
  nameStart: number,
  nameEnd: number,
  valueStart: number,
  valueEnd: number,
) => void;

const empty: Uint8Array = new Uint8Array(0);

export class BatchView {
  /** True if the source has found that each payload is JSON without a line end. */
  isJsonLines = false;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #count: number;
  readonly #records: Column;
  readonly #keys: Column;
  readonly #payloads: Column;
  readonly #types: Column;
  readonly #cells: Column;
  readonly #type: RepeatedText = new RepeatedText();
  readonly #reader: FieldReader;
  /** True if a record has metadata before its payload. */
  #hasEarlyEntry = false;

  /** A `part` of another view of these bytes shares its positions. */
  constructor(bytes: Uint8Array, part?: readonly Column[]) {
    const reader = this.#reader = new FieldReader(bytes);
    const columns = part ?? emptyColumns(reader);
    this.#bytes = bytes;
    this.#view = reader.view;
    this.#records = columns[0]!;
    this.#keys = columns[1]!;
    this.#payloads = columns[2]!;
    this.#types = columns[3]!;
    this.#cells = columns[4]!;
    this.#count = this.#records.starts.length;
    if (!part) this.#index();
  }

  get count(): number {
    return this.#count;
  }

  /** The buffer that all positions refer to, in two forms. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  get view(): DataView {
    return this.#view;
  }

  /** The serialized Record messages, without tag and length. */
  get records(): Column {
    return this.#records;
  }

  get keys(): Column {
    return this.#keys;
  }

  get payloads(): Column {
    return this.#payloads;
  }

  /** Defined if the whole batch is rows of blocks with columns. Their shapes can differ. */
  get blocks(): readonly Block[] | undefined {
    return undefined;
  }

  /**
   * Defined if the batch has rows of blocks: its parts in their order, each with one block or with records. The flow
   * does not cut the batch of a sink with a linger, so that sink needs this to gain from a batch that has both.
   */
  get runs(): readonly BatchView[] | undefined {
    return undefined;
  }

  /** Defined if the whole batch is one block of payloads. */
  get payloadBlock(): Block | undefined {
    return undefined;
  }

  /** False if no record has metadata with this name. It is quicker than a look at each record. */
  mayHaveMetadata(name: string): boolean {
    const { starts, ends } = this.#records;
    return includesAscii(this.bytes.subarray(starts[0], ends.at(-1)), name);
  }

  /** The same batch for code that needs neither `records` nor `eachEntry`. It reads blocks of payloads in place. */
  get inPlace(): BatchView {
    return this;
  }

  /** The batch in a serialized WriteBatchRequest or ProcessBatchRequest of this router. */
  static ofRequest(request: Uint8Array): BatchView {
    const reader = new FieldReader(request);
    return new BatchView(
      reader.next(0x12) ? request.subarray(reader.pos, reader.valueEnd) : empty,
    );
  }

  /** The records from `from` to before `to`. Their `bytes` are those of the whole batch. */
  slice(from: number, to: number): BatchView {
    const { records, keys, payloads } = this;
    const part = [records, keys, payloads, this.#types, this.#cells]
      .map(({ starts, ends }) => ({
        starts: starts.subarray(from, to),
        ends: ends.subarray(from, to),
      }));
    const slice = new BatchView(this.bytes, part);
    slice.#hasEarlyEntry = this.#hasEarlyEntry;
    return slice;
  }

  /** Frees the positions at once, also those of all slices. No record can be read afterwards. */
  free(): void {
    (this.#records.starts.buffer as ArrayBuffer).transfer(0);
  }

  /** The payload of record `i`. Like all bytes of a record, it is not copied. */
  payload(i: number): Uint8Array {
    return this.bytes.subarray(this.payloads.starts[i], this.payloads.ends[i]);
  }

  key(i: number): Uint8Array {
    return this.bytes.subarray(this.keys.starts[i], this.keys.ends[i]);
  }

  recordType(i: number): string {
    const reader = this.#reader;
    reader.pos = this.#types.starts[i]!;
    reader.valueEnd = this.#types.ends[i]!;
    return this.#type.read(reader);
  }

  /** True if the texts of record `i` are cells of CSV or TSV. */
  hasCells(i: number): boolean {
    return this.#cells.ends[i] !== 0;
  }

  /** `cell_marks.ts` reads this text. */
  cells(i: number): string | undefined {
    const start = this.#cells.starts[i]!, end = this.#cells.ends[i]!;
    if (end === start + 1) return String.fromCharCode(this.bytes[start]!);
    return end === 0 ? undefined : textIn(this.bytes, start, end);
  }

  idempotencyKey(i: number): Uint8Array {
    let key = empty;
    this.#eachInner(i, 0x0a, (tag, reader) => {
      if (tag === 0x22) key = this.bytes.subarray(reader.pos, reader.valueEnd);
      reader.skipValue(tag);
    });
    return key;
  }

  /** Appends the same bytes. A block needs no records for this. */
  writeIdempotencyKey(i: number, out: ByteWriter): void {
    out.raw(this.idempotencyKey(i));
  }

  id(i: number): RecordId {
    const { bytes } = this;
    const id = {
      sourceId: "",
      partition: 0,
      sequenceNumber: 0n,
      idempotencyKey: empty,
    };
    this.#eachInner(i, 0x0a, (tag, reader) => {
      const { pos, valueEnd } = reader;
      if (tag === 0x10) id.partition = reader.uint32();
      else if (tag === 0x18) id.sequenceNumber = reader.uint64();
      else reader.skipValue(tag);
      if (tag === 0x0a) id.sourceId = cachedText(bytes, pos, valueEnd);
      else if (tag === 0x22) id.idempotencyKey = bytes.subarray(pos, valueEnd);
    });
    return id;
  }

  eventTime(i: number): Timestamp | undefined {
    return this.#time(i, 0x32);
  }

  ingestionTime(i: number): Timestamp | undefined {
    return this.#time(i, 0x3a);
  }

  metadata(i: number): Record["metadata"] {
    const { bytes } = this;
    let metadata: Record["metadata"] = {};
    this.eachEntry(i, (nameStart, nameEnd, valueStart, valueEnd) => {
      const name = cachedText(bytes, nameStart, nameEnd);
      const value = textIn(bytes, valueStart, valueEnd);
      // An assignment to this name would be ignored.
      if (name === "__proto__") metadata = { ...metadata, [name]: value };
      else metadata[name] = value;
    });
    return metadata;
  }

  /**
   * Visits the metadata of record `i`. If a name is repeated, its last value counts. `visit` must not
   * call a method of the batch.
   */
  eachEntry(i: number, visit: EntryVisitor): void {
    const reader = this.#open(i);
    while (reader.next(0x2a)) {
      let nameStart = 0, nameEnd = 0, valueStart = 0, valueEnd = 0;
      for (const end = reader.valueEnd; reader.pos < end;) {
        const tag = reader.field();
        if (tag === 0x0a) ({ pos: nameStart, valueEnd: nameEnd } = reader);
        else if (tag === 0x12) ({ pos: valueStart, valueEnd } = reader);
        reader.skipValue(tag);
      }
      visit(nameStart, nameEnd, valueStart, valueEnd);
    }
  }

  /** A quick test: true if all metadata of the batch follows the payloads, and these records have equal bytes there. */
  hasSameEnd(i: number, k: number): boolean {
    const { records, payloads: { ends } } = this;
    const size = records.ends[i]! - ends[i]!;
    return !this.#hasEarlyEntry && ends[i]! > 0 && ends[k]! > 0 &&
      size === records.ends[k]! - ends[k]! &&
      this.#reader.sameBytes(ends[i]!, ends[k]!, size);
  }

  /** Decodes all parts of record `i`, which costs about a microsecond. */
  record(i: number): Record {
    return {
      id: this.id(i),
      recordType: this.recordType(i),
      key: this.key(i),
      payload: this.payload(i),
      metadata: this.metadata(i),
      eventTime: this.eventTime(i),
      ingestionTime: this.ingestionTime(i),
      ...this.hasCells(i) && { cells: this.cells(i) },
    };
  }

  #index(): void {
    const reader = this.#reader;
    reader.pos = 0;
    for (let i = 0; reader.next(0x12); i++) {
      note(this.#records, i, reader);
      let hasEntry = false;
      for (const end = reader.valueEnd; reader.pos < end;) {
        const tag = reader.field();
        if (tag === 0x22) {
          note(this.#payloads, i, reader);
          this.#hasEarlyEntry ||= hasEntry;
        } else if (tag === 0x2a) hasEntry = true;
        else if (tag === 0x1a) note(this.#keys, i, reader);
        else if (tag === 0x12) note(this.#types, i, reader);
        else if (tag === 0xa2) note(this.#cells, i, reader);
        reader.skipValue(tag);
      }
    }
  }

  #time(i: number, field: number): Timestamp | undefined {
    const time = { seconds: 0n, nanos: 0 };
    const isSet = this.#eachInner(i, field, (tag, reader) => {
      if (tag === 0x08) time.seconds = reader.int64();
      else if (tag === 0x10) time.nanos = reader.int32();
      else reader.skipValue(tag);
    });
    return isSet ? time : undefined;
  }

  /**
   * Calls `read` for each field inside a message field of record `i`. Protobuf merges the occurrences
   * of such a field. Returns false if there is none.
   */
  #eachInner(
    i: number,
    field: number,
    read: (tag: number, reader: FieldReader) => void,
  ): boolean {
    const reader = this.#open(i);
    let isSet = false;
    for (; reader.next(field); isSet = true) {
      const end = reader.valueEnd;
      while (reader.pos < end) read(reader.field(), reader);
    }
    return isSet;
  }

  #open(i: number): FieldReader {
    const reader = this.#reader;
    reader.pos = this.records.starts[i]!;
    reader.end = this.records.ends[i]!;
    return reader;
  }
}

/** Five columns, with a place for each record. */
function emptyColumns(reader: FieldReader): Column[] {
  let count = 0;
  for (; reader.next(0x12); reader.pos = reader.valueEnd) count++;
  const positions = new Int32Array(10 * count);
  return [0, 2, 4, 6, 8].map((at) => ({
    starts: positions.subarray(at * count, (at + 1) * count),
    ends: positions.subarray((at + 1) * count, (at + 2) * count),
  }));
}

function note({ starts, ends }: Column, i: number, reader: FieldReader): void {
  starts[i] = reader.pos;
  ends[i] = reader.valueEnd;
}
