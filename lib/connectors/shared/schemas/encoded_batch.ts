/** A copy of a sink's batch, with binary keys and values in place of JSON. */
import { FieldReader } from "../../../../proto/field_reader.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { fieldNamed, type RecordField } from "../../../core/records/field.ts";
import { scanJson } from "../../../core/records/json/json_scan.ts";
import { isTombstone } from "../../../core/records/tombstone.ts";
import {
  type Encode,
  type TypeNames,
  typeNamesOf,
} from "../formats/message_codec.ts";
import { Misfit } from "../formats/misfit.ts";
import type { Failure } from "../contract/contract.ts";
import { encodingFault, failureAt } from "../sink/write_encoded.ts";
import { mayHaveIdHeaders, takeIdHeaders } from "./framing.ts";

export interface Encoders {
  readonly key: Encode | undefined;
  readonly value: Encode | undefined;
  /** The part of the record that becomes the key. @default its key */
  readonly keyField: RecordField | undefined;
  /** True for a record whose payload the sink drops. */
  readonly deletes?: RecordField | false | undefined;
}

const tags = { record: 0x12, key: 0x1a, payload: 0x22 };
const keyText = fieldNamed("key")!;
const encoder = new TextEncoder();
const copies = new WeakMap<BatchView, EncodedBatch>();

export class EncodedBatch {
  /** The records that fit their schemas. */
  readonly batch: BatchView;
  readonly refusals: Failure[] = [];
  /** True if a newer schema could accept a refused record. */
  hasMisfit = false;
  readonly #original: BatchView;
  readonly #mayHaveIds: boolean;
  /** For each record of the copy, its index in the original. */
  readonly #indexes: number[] = [];

  constructor(original: BatchView, encoders: Encoders) {
    this.#original = original;
    this.#mayHaveIds = mayHaveIdHeaders(original.bytes);
    const out = new ByteWriter(new Uint8Array(original.bytes.length));
    const reader = new FieldReader(original.bytes);
    for (let i = 0; i < original.count; i++) {
      const start = out.length;
      try {
        const record = out.open(tags.record);
        this.#add(i, encoders, reader, out);
        out.close(record);
        this.#indexes.push(i);
      } catch (error) {
        out.length = start;
        this.refusals.push(failureAt(i, encodingFault(error)));
      }
    }
    copies.set(this.batch = new BatchView(out.written), this);
  }

  /** Makes an option such as `key: json.id` read the record as it was before the encoding. */
  static ofOriginal(field: RecordField): RecordField {
    return (batch, i) => {
      const copy = copies.get(batch)!;
      return field(copy.#original, copy.#indexes[i]!);
    };
  }

  /** The refusals, and these failures of the copy, with the indexes of the original. */
  allFailures(failures: readonly Failure[]): readonly Failure[] {
    return this.refusals.concat(
      failures.flatMap(({ from, to, error }) =>
        this.#indexes.slice(from, to).map((i) => failureAt(i, error))
      ),
    );
  }

  #add(
    i: number,
    { key, value, keyField, deletes }: Encoders,
    reader: FieldReader,
    out: ByteWriter,
  ): void {
    const batch = this.#original, payload = batch.payload(i);
    const keys = key ? keyForms(batch, i, keyField) : [];
    if (keys.length > 0) this.#encode("key", keys, key!, out);
    const keepsPayload = !value || deletes && deletes(batch, i) ||
      isTombstone(batch, i);
    if (!keepsPayload) {
      this.#encode(
        "payload",
        [payload],
        value,
        out,
        batch.cells(i),
        typeNamesOf(batch, i),
      );
    }
    // Confluent's readers prefer an id in a header, which is that of the earlier bytes.
    const encoded = this.#mayHaveIds && { key, value: !keepsPayload };
    reader.pos = batch.records.starts[i]!;
    for (reader.end = batch.records.ends[i]!; reader.pos < reader.end;) {
      const start = reader.pos, tag = reader.field();
      reader.skipValue(tag);
      if (tag === tags.key ? key : tag === tags.payload && !keepsPayload) {
        continue;
      }
      if (!encoded) out.range(batch.view, start, reader.pos);
      else takeIdHeaders(batch.bytes.subarray(start, reader.pos), encoded, out);
    }
  }

  /** Writes the first of the JSON texts that fits. */
  #encode(
    part: "key" | "payload",
    texts: readonly Uint8Array[],
    encode: Encode,
    out: ByteWriter,
    cells?: string,
    names?: TypeNames,
  ): void {
    const start = out.open(tags[part]);
    let first: Misfit | undefined;
    for (const json of texts) {
      try {
        encode(json, out, cells, names);
        return void out.close(start);
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        first ??= error;
        out.length = start;
      }
    }
    this.hasMisfit = true;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The ${part} does not fit its schema: ${first!.sentence}`,
    );
  }
}

/** The key `7` can be a number or a text, and the schema decides. A missing key has no form. */
function keyForms(
  batch: BatchView,
  i: number,
  field: RecordField | undefined,
): readonly Uint8Array[] {
  const value = (field ?? keyText)(batch, i) ?? "";
  if (value === "") return [];
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const json = encoder.encode(text);
  const quoted = encoder.encode(JSON.stringify(text));
  const isJson = json[0] !== 0x22 && scanJson(viewOf(json), 0, json.length) > 0;
  return isJson ? [json, quoted] : [quoted];
}
