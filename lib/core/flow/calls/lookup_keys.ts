// Pure: no I/O, no clock, no randomness.
/**
 * Reads the key fields `json.PATH` and `metadata.NAME` for a lookup service. A service finds each key in the metadata,
 * so the request has these values there, under the name of the field:
 *
 *   key_fields: [json.dest]    payload: {"dest":"DEN"}    metadata in the request: { "json.dest": "DEN" }
 */
import type { RecordView } from "../../../../proto/record_view.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { fieldJson, fieldText, memberAt } from "../../records/field.ts";

/** Values by the name of their key field. */
export type KeyParts = ReadonlyMap<string, string>;

const jsonPrefix = "json.";
const metadataPrefix = "metadata.";
/** Record.metadata, and the two fields of an entry. */
const entryTag = 0x2a;
const nameTag = 0x0a;
const valueTag = 0x12;

export const noKeyParts: KeyParts = new Map();

export function namesKeyPart(field: string): boolean {
  return field.startsWith(jsonPrefix) || field.startsWith(metadataPrefix);
}

/**
 * The parts that record `i` has. A metadata entry with the whole name of a field is that field's value already.
 * Throws InvalidArgument if a field needs the payload, and that is neither empty nor JSON.
 */
export function keyPartsOf(
  view: RecordView,
  i: number,
  keyFields: readonly string[],
): KeyParts {
  if (!keyFields.some(namesKeyPart)) return noKeyParts;
  const parts = new Map<string, string>();
  let json: unknown;
  for (const field of keyFields.filter(namesKeyPart)) {
    if (view.metadataBytes(i, field) !== undefined) continue;
    let value: string | undefined;
    if (field.startsWith(jsonPrefix)) {
      json ??= jsonIn(view.payload(i));
      const path = field.slice(jsonPrefix.length).split(".");
      value = fieldText(memberAt(json, path))?.toWellFormed();
    } else value = view.metadataValue(i, field.slice(metadataPrefix.length));
    if (value !== undefined) parts.set(field, value);
  }
  return parts;
}

/** The parts as serialized entries of a record's metadata. */
export function keyPartEntries(parts: KeyParts): Uint8Array {
  const entries = new WireWriter();
  for (const [name, value] of parts) {
    entries.uint32(entryTag).fork().uint32(nameTag).string(name)
      .uint32(valueTag).string(value).ldelim();
  }
  return entries.finish();
}

function jsonIn(bytes: Uint8Array): unknown {
  if (bytes.length === 0) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return fieldJson({ bytes, view }, 0, bytes.length);
}
