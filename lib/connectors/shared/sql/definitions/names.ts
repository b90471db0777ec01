/** Fits names into the length that each database takes, and names indexes and keys. Targets have these names, so they never change. */
import { crc32c } from "../../../../base/crc32c.ts";
import { digest } from "../../contract/digest.ts";
import { ruleNameBytesMax } from "../limits.ts";
import { type ColumnPurpose, copyPurpose, type Purpose } from "./purposes.ts";
import { columnsOf, type Rule } from "./rules.ts";

/** Bytes of a source's name in a name that ends with a checksum. The rest is cut. */
const columnStemBytesMax = 54;

const encoder = new TextEncoder();

/** The first name for a rule that `isTaken` allows. With `isOwn`, its name at the source comes first. */
export function ruleName(
  table: string,
  rule: Rule,
  isOwn: boolean,
  purpose: Purpose,
  isTaken: (name: string) => boolean,
): string {
  const fitted = (stem: string, suffix = "") =>
    purpose.cutsRuleNames
      ? startOf(stem, ruleNameBytesMax - suffix.length) + suffix
      : boundedName(stem + suffix, purpose);
  if (isOwn && !isTaken(fitted(rule.name))) return fitted(rule.name);
  const ending = rule.kind !== "index" ? "fkey" : rule.isUnique ? "key" : "idx";
  const words = purpose.namesByColumns && !isOwn
    ? [...columnsOf(rule), ending]
    : [rule.name];
  const stem = [table, ...words].join("_");
  let name = fitted(stem);
  for (let count = 2; isTaken(name); count++) name = fitted(stem, `_${count}`);
  return name;
}

/**
 * A copied index or key keeps its name, so that later migrations find it. `taken` has the names in lower case that it
 * competes with, and gets the new one. A name that is taken, or is that of a column, begins with its table's.
 */
export function freeName(
  table: string,
  rule: Rule,
  taken?: Set<string>,
): string {
  const isOwn = rule.name !== "" &&
    !(taken && rule.name === columnsOf(rule)[0]);
  const isTaken = (name: string) => !!taken?.has(name.toLowerCase());
  const name = ruleName(table, rule, isOwn, copyPurpose, isTaken);
  taken?.add(name.toLowerCase());
  return name;
}

/** The name itself, unless it is too long. */
export function boundedName(name: string, purpose: ColumnPurpose): string {
  return startOf(name, ruleNameBytesMax) === name
    ? name
    : checksumName(name, purpose);
}

/** The start of a name, and a checksum of all of it. */
export function checksumName(name: string, purpose: ColumnPurpose): string {
  const start = startOf(name, columnStemBytesMax).toWellFormed()
    .replaceAll("\0", "_");
  const checksum = purpose.checksum === "sha256"
    ? digest([name]).slice(0, 8)
    : crc32c(encoder.encode(JSON.stringify(name))).toString(16);
  return `${start}_${checksum.padStart(8, "0")}`;
}

export function startOf(name: string, bytes: number): string {
  // No unit of UTF-16 needs more than three bytes.
  if (3 * name.length <= bytes) return name;
  return name.slice(0, encoder.encodeInto(name, new Uint8Array(bytes)).read);
}
