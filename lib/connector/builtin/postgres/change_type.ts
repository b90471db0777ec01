/** Describes the payloads of changes, with the values as `row_json.ts` writes them. */
import {
  type DataType,
  decimalType,
  joined,
  unknownType,
} from "../../../table/data_type.ts";
import type { Column } from "./pgoutput.ts";

const text: DataType = { kind: "string" };
const numeric = 1700;

/** By their ids. The other types are texts. */
const types = new Map<number, DataType>([
  [16, { kind: "boolean" }],
  [17, { kind: "bytes", isHex: true }],
  [20, { kind: "long" }],
  [21, { kind: "int" }],
  [23, { kind: "int" }],
  [114, { kind: "json" }],
  [700, { kind: "float" }],
  [701, { kind: "double" }],
  [1082, { kind: "time", form: "date", digits: 0 }],
  [1083, { kind: "time", form: "clock", digits: 6 }],
  [1114, { kind: "time", form: "local", digits: 6 }],
  [1184, { kind: "time", form: "instant", digits: 6 }],
  [3802, { kind: "json" }],
]);

interface Table {
  readonly id: number;
  readonly columns: readonly Column[];
}

/** The columns are also at the top, because a function often passes on only the new row. */
export function changeType(tables: readonly Table[]): DataType {
  const row = tables.map(rowType)
    .reduce((all, each) => joined(all, each), unknownType);
  const fields = Object.entries({ before: row, after: row });
  return joined({ kind: "object", fields }, row);
}

function rowType({ id, columns }: Table): DataType {
  const fields = columns.map((each) => [each.name, typeOf(each)] as const);
  return { kind: "object", name: `${id}`, fields };
}

function typeOf({ type, modifier }: Column): DataType {
  if (type !== numeric) return types.get(type) ?? text;
  if (modifier < 0) return { kind: "mixed" };
  // The scale has 11 bits with a sign. A negative scale looks too large, and is not used.
  return decimalType(modifier - 4 >> 16, modifier - 4 & 0x7ff);
}
