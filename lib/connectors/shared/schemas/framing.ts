/** Confluent's framing: the id of a schema comes before a message, or in one of its headers. */
import { includesAscii } from "../../../core/records/includes_ascii.ts";
import { FieldReader } from "../../../../proto/field_reader.ts";
import { textIn } from "../../../../proto/text_cache.ts";
import { type ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import type { ByteReader } from "../formats/byte_reader.ts";
import type { Encode } from "../formats/message_codec.ts";
import { Misfit } from "../formats/misfit.ts";
import { base64Bytes } from "../formats/typed_values.ts";
import type { SchemaId } from "./registry.ts";
import type { PartName } from "./subjects.ts";

/** A zero, and the id of the schema in four bytes. */
export const frameBytes = 5;
const guidBytes = 16;

/** Puts the framing before each message. */
export function framed(id: number, encode: Encode): Encode {
  const frame = new Uint8Array(frameBytes);
  viewOf(frame).setInt32(1, id);
  return (json, out, cells, names) =>
    encode(json, out.raw(frame), cells, names);
}

/** Moves behind the id. Throws a Misfit. */
export function readSchemaId(input: ByteReader): SchemaId {
  const { at, end, view } = input, first = at < end ? view.getUint8(at) : -1;
  if (first === 0 && end - at >= frameBytes) {
    return view.getInt32(input.skip(frameBytes) + 1);
  }
  if (first === 1 && end - at > guidBytes) {
    return input.take(1 + guidBytes).subarray(1).toHex()
      .replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }
  throw new Misfit(
    "does not begin with a zero and the id of a schema, or a one and its GUID",
  );
}

/** A source puts `base64.` before the name of a header whose value is no text. */
const headerName = /(?:^|(base64\.))__(key|value)_schema_id$/;

/** A quick test for all bytes of a batch. */
export function mayHaveIdHeaders(bytes: Uint8Array): boolean {
  return includesAscii(bytes, "_schema_id");
}

/** Parts the serialized fields of a record into the framings of these parts, and all other fields. */
export function takeIdHeaders(
  fields: Uint8Array,
  parts: Readonly<Record<PartName, unknown>>,
  others: ByteWriter,
): Partial<Record<PartName, Uint8Array>> {
  const frames: Partial<Record<PartName, Uint8Array>> = {};
  for (const { bytes, name, value } of fieldsIn(fields)) {
    const [, isBase64, part] = headerName.exec(name) ?? [];
    if (!part || !parts[part as PartName]) others.raw(bytes);
    else {
      frames[part as PartName] = isBase64
        ? base64Bytes(value) ?? new Uint8Array(0)
        : new TextEncoder().encode(value);
    }
  }
  return frames;
}

/** The value of one metadata entry in the serialized fields of a record. */
export function metadataIn(fields: Uint8Array, name: string): string {
  return fieldsIn(fields).find((each) => each.name === name)?.value ?? "";
}

const metadataTag = 0x2a;

/** Only a metadata entry has a name and a value. */
function* fieldsIn(
  fields: Uint8Array,
): Generator<{ bytes: Uint8Array; name: string; value: string }> {
  for (const reader = new FieldReader(fields); reader.pos < reader.end;) {
    const start = reader.pos, tag = reader.field(), texts = ["", "", ""];
    if (tag !== metadataTag) reader.skipValue(tag);
    else {
      for (const end = reader.valueEnd; reader.pos < end;) {
        const inner = reader.field();
        texts[inner >> 3] = textIn(fields, reader.pos, reader.valueEnd);
        reader.skipValue(inner);
      }
    }
    const bytes = fields.subarray(start, reader.pos);
    yield { bytes, name: texts[1]!, value: texts[2]! };
  }
}
