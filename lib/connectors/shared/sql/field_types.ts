/** The types that `create: true` would choose for a batch, by the steps of `TableKeeper` and without a database. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { Faults } from "../../../core/topology/faults.ts";
import type { DataType } from "../column_types/data_type.ts";
import { nameOfType, typeNamed } from "../column_types/postgres_types.ts";
import { group } from "../contract/option.ts";
import { aliasesOf, type NameRules } from "./column_names.ts";
import { ColumnValues } from "./column_types.ts";
import { draftOf, firstNames } from "./new_columns.ts";
import { rowFields } from "./options.ts";
import { Rows } from "./rows.ts";
import { tableOf } from "./table.ts";

const anyName: NameRules = { isUsable: () => true, fold: (name) => name };

/** Each type has its name in PostgreSQL, which has the most types. `atSource` is what the source has announced. */
export function fieldTypes(
  batch: BatchView,
  atSource: DataType,
): { field: string; type: string }[] {
  const options = { ...group(rowFields).read({}, "", new Faults()), table: "" };
  const names = firstNames(batch, options, anyName, atSource);
  if (names.size === 0) return [];
  const table = tableOf(draftOf(undefined, names, []), options);
  const rows = new Rows(batch, {
    ...table,
    unknownFields: "ignore",
    aliasesOf: (field) => aliasesOf(field, anyName),
  });
  const stored = (type: DataType) =>
    type.kind === "null" ? type : typeNamed(nameOfType(type));
  return table.columns.map((column) => {
    const { type } = new ColumnValues(rows, column, atSource, stored)
      .firstType();
    return { field: names.get(column.name)!, type: nameOfType(type) };
  });
}
