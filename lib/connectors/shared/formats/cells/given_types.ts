// Pure: no I/O, no clock, no randomness.
/** What the option `types` says about the columns of an input. */
import { Code, ConveyorError } from "../../../../base/errors.ts";
import { optionText } from "../../../../base/option_words.ts";
import { type DataType, decimalType } from "../../column_types/data_type.ts";
import { inferredDigitsMax } from "../../column_types/limits.ts";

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

export function isAuto({ written }: ColumnRule): boolean {
  return written?.type === "auto";
}

/** Follows the words that ask for `types`. */
export const typesReason =
  'because the cells of CSV or a sheet do not go only into tables, and "19.90" + 5 is "19.905"';

export function typesAdvice(): string {
  const [auto, text] = ["auto", "text"].map((type) =>
    optionText("source", "types", type)
  );
  return `For numbers, booleans and dates, set ${auto}. For texts, set ${text}`;
}

/** A reader calls this before its first cell. A pipeline whose user must choose the types has `types: {}`. */
export function requireTypes(types: GivenTypes | undefined): void {
  if (types?.size !== 0) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `the source needs "types", ${typesReason}. To keep any stored keys of dedupe or totals, name only other columns in "types". A new pipeline has a choice. ${typesAdvice()}`,
  );
}
