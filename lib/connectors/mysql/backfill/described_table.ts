/** A table with the texts that its records and its notice have, for changes and copied rows alike. */
import type { CopiedTable } from "../../shared/mirror/backfill/records.ts";
import {
  type SourceColumn,
  type TableNotice,
  tableText,
} from "../../../core/records/table_change.ts";
import { planColumn } from "../../shared/sql/definitions/plan.ts";
import { mirrorPurpose } from "../../shared/sql/definitions/purposes.ts";
import type { Admitted, Shape } from "./admission.ts";
import { declaredType, typeNames } from "../type_names.ts";
import { type CopyState, noteOf } from "./copy_state.ts";

export interface DescribedTable extends CopiedTable {
  readonly notice: TableNotice;
}

export function describeTable(
  state: CopyState,
  table: Admitted<Shape>,
): DescribedTable {
  const { id, schema, name, key, columns, excluded } = table,
    seen = state.tables[id]!;
  return {
    id,
    name: `${schema}.${name}`,
    text: tableText({
      ...{
        origin: state.origin,
        database: schema,
        id: `${id}`,
        schema,
        name,
        key,
      },
      columns: columns.map((it) => planColumn(it, mirrorPurpose))
        .map(({ name, type }): SourceColumn => [name, type]),
    }),
    notice: {
      kind: "table",
      types: [],
      details: columns.map(({ name, type, size, definition }) => {
        const { id, fill, isFlag: wasAddedAsFlag } = noteOf(seen, name),
          declared = declaredType(type, size);
        const isFlag = definition?.startsWith("tinyint(1)") ??
          (wasAddedAsFlag && type === typeNames.short);
        return {
          id,
          ...fill !== undefined && { fill },
          ...declared && { declared },
          ...isFlag && { isFlag },
        };
      }),
      excluded: excluded.map((name) => ({ id: noteOf(seen, name).id, name })),
    },
  };
}
