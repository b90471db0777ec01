/**
 * The variable `record` of expressions. Each field is decoded when an expression first reads it,
 * and once for each record. Only the requested metadata entries are decoded. The getters have the
 * names that expressions use. A field that the record lacks is undefined, and `has(record.payload)`
 * is then false.
 */
import { UnsignedInt } from "@marcbachmann/cel-js/evaluator";
import { unreadableType } from "../../../base/unreadable_type.ts";
import { payloadValuesMax } from "../../limits.ts";
import { ExpressionMetadata } from "./expression_metadata.ts";
import { timestampType } from "./expression_times.ts";
import { type JsonValue, jsonValue } from "./json_value.ts";
import { LazyJson, type LazyValue } from "./lazy_json.ts";
import type { RecordReader } from "../record_reader.ts";
import { type Timestamp, wireTime } from "./time_values.ts";

/** The fields that expressions can read, with their CEL types. */
export const recordFields = {
  type: "string",
  key: "bytes",
  metadata: "map<string, string>",
  event_time: timestampType,
  source_id: "string",
  partition: "uint",
  sequence: "uint",
  payload: "dyn",
  json: "dyn",
} as const;

export type RecordField = keyof typeof recordFields;

/** A record is above a bound of expressions. */
export class ExpressionExcess extends Error {
  constructor(bound: string) {
    super(`${bound}. Test such records in a function`);
  }
}

/** The current record of a reader. */
export class ExpressionRecord {
  /** The variables of an evaluation. */
  readonly variables: { readonly record: ExpressionRecord } = { record: this };
  /**
   * Maximum number of entries and values that the expression can read. Set before each evaluation.
   */
  valuesMax: number = payloadValuesMax;
  readonly #reader: RecordReader;
  readonly #metadata: ExpressionMetadata;
  #payloadTurn = -1;
  #payload: ReturnType<typeof jsonValue>;
  readonly #json: LazyJson = new LazyJson();
  #lazyTurn = -1;
  #lazyBytes = 0;
  #lazyPayload: LazyValue | undefined;

  constructor(reader: RecordReader) {
    this.#reader = reader;
    this.#metadata = new ExpressionMetadata(
      reader,
      (count) => this.#checkCount("metadata", count),
    );
  }

  get type(): string {
    return this.#reader.recordType;
  }

  get key(): Uint8Array {
    const { buffer, byteOffset, length } = this.#reader.view.key(
      this.#reader.index,
    );
    return new Uint8Array(buffer, byteOffset, length);
  }

  get metadata(): Map<string, string> {
    return this.#metadata;
  }

  get event_time(): Timestamp | undefined {
    const time = this.#reader.view.eventTime(this.#reader.index);
    return time && wireTime(time);
  }

  get source_id(): string {
    return this.#reader.view.ids.sourceIds[this.#reader.index]!;
  }

  get partition(): UnsignedInt {
    return new UnsignedInt(
      this.#reader.view.ids.partitions[this.#reader.index]!,
    );
  }

  get sequence(): UnsignedInt {
    return new UnsignedInt(this.#reader.view.ids.sequence(this.#reader.index));
  }

  get payload(): JsonValue | undefined {
    const { view, index, turn } = this.#reader;
    if (this.#payloadTurn !== turn) {
      this.#payload = jsonValue(view.payload(index));
      this.#payloadTurn = turn;
    }
    if (this.#payload === undefined) return undefined;
    this.#checkCount("payload", this.#payload.count);
    return this.#payload.value;
  }

  /** The name that functions and options have for `payload`. */
  get json(): JsonValue | undefined {
    return this.payload;
  }

  /** The payload for a step that reads only a field of it. */
  get lazyPayload(): LazyValue | undefined {
    const { turn } = this.#reader;
    if (this.#payloadTurn === turn) return this.payload;
    // A value and its comma take two bytes. So only a longer payload must be parsed to count its values.
    const bytesMax = 2 * this.valuesMax;
    if (this.#lazyTurn !== turn) {
      const { buf, view, pos, end } = this.#reader.payloadRange();
      if (end - pos > bytesMax) return this.payload;
      this.#lazyPayload = this.#json.open({ bytes: buf, view }, pos, end);
      this.#lazyBytes = end - pos;
      this.#lazyTurn = turn;
    }
    return this.#lazyBytes > bytesMax ? this.payload : this.#lazyPayload;
  }

  /** False if the payload is empty, or if its source has said that it is unreadable. */
  get mustBeJson(): boolean {
    const { pos, end } = this.#reader.payloadRange();
    return end > pos && this.type !== unreadableType;
  }

  /** Releases the decoded values. */
  forget(): void {
    this.#payloadTurn = this.#lazyTurn = -1;
    this.#metadata.forget();
    this.#json.close();
    this.#payload = this.#lazyPayload = undefined;
  }

  #checkCount(field: string, count: number): void {
    if (count <= this.valuesMax) return;
    throw new ExpressionExcess(
      `${field} has more than ${this.valuesMax} values`,
    );
  }
}
