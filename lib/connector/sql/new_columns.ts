/** Finds the fields of a batch, and the type of each, for `create: true`. */
import type { BatchView } from "../../data/batch_view.ts";
import { fieldJson } from "../../data/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../../data/json_scan.ts";
import { type DataType, unknownType } from "../../table/data_type.ts";
import { joined } from "../../table/widening.ts";
import { createdColumnsMax } from "./limits.ts";
import type { RowOptions } from "./options.ts";

export interface NewColumn {
  readonly name: string;
  readonly type: DataType;
}

const text: DataType = { kind: "string" };
const number: DataType = { kind: "bigDecimal" };
const boolean: DataType = { kind: "boolean" };
const json: DataType = { kind: "json" };

/**
 * The type of the JSON that starts with this byte. Undefined for null, and for 0. A text is never read as
 * a number or a time, because that would change `007`.
 */
export function valueType(first: number): DataType | undefined {
  if (first === 0 || first === 0x6e) return undefined;
  if (first === 0x22) return text;
  if (first <= 0x39) return number;
  return first === 0x74 || first === 0x66 ? boolean : json;
}

/** The fields that records have, in the order in which they appear. `isWanted` chooses among them. */
export function fieldsOf(
  batch: BatchView,
  columns: RowOptions["columns"],
  isWanted: (name: string) => boolean,
): readonly NewColumn[] {
  const types = new Map<string, DataType>();
  const note = (name: string, first: number): void => {
    const known = types.get(name), type = valueType(first) ?? unknownType;
    if (!known && (types.size >= createdColumnsMax || !isWanted(name))) return;
    if (known === type || known?.kind === "mixed") return;
    types.set(name, joined(known ?? unknownType, type));
  };
  const parts = new JsonParts(), { starts, ends } = batch.payloads;
  for (let i = 0; i < batch.count; i++) {
    for (const [name, field] of columns ?? []) {
      try {
        const value = JSON.stringify(field(batch, i));
        if (value !== undefined) note(name, value.charCodeAt(0));
      } catch {
        // `Rows` refuses this record.
      }
    }
    if (columns) continue;
    const flags = scanJson(batch.view, starts[i]!, ends[i]!, parts);
    for (let k = 0; flags & JsonFlag.Object && k < parts.count; k++) {
      const start = parts.nameStarts[k]! - 1, end = parts.nameEnds[k]! + 1;
      const name = fieldJson(batch, start, end) as string;
      note(name, batch.bytes[parts.valueStarts[k]!]!);
    }
  }
  return Array.from(types, ([name, type]) => ({ name, type }));
}
