/**
 * A stored pipeline can have had three logical types of Avro as Base64, without an option. It keeps that
 * form, because its tables and functions expect it. The types that its source has announced show that.
 */
import {
  type DataType,
  isSameType,
  typeAt,
} from "../column_types/data_type.ts";
import type { Schema } from "./message_codec.ts";

/** Returns the schema with the form for this pipeline. Calls `announced` only if the forms differ. */
export async function withKeptBase64(
  schema: Schema,
  typeOf: (schema: Schema) => DataType,
  announced: () => Promise<DataType> | undefined,
): Promise<Schema> {
  if (schema.type !== "avro" || schema.mapping?.base64 !== undefined) {
    return schema;
  }
  const kept = { ...schema, mapping: { ...schema.mapping, base64: true } };
  const type = typeOf(schema), earlier = typeOf(kept);
  const known = !isSameType(type, earlier) && await announced();
  const kinds = known ? kindsAtDifferences(type, earlier, known) : [];
  return kinds.length > 0 && kinds.every((kind) => kind === "bytes")
    ? kept
    : schema;
}

/** What `known` has for each part in which `a` and `b` differ. */
function kindsAtDifferences(
  a: DataType,
  b: DataType,
  known: DataType,
): readonly DataType["kind"][] {
  if (known.kind === "null" || isSameType(a, b)) return [];
  if (a.kind === "object") {
    return a.fields.flatMap(([name, type]) =>
      kindsAtDifferences(type, typeAt(b, [name]), typeAt(known, [name]))
    );
  }
  return "item" in a && "item" in b && "item" in known
    ? kindsAtDifferences(a.item, b.item, known.item)
    : [known.kind];
}
