/**
 * Reads the fields that conditions need, record by record. Each field is decoded on first use, and
 * once for each record.
 */
import { FieldReader } from "../../../proto/field_reader.ts";
import { MetadataReader } from "../../../proto/metadata_reader.ts";
import type { RecordView } from "../../../proto/record_view.ts";
import { ExpressionRecord } from "./expressions/expression_record.ts";

const nothing = new Uint8Array(0);
const payloadTag = 0x22;

/** A cursor over the records of a view. */
export class RecordReader {
  /** The current record, for expressions. */
  readonly expressionRecord: ExpressionRecord = new ExpressionRecord(this);
  /** Number of the current record. Values that were decoded under another number are stale. */
  turn = 0;
  #view: RecordView | undefined;
  #index = 0;
  readonly #keys: readonly string[];
  readonly #slots: ReadonlyMap<string, number>;
  /** One reader for each key, because a reader stores the bytes of its key. */
  readonly #readers: readonly MetadataReader[];
  readonly #values: (string | undefined)[];
  readonly #valueTurns: number[];
  readonly #fields: FieldReader = new FieldReader(nothing);

  /** Conditions refer to metadata keys by their index in `metadataKeys`. */
  constructor(metadataKeys: readonly string[]) {
    this.#keys = metadataKeys;
    this.#slots = new Map(metadataKeys.map((key, slot) => [key, slot]));
    this.#readers = metadataKeys.map(() => new MetadataReader());
    this.#values = metadataKeys.map(() => undefined);
    this.#valueTurns = metadataKeys.map(() => -1);
  }

  /** Opens a batch. */
  open(view: RecordView): void {
    this.#view = view;
  }

  /** Releases the batch, so that its buffer can be freed. */
  close(): void {
    this.#view = undefined;
    this.#fields.reset(nothing);
    this.expressionRecord.forget();
  }

  /** Moves to record `i` of the batch. */
  seek(i: number): void {
    this.#index = i;
    this.turn++;
  }

  /** The current batch. */
  get view(): RecordView {
    return this.#view!;
  }

  get index(): number {
    return this.#index;
  }

  get recordType(): string {
    return this.#view!.recordTypes[this.#index]!;
  }

  /** The index of a metadata key. Undefined if no condition reads it by name. */
  metadataSlot(key: string): number | undefined {
    return this.#slots.get(key);
  }

  /** The value of the key with index `key`. Undefined if the record does not have it. */
  metadataValue(key: number): string | undefined {
    if (this.#valueTurns[key] !== this.turn) {
      this.#valueTurns[key] = this.turn;
      const fields = this.#recordFields();
      this.#values[key] = this.#readers[key]!.value(fields, this.#keys[key]!);
    }
    return this.#values[key];
  }

  /** The payload in place, from `pos` to `end`. The next read moves the result. */
  payloadRange(): FieldReader {
    const fields = this.#recordFields();
    let start = 0, end = 0;
    while (fields.next(payloadTag)) {
      start = fields.pos;
      end = fields.pos = fields.valueEnd;
    }
    fields.pos = start;
    fields.end = end;
    return fields;
  }

  #recordFields(): FieldReader {
    const fields = this.#fields;
    const { bytes, starts, ends } = this.#view!.serialized();
    if (fields.buf !== bytes) fields.reset(bytes);
    fields.pos = starts[this.#index]!;
    fields.end = ends[this.#index]!;
    return fields;
  }
}
