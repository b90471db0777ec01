// Pure: no I/O, no clock, no randomness.
/** Finds a type of PostgreSQL or MySQL for a column that has rows from before and after a migration. */
import { columnHolds } from "../../column_types/column_changes.ts";
import { innermost, isSameType } from "../../column_types/data_type.ts";
import {
  shortName,
  typeNamed,
  withoutSize,
} from "../../column_types/postgres_types.ts";

const integerDigits: Readonly<Record<string, number>> = {
  tinyint: 3,
  smallint: 5,
  mediumint: 8,
  int: 10,
  integer: 10,
  bigint: 20,
};

const integerBits: Readonly<Record<string, number>> = {
  tinyint: 8,
  smallint: 16,
  mediumint: 24,
  int: 32,
  integer: 32,
  bigint: 64,
};

/** The other types whose values a type never changes. */
const exactFor: Readonly<Record<string, readonly string[]>> = {
  double: ["real", "float"],
  datetime: ["date"],
  timestamp: ["date"],
  enum: ["enum"],
};

/** The type that holds the values of both. Undefined if only the values can show that. */
export function commonType(found: string, wanted: string): string | undefined {
  if (storesAsText(found, wanted)) return found;
  if (holds(wanted, found)) return wanted;
  if (holds(found, wanted)) return found;
  const old = partsOf(found);
  const now = partsOf(wanted);
  if (!old.isNumber || !now.isNumber || old.rest !== now.rest) return undefined;
  const scale = Math.max(old.scale, now.scale);
  const size = Math.max(old.digits, now.digits) + scale;
  return `${(now.isDecimal ? now : old).name}(${size},${scale})${now.rest}`;
}

/** True if the column keeps the text of each new value, so it can stay as it is. */
function storesAsText(found: string, wanted: string): boolean {
  if (found === "json") return wanted === "jsonb";
  return /^(long|medium)?text( |$)/.test(found) &&
    /^varchar$| varying$/.test(partsOf(wanted).name);
}

/** The model decides, as it does for a mirror. It lacks MySQL's own types, such as `mediumint`, so their sizes decide. */
function holds(wide: string, narrow: string): boolean {
  if (isInModel(wide) && isInModel(narrow)) {
    return columnHolds(wide, narrow) || addsDefaultSize(wide, narrow);
  }
  const outer = partsOf(wide);
  const inner = partsOf(narrow);
  if (outer.rest !== inner.rest) return false;
  if (outer.isNumber && inner.isNumber) {
    return outer.digits >= inner.digits && outer.scale >= inner.scale &&
      (outer.isDecimal || !inner.isDecimal);
  }
  return outer.name === inner.name && isFinite(outer.size) &&
    outer.size >= inner.size;
}

/** True for `timestamp(6)` beside `timestamp`, and for MariaDB's `bigint(20)` beside `bigint`. */
function addsDefaultSize(sized: string, plain: string): boolean {
  return withoutSize(sized) === plain &&
    isSameType(typeNamed(sized), typeNamed(plain));
}

function isInModel(type: string): boolean {
  return innermost(typeNamed(type)).kind !== "other";
}

/** False if a column of the type `found` stores each value of `wanted` as it is, or refuses it. */
export function canChangeValues(found: string, wanted: string): boolean {
  const old = partsOf(found);
  const now = partsOf(wanted);
  if (old.isNumber && now.isNumber) return now.scale > old.scale;
  if (old.name === "double" && now.name in integerDigits) {
    return now.name === "bigint";
  }
  const isText = /(text|varchar| varying)$/.test(old.name);
  if (isText || exactFor[old.name]?.includes(now.name)) return false;
  return found !== wanted && commonType(found, wanted) !== found;
}

/** True if a column of the type `found` stores the values of `wanted` as they are. */
export function holdsValues(found: string, wanted: string): boolean {
  if (commonType(found, wanted) === found) return true;
  if (/^(long)?text\b/.test(found)) return !/text\b/.test(wanted);
  return /^(double(?!\()|datetime|timestamp|varchar$)/.test(shortName(found)) &&
    !canChangeValues(found, wanted);
}

/** Tells whether a column of the type `found` stores a value of `wanted` as it is. Undefined if only the server knows. */
export function valueTestOf(
  found: string,
  wanted: string,
  isKey = false,
): ((value: string) => boolean) | undefined {
  const { name, size, digits, scale, isDecimal, rest } = partsOf(found);
  const now = partsOf(wanted);
  const isText = /(text|varchar| varying)$/.test(now.name);
  if (!isText && !now.isNumber || `${rest}${now.rest}`.includes("[")) return;
  if (/^varchar$| varying$/.test(name)) {
    // Under another collation, two keys of the source could count as one.
    if (isKey && rest !== now.rest) return;
    const lacksLetters = / (character set|collate) (?!utf8mb4)/.test(found);
    return (value) =>
      !(Array.from(value).length > size) &&
      !(lacksLetters && /\P{ASCII}/u.test(value));
  }
  if (name in integerBits) {
    const wrap = rest?.includes("unsigned") ? BigInt.asUintN : BigInt.asIntN;
    return (value) =>
      /^(0|-?[1-9]\d*)$/.test(value) &&
      wrap(integerBits[name]!, BigInt(value)) === BigInt(value);
  }
  if (!isDecimal || isText || rest) return;
  return (value) => {
    const match = /^-?0?(\d*)(?:\.(\d*?)0*)?$/.exec(value);
    return !!match && match[1]!.length <= digits &&
      (match[2]?.length ?? 0) <= scale;
  };
}

function partsOf(type: string) {
  const [, name = "", sizeText, scaleText, rest] =
    /^(\w+(?: varying)?)(?:\((\d+)(?:,(\d+))?\))?(.*)$/s
      .exec(type.toLowerCase().replace(/ character set \w+/, "")) ?? [];
  const size = Number(sizeText ?? Infinity);
  const isDecimal = name === "numeric" || name === "decimal";
  const isUnbound = isDecimal && !sizeText;
  const scale = isUnbound ? Infinity : Number(scaleText ?? 0);
  const digits = integerDigits[name] ?? (isUnbound ? size : size - scale);
  const isNumber = isDecimal || name in integerDigits;
  return { name, size, scale, digits, isDecimal, isNumber, rest };
}
