/** Options that name parts of a record, such as `json.customer.id`, `metadata.tier` or `key`. */
import {
  fieldNamed,
  plainFieldNames,
  type RecordField,
} from "../../../core/records/field.ts";
import { checked, mapping, type Option, parsed } from "./option.ts";

export const recordField: Option<RecordField> = parsed(
  `must be json.PATH, metadata.NAME, or one of ${plainFieldNames.join(", ")}`,
  (name) => typeof name === "string" ? fieldNamed(name) : undefined,
  { kind: "part" },
);

/** Columns or fields, each with the part of the record that it gets. */
export const recordFields: Option<ReadonlyMap<string, RecordField>> = checked(
  mapping(recordField),
  ({ size }, path, faults) => {
    if (size > 0) return;
    const rule = "must have at least one name";
    faults.addDescription(path, { rule, found: "none" });
  },
);

export function hasIdempotencyKey(
  fields: ReadonlyMap<string, RecordField> | undefined,
): boolean {
  return [...fields?.values() ?? []].includes(fieldNamed("idempotency_key")!);
}

/** True if columns with these values read the payload as JSON. By default they get its fields. */
export function readsJson(
  columns: ReadonlyMap<string, RecordField> | undefined,
): boolean {
  return columns?.values().some(({ jsonPath }) => jsonPath) ?? true;
}
