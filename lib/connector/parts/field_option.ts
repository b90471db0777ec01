/** Options that name parts of a record, such as `json.customer.id`, `metadata.tier` or `key`. */
import {
  fieldNamed,
  plainFieldNames,
  type RecordField,
} from "../../data/field.ts";
import { mapping, type Option, parsed } from "../option.ts";

export const recordField: Option<RecordField> = parsed(
  `must be json.PATH, metadata.NAME, or one of ${plainFieldNames.join(", ")}`,
  (name) => typeof name === "string" ? fieldNamed(name) : undefined,
);

/** Columns or fields, each with the part of the record that it gets. */
export const recordFields: Option<ReadonlyMap<string, RecordField>> = (
  value,
  path,
  faults,
) => {
  const before = faults.count;
  const fields = mapping(recordField)(value, path, faults);
  if (fields.size === 0 && faults.count === before) {
    faults.addDescription(path, "must have at least one name, found none");
  }
  return fields;
};
