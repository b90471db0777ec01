// Pure: no I/O, no clock, no randomness.
/**
 * Names the column of a field whose own name is not usable or is taken. The names follow from the field
 * alone, so all runs and routers find the same column. Tables have these names, so the rules never change.
 */
import { crc32c } from "../base/crc32c.ts";
import { copyPurpose, unreservedName } from "./definitions/purposes.ts";
import { columnStemBytesMax, createdColumnsMax } from "./limits.ts";

/** What a database asks of the name of a column. */
export interface NameRules {
  isUsable(name: string): boolean;
  /** Two names with the same result are the same column. */
  fold(name: string): string;
}

const encoder = new TextEncoder();

/** The name for the new column of a field beside the `others`. Undefined if it can get none. */
export function newColumnName(
  field: string,
  others: readonly string[],
  rules: NameRules,
): string | undefined {
  return [plainName(field, rules), checksumName(field)]
    .find((name) => name !== undefined && canName(name, others, rules));
}

/** The columns that a field can have besides one with its own name. The first that exists counts. */
export function aliasesOf(field: string, rules: NameRules): readonly string[] {
  const plain = plainName(field, rules) ?? field;
  return [checksumName(field), ...plain === field ? [] : [plain]];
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

function plainName(field: string, rules: NameRules): string | undefined {
  const names = field === ""
    ? ["unnamed"]
    : [field, unreservedName(field, copyPurpose)];
  return names.find((name) => isUsable(name, rules));
}

/** The start of the field's name, and a checksum of all of it. */
function checksumName(field: string): string {
  const text = field.slice(0, columnStemBytesMax + 1).toWellFormed()
    .replaceAll("\0", "_");
  const { read } = encoder.encodeInto(text, new Uint8Array(columnStemBytesMax));
  const checksum = crc32c(encoder.encode(JSON.stringify(field)));
  return `${text.slice(0, read)}_${checksum.toString(16).padStart(8, "0")}`;
}

function isUsable(name: string, rules: NameRules): boolean {
  return name.isWellFormed() && !name.includes("\0") && rules.isUsable(name);
}
