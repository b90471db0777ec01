/** The types of the columns that `create: true` makes, and the comments that mark them. Tables store both. */
import {
  type ByType,
  type DataType,
  decimalType,
  entryFor,
  fitsDigits,
  unknownType,
} from "../../shared/column_types/data_type.ts";
import { noteIn, noteOf } from "../../shared/column_types/usual_type.ts";
import type { ChosenType } from "../../shared/sql/table.ts";
import { textType } from "../../shared/sql/table_change.ts";

/** TIMESTAMP ends in 2038, and MySQL's JSON rounds numbers. So neither is used. */
const named: ReadonlyMap<string, DataType> = new Map<string, DataType>([
  ["null", unknownType],
  ["text", textType],
  ["tinyint(1)", { kind: "boolean" }],
  ["int", { kind: "int" }],
  ["bigint", { kind: "long" }],
  ["double", { kind: "double" }],
  ["longblob", { kind: "bytes", isHex: true }],
  ["date", { kind: "time", form: "date", digits: 0 }],
  ["time(6)", { kind: "time", form: "clock", digits: 6 }],
  ["datetime(6)", { kind: "time", form: "local", digits: 6 }],
  ["datetime(6) in UTC", { kind: "time", form: "instant", digits: 6 }],
]);

const names: ByType<string> = {
  null: "null",
  boolean: "tinyint(1)",
  ...{ tiny: "int", utiny: "int", short: "int", ushort: "int", int: "int" },
  ...{ uint: "bigint", long: "bigint", ulong: "decimal(20,0)" },
  ...{ float: "double", double: "double", bigDecimal: "double" },
  bytes: "longblob",
  ...{ date: "date", clock: "time(6)", local: "datetime(6)" },
  instant: "datetime(6) in UTC",
};

export function typeName(type: DataType): string {
  if (type.kind === "number") {
    if (type.isInteger || type.isDouble) {
      return type.isInteger ? "bigint" : "double";
    }
    return type.scale === 0 ? "decimal(65,0)" : "text";
  }
  return type.kind === "decimal" && fitsDigits(type, 65) && type.scale <= 30
    ? `decimal(${type.digits + type.scale},${type.scale})`
    : entryFor(names, type) ?? "text";
}

export function columnType(type: DataType): DataType {
  return typeNamed(typeName(type))!;
}

function typeNamed(name: string): DataType | undefined {
  const [, digits, scale] = /^decimal\((\d+),(\d+)\)$/.exec(name) ?? [];
  return digits ? decimalType(+digits, +scale!) : named.get(name);
}

export function commentOf(chosen: ChosenType): string {
  const { type, spelling } = chosen, note = noteOf(chosen, typeName);
  return `Conveyor chose the type ${typeName(type)}${
    spelling ? ` for values like ${spelling}` : ""
  }, and changes it if a value needs that${note ? ` (${note})` : ""}`;
}

/** Undefined if the comment is no mark. */
export function chosenIn(comment: string): ChosenType | undefined {
  const [, name = "", spelling, note] =
    /^Conveyor chose the type (.+?)(?: for values like ([\w:.+ -]+))?, and changes it(?:.* needs that \((.+)\))?/
      .exec(comment) ?? [];
  const type = typeNamed(name);
  return type && { type, spelling, ...noteIn(note, typeNamed) };
}

/** The type as SQL. Undefined for text, whose type depends on the key. */
export function sqlTypeOf(type: DataType): string | undefined {
  const name = typeName(type);
  return /^(null|text)$/.test(name) ? undefined : name.replace(" in UTC", "");
}

/** Follows the mark of a column that has become text, until its values have their spelling. */
export const unfinishedMark = ". Its values are being rewritten";
