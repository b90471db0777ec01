/** The options that make a copy of MySQL fit an application, and the types that they choose. */
import type {
  SourceColumn,
  TableNotice,
} from "../../../core/records/table_change.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { nameOfType } from "../../shared/column_types/postgres_types.ts";
import type { Facts } from "../../shared/contract/facts.ts";
import {
  choice,
  flag,
  optional,
  text,
  type ValuesOf,
} from "../../shared/contract/option.ts";

export const fittingFields = {
  lower_case: optional(
    flag,
    "For a mirror of MySQL: writes A to Z in names in lower case.",
    { default: false },
  ),
  tinyint1: optional(
    choice("boolean"),
    "For a mirror of MySQL: the type of new columns for `tinyint(1)`.",
    { unset: "`smallint`" },
  ),
  unsigned_bigint: optional(
    choice("bigint"),
    "For a mirror of MySQL: the type for `bigint unsigned`, `bit(64)` and `decimal(20,0)`.",
    { unset: `\`${nameOfType({ kind: "ulong" })}\`` },
  ),
  time_zone: optional(
    text('must be "UTC" or a zone such as "Europe/Berlin"', isZone),
    "For a mirror of MySQL: the [zone](../mirror.md#times-without-a-zone) of `datetime`, which becomes `timestamptz`.",
  ),
};

export type Fitting = Partial<ValuesOf<typeof fittingFields>>;

/** The options that are set, as YAML. Targets store this text, so its form never changes. */
export function fittingText(options: Fitting): string | undefined {
  return (Object.keys(fittingFields) as (keyof Fitting)[])
    .flatMap((name) => options[name] ? `${name}: ${options[name]}` : [])
    .join(", ") || undefined;
}

/** A source in PostgreSQL also has names and types in its partitions and rules, which would not follow. */
export function fittingFacts(options: Fitting): Facts {
  const text = fittingText(options);
  return text ? { needsSource: { name: "mysql", options: text } } : {};
}

const time = { kind: "time", digits: 6 } as const;
const choices: readonly (readonly [keyof Fitting, DataType, DataType])[] = [
  ["unsigned_bigint", { kind: "ulong" }, { kind: "long" }],
  ["time_zone", { ...time, form: "local" }, { ...time, form: "instant" }],
];

/** The type that the target plans with. Values are still checked as those of the source's type. */
export function fittedType(type: string, options: Fitting): string {
  const [, , to] =
    choices.find(([name, from]) =>
      options[name] && nameOfType(from) === type
    ) ??
      [];
  return to ? nameOfType(to) : type;
}

/**
 * The columns as the mirror creates them. The binlog does not tell a flag from another `tinyint`, so only a new
 * column becomes a `boolean`. From then on it counts as a type that the target's owner has chosen.
 */
export function createdColumns(
  columns: readonly SourceColumn[],
  { details }: Pick<TableNotice, "details">,
  { tinyint1 }: Fitting,
): SourceColumn[] {
  return columns.map((column, at) =>
    tinyint1 && details?.[at]?.isFlag ? [column[0], tinyint1] : column
  );
}

/** As the server folds a name without quotes. It leaves other letters as they are. */
export function folded(name: string, { lower_case }: Fitting): string {
  return lower_case ? name.replace(/[A-Z]+/g, (it) => it.toLowerCase()) : name;
}

/** The server reads `CET` as a fixed offset, and `+02:00` as west of Greenwich. */
function isZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat("en", { timeZone: name });
    return name === "UTC" || name.includes("/");
  } catch {
    return false;
  }
}
