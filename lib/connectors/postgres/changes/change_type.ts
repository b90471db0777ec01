/** Describes the payloads of changes, with the values as `row_json.ts` writes them. */
import {
  type DataType,
  unknownType,
} from "../../shared/column_types/data_type.ts";
import { typeWithId } from "../../shared/column_types/postgres_types.ts";
import { joined } from "../../shared/column_types/widening.ts";
import type { Column } from "../wire/pgoutput.ts";

interface Table {
  readonly id: number;
  readonly columns: readonly Column[];
}

/** The columns are also at the top, because a function often passes on only the new row. */
export function changeType(tables: readonly Table[]): DataType {
  const row = joinedRows(tables);
  const fields = Object.entries({ before: row, after: row });
  return joined({ kind: "object", fields }, row);
}

/** Joins halves, because each join copies all fields. */
function joinedRows(tables: readonly Table[]): DataType {
  if (tables.length < 2) return tables[0] ? rowType(tables[0]) : unknownType;
  const half = tables.length >> 1;
  return joined(
    joinedRows(tables.slice(0, half)),
    joinedRows(tables.slice(half)),
  );
}

function rowType({ id, columns }: Table): DataType {
  const fields = columns.map(({ name, type, modifier }) =>
    [name, typeWithId(type, modifier)] as const
  );
  return { kind: "object", name: `${id}`, fields };
}
