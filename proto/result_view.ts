// Pure: no I/O, no clock, no randomness.
/**
 * The common part of answers from transforms and sinks: a batch id, and results with a record id
 * and perhaps an error. A view does not copy. Its bytes must not change while it, or anything that
 * it returned, is in use.
 */
import { invariant } from "../lib/base/invariant.ts";
import { FieldReader } from "./field_reader.ts";
import { RecordIds } from "./record_ids.ts";
import { RecordView } from "./record_view.ts";
import { textIn } from "./text_cache.ts";

const empty: Uint8Array = new Uint8Array(0);
const lenientDecoder = new TextDecoder("utf-8", { ignoreBOM: true });
/** Field number of `not_tried` in results of sinks, transforms and lookups. */
const notTried = 20;
const notTriedTag = notTried << 3;

/** The results of one buffer, in columns. Entries from `count` on are outdated. */
export abstract class ResultView {
  /** The buffer of all ranges. */
  bytes: Uint8Array = empty;
  /** Id of the batch. */
  batchId = "";
  /** Ids of the records. */
  readonly ids: RecordIds = new RecordIds();
  protected readonly reader: FieldReader = new FieldReader(empty);
  /** Reads the ids of a response in the common form. Such a field is a valid Record too. */
  protected readonly idFields: RecordView = new RecordView();
  /** By result: whether the service held the record back. Its other fields are then ignored. */
  readonly notTried: boolean[] = [];
  /** By result: the tag in its id, or 0. */
  readonly tags: number[] = [];
  readonly #errorStarts: number[] = [];
  readonly #errorEnds: number[] = [];

  /** Number of results. */
  get count(): number {
    return this.ids.count;
  }

  /** Removes all results and switches to `bytes`. The columns keep their memory. */
  reset(bytes: Uint8Array): this {
    this.bytes = bytes;
    this.batchId = "";
    this.ids.reset();
    this.idFields.reset(bytes);
    this.reader.reset(bytes);
    return this;
  }

  /**
   * The error message of result `i`; empty if there is none. Invalid UTF-8 is replaced, as a
   * driver's message in Latin-1 must not hide the results of other records.
   */
  error(i: number): string {
    invariant(i >= 0 && i < this.count, `no result ${i} of ${this.count}`);
    return lenientDecoder.decode(
      this.bytes.subarray(this.#errorStarts[i]!, this.#errorEnds[i]!),
    );
  }

  /** A text that is equal for results that say the same. */
  outcome(i: number): string {
    return this.notTried[i] ? "" : `${this.ownOutcome(i)} ${this.error(i)}`;
  }

  /** Adds the results of the response message in the buffer. */
  addResponse(): this {
    const { reader, bytes: { length: end } } = this;
    while (reader.pos < end) {
      const from = reader.pos;
      const tag = reader.field();
      if (tag === 0x0a) {
        this.batchId = textIn(this.bytes, reader.pos, reader.valueEnd);
        reader.pos = reader.valueEnd;
      } else if (tag === this.resultsTag) {
        this.#walk(reader.valueEnd);
        reader.end = end;
      } else this.readResponseField(tag, from);
    }
    return this;
  }

  /** Where the results of the response begin, behind its id; -1 when it is long. */
  protected firstResult(): number {
    const { bytes } = this;
    if (bytes[0] !== 0x0a) return 0;
    const end = 2 + bytes[1]!;
    return bytes[1]! < 128 && end <= bytes.length ? end : -1;
  }

  /** The tag of a result in the response. */
  protected abstract readonly resultsTag: number;
  /** Reads a field of the response other than id and results. */
  protected abstract readResponseField(tag: number, start: number): void;
  /** The additional columns of result `i`, as a text. */
  protected abstract ownOutcome(i: number): string;
  /** Sets the defaults of result `i` in additional columns. */
  protected abstract clear(i: number): void;
  /** Reads a field of result `i` other than the record id. */
  protected abstract readField(i: number, tag: number, start: number): void;

  /** Reads the error message of result `i`. */
  protected readError(i: number): void {
    this.#errorStarts[i] = this.reader.pos;
    this.reader.pos = this.reader.valueEnd;
    this.#errorEnds[i] = this.reader.pos;
  }

  /**
   * Reads `not_tried` of result `i`, or skips an unknown field. `known` is the largest number of
   * the other fields.
   */
  protected readNotTried(
    i: number,
    tag: number,
    known: number,
    start: number,
  ): void {
    const { reader } = this;
    if (tag === notTriedTag) this.notTried[i] = reader.bool();
    else {
      reader.skipUnknown(
        tag,
        tag >>> 3 === notTried ? notTried : known,
        start,
      );
    }
  }

  #walk(end: number): void {
    const { reader } = this;
    const i = this.ids.add(reader.pos);
    this.#errorStarts[i] = this.#errorEnds[i] = this.tags[i] = 0;
    this.notTried[i] = false;
    this.clear(i);
    reader.end = end;
    while (reader.pos < end) {
      const start = reader.pos;
      const tag = reader.field();
      if (tag === 0x0a) this.tags[i] = this.ids.read(reader, i);
      else this.readField(i, tag, start);
    }
  }
}
