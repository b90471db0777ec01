/** Finds the first value of a write that its column would change, and the type that holds it. */
import type {
  Refusal,
  StoredRow,
  StoreTable,
} from "../../shared/mirror/versions/store.ts";
import type { Columns } from "./columns.ts";
import {
  chosenHolderOf,
  holderOf,
  innerType,
  modification,
  typeOf,
  widerType,
} from "./layout.ts";
import type { ClickHouseStore } from "./store.ts";

/** `lines` has the texts of each row. */
export function misfitIn(
  store: ClickHouseStore,
  { target, source, columns, chosen }: StoreTable,
  found: Columns,
  rows: readonly StoredRow[],
  lines: readonly (readonly (string | null)[])[],
): Refusal | undefined {
  for (const [n, name] of columns.entries()) {
    const { type, isKey } = found.get(name)!, inner = innerType(type);
    const column = source.columns.find(([each]) => each === name);
    const isChosen = column && chosen?.some(([each]) => each === name);
    const holds = isChosen
      ? chosenHolderOf(inner, column, isKey)
      : holderOf(inner) ?? (() => true);
    const at = lines.findIndex((line) => line[n] !== null && !holds(line[n]!));
    if (at < 0) continue;
    const wider = isChosen
      ? typeOf(column, isKey)
      : widerType(inner, column, lines.flatMap((line) => line[n] ?? []));
    const table = store.sqlNameOf(target);
    const widening = `ALTER TABLE ${table} ${modification(name, type, wider)}`;
    return {
      row: rows[at]!,
      reason: `the column ${JSON.stringify(name)} needs the type ${wider}`,
      misfit: isChosen
        ? {
          ...{ column: name, type, text: lines[at]![n]! },
          wayOut: `Or run at the target: ${
            isKey ? `DROP TABLE ${table}` : widening
          }`,
        }
        : undefined,
      mend: async () => {
        if (isKey) await store.editor.changeKey(target, name, name, wider);
        else await store.change(widening);
        await store.describe(target);
        store.warn(target, name, wider);
      },
    };
  }
}
