/** Finds the fields of a batch, and the kind of value that each has, for `create: true`. */
import type { BatchView } from "../../data/batch_view.ts";
import { fieldJson } from "../../data/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../../data/json_scan.ts";
import { createdColumnsMax } from "./limits.ts";
import type { RowOptions } from "./options.ts";

/** With `any`, the values have several kinds, or all are null. */
export type ValueKind = "text" | "number" | "boolean" | "json" | "any";

export interface NewColumn {
  readonly name: string;
  readonly kind: ValueKind;
}

/** The kind of the JSON that starts with this byte. Undefined for null, and for 0. */
export function kindOf(first: number): ValueKind | undefined {
  if (first === 0 || first === 0x6e) return undefined;
  if (first === 0x22) return "text";
  if (first <= 0x39) return "number";
  return first === 0x74 || first === 0x66 ? "boolean" : "json";
}

/** The fields that records have, in the order in which they appear. `isWanted` chooses among them. */
export function fieldsOf(
  batch: BatchView,
  columns: RowOptions["columns"],
  isWanted: (name: string) => boolean,
): readonly NewColumn[] {
  const kinds = new Map<string, ValueKind | undefined>();
  const note = (name: string, first: number): void => {
    const isNew = !kinds.has(name);
    if (isNew && (kinds.size >= createdColumnsMax || !isWanted(name))) return;
    const known = kinds.get(name), kind = kindOf(first) ?? known;
    kinds.set(name, !known || known === kind ? kind : "any");
  };
  const parts = new JsonParts(), { starts, ends } = batch.payloads;
  for (let i = 0; i < batch.count; i++) {
    for (const [name, field] of columns ?? []) {
      try {
        const json = JSON.stringify(field(batch, i));
        if (json !== undefined) note(name, json.charCodeAt(0));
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
  return Array.from(kinds, ([name, kind = "any"]) => ({ name, kind }));
}
