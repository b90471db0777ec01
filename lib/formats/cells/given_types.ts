/** What the option `types` says about the columns of an input. */
import { type DataType, decimalType } from "../../table/data_type.ts";
import { inferredDigitsMax } from "../../table/limits.ts";

export interface ColumnRule extends Spelling {
  /** Undefined for `infer` and `auto`. */
  readonly type: DataType | undefined;
  readonly nulls?: readonly string[] | undefined;
  readonly keep_empty?: boolean | undefined;
  readonly written?: WrittenRule | undefined;
}

/** A rule as the option has it. */
export interface WrittenRule extends Spelling {
  readonly type: string;
  readonly nulls?: readonly string[] | undefined;
}

export interface Spelling {
  /** For a date or a time that is not in ISO 8601. */
  readonly format?: string | undefined;
  /** True if the format of a `timestamptz` has no offset. */
  readonly utc?: boolean | undefined;
  readonly decimal_comma?: boolean | undefined;
  readonly thousands?: string | undefined;
  readonly unit?: string | undefined;
  readonly accounting?: boolean | undefined;
}

/** By the name of the column. */
export type GivenTypes = ReadonlyMap<string, ColumnRule>;

/** The name that stands for all columns that have no rule of their own. */
export const otherColumns = "*";

const named = new Map<string, DataType>([
  ["text", { kind: "string" }],
  ["integer", { kind: "long" }],
  ["decimal", { kind: "bigDecimal" }],
  ["double", { kind: "double" }],
  ["boolean", { kind: "boolean" }],
  ["date", { kind: "time", form: "date", digits: 0 }],
  ["time", { kind: "time", form: "clock", digits: 6 }],
  ["timestamp", { kind: "time", form: "local", digits: 6 }],
  ["timestamptz", { kind: "time", form: "instant", digits: 6 }],
  ["uuid", { kind: "uuid" }],
  ["json", { kind: "json" }],
]);

export const typeNames = ["auto", "infer", ...named.keys(), "decimal(10,2)"];

export function givenType(name: string): DataType | undefined {
  const [, precision, scale] = /^decimal\(([1-9]\d?), ?(\d\d?)\)$/.exec(name)
    ?.map(Number) ?? [];
  return precision! <= inferredDigitsMax && scale! <= precision!
    ? decimalType(precision!, scale!)
    : named.get(name);
}
