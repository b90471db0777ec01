/** Explains a missing part of a record, if the record has it in another case: `json.ID` for `json.id`. */
import { quote } from "../../../../base/errors.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import {
  memberAt,
  payloadJson,
  type RecordField,
} from "../../../../core/records/field.ts";

/** A sentence that names both spellings. It never throws, because a write can ask after its commit. */
export function otherCaseNote(
  field: RecordField,
  batch: BatchView,
  i: number,
): string | undefined {
  try {
    const found = otherSpelling(field, batch, i);
    return found &&
      `The input has ${
        quote(found)
      }, which differs from ${field.part} only in case`;
  } catch {
    // The payload cannot be parsed.
    return undefined;
  }
}

function otherSpelling(
  field: RecordField,
  batch: BatchView,
  i: number,
): string | undefined {
  const { part = "", jsonPath } = field;
  const [root, ...rest] = part.split(".");
  if (rest.length === 0 || field(batch, i) !== undefined) return undefined;
  const path = jsonPath
    ? pathInAnyCase(payloadJson(batch, i), jsonPath)
    : pathInAnyCase(batch.metadata(i), [rest.join(".")]);
  return path && [root, ...path].join(".");
}

function pathInAnyCase(
  value: unknown,
  [wanted, ...rest]: readonly string[],
): string[] | undefined {
  if (wanted === undefined) return [];
  if (typeof value !== "object" || value === null) return undefined;
  for (const name of Object.keys(value)) {
    if (name.toLowerCase() !== wanted.toLowerCase()) continue;
    const inner = pathInAnyCase(memberAt(value, [name]), rest);
    if (inner) return [name, ...inner];
  }
}
