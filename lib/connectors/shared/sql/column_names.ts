/**
 * Names the column of a field whose own name is not usable or is taken. The names follow from the field
 * alone, so all runs and routers find the same column. Tables have these names, so the rules never change.
 */
import { checksumName } from "./definitions/names.ts";
import { type ColumnPurpose, copyPurpose } from "./definitions/purposes.ts";
import { createdColumnsMax } from "./limits.ts";

/** What a database asks of the name of a column. */
export interface NameRules {
  isUsable(name: string): boolean;
  /** Two names with the same result are the same column. */
  fold(name: string): string;
}

/** The name of a field's column, unless another column has it. */
export function columnName(
  field: string,
  rules: NameRules,
  purpose: ColumnPurpose,
): string {
  const { before, after } = purpose.reservedName;
  const names = field === "" ? ["unnamed"] : [field, before + field + after];
  return names.find((name) => isUsable(name, rules)) ??
    checksumName(field, purpose);
}

/** The name for the new column of a field beside the `others`. Undefined if it can get none. */
export function newColumnName(
  field: string,
  others: readonly string[],
  rules: NameRules,
): string | undefined {
  return namesFor(field, rules).find((name) => canName(name, others, rules));
}

/** The columns that a field can have besides one with its own name. The first that exists counts. */
export function aliasesOf(field: string, rules: NameRules): readonly string[] {
  return namesFor(field, rules).filter((name) => name !== field).reverse();
}

/** True if a new column can have exactly this name. */
export function canName(
  name: string,
  others: readonly string[],
  rules: NameRules,
): boolean {
  const folded = rules.fold(name);
  return others.length < createdColumnsMax && isUsable(name, rules) &&
    !others.some((other) =>
      other.length === name.length && rules.fold(other) === folded
    );
}

/** The names that a sink can give the column of a field. The best is first. */
function namesFor(field: string, rules: NameRules): readonly string[] {
  const best = columnName(field, rules, copyPurpose);
  const spare = checksumName(field, copyPurpose);
  return best === spare ? [best] : [best, spare];
}

function isUsable(name: string, rules: NameRules): boolean {
  return name.isWellFormed() && !name.includes("\0") && rules.isUsable(name);
}
