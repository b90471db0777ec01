// Pure: no I/O, no clock, no randomness.
/**
 * Says which values of the source a column with another type takes without loss. The server rounds digits, trims
 * spaces and guesses units without an error, so a value passes only if a rule here proves it.
 */
import type { SourceColumn } from "../../../core/records/table_change.ts";
import { takesAll } from "../../shared/column_types/column_changes.ts";
import {
  type DataType,
  entryFor,
  integers,
  isFloat,
  isInteger,
  isNumeric,
} from "../../shared/column_types/data_type.ts";
import { withoutZeros } from "../../shared/column_types/number_text.ts";
import {
  otherForms,
  typeNamed,
} from "../../shared/column_types/postgres_types.ts";
import { floatKeeps, significand } from "../../shared/sql/precision.ts";
import { isRepeatedLater, isSkipped } from "./skipped_times.ts";
import type { TargetColumn } from "./target_table.ts";

export interface Conversion {
  /** True if the column keeps the value of this text of the source. */
  readonly takes: (text: string) => boolean;
  /** SQL for the value of a text. Without it, the column's type reads the text. */
  readonly cast?: ((text: string) => string) | undefined;
  /** Set if the type reads the text too, in a session with this time zone. */
  readonly zone?: string | undefined;
  /** SQL for the source's value of a stored one, if only the server knows it. */
  readonly back?: ((value: string) => string) | undefined;
  /** The texts that the source may have for the stored text of a key. */
  readonly spellings?: (stored: string) => readonly string[];
}

/** What a rule decides by. Two keys must never become one, and `verify` must find the source's key again. */
interface Pair {
  readonly from: DataType;
  readonly to: DataType;
  readonly column: TargetColumn;
  readonly isKey: boolean;
  /** Of the times that have none. */
  readonly zone: string;
}

/** The options of the mirror that the rules depend on. */
export interface Reading {
  readonly time_zone?: string | undefined;
  readonly bytes_as_text?: boolean | undefined;
}

/** Undefined if the column takes all values as they are. */
export function conversionOf(
  source: SourceColumn,
  column: TargetColumn,
  isKey: boolean,
  { time_zone: zone = "UTC", bytes_as_text }: Reading,
): Conversion | undefined {
  const [, own, base = own] = source;
  const [from, to] = [typeNamed(base), typeNamed(column.baseType)];
  const decoded = bytes_as_text && needsDecoding(base, column) &&
    decodingRule({ from, to, column, isKey, zone });
  if (decoded) return decoded;
  if (takesAll(column.type, source) || takesAll(column.baseType, source)) {
    return undefined;
  }
  // The server refuses a value that does not fit the size of a type such as `vector(3)`.
  if (
    to.kind === "other" && !/^(character|interval)$/.test(to.name) &&
    to.name === own.replace(/\(.*\)/, "")
  ) return undefined;
  return ruleFor({ from, to, column, isKey, zone }) || { takes: () => false };
}

/** SQL for the value that a column gets for a text. */
export function valueSql(
  text: string,
  { plainType }: TargetColumn,
  conversion: Conversion | undefined,
): string {
  return conversion?.cast
    ? `(${conversion.cast(text)})::${plainType}`
    : `${text}::${plainType}`;
}

/** True if COPY can write the columns, because their types read the source's texts. */
export function canCopy(
  conversions: readonly (Conversion | undefined)[],
): boolean {
  return conversions.every((it) => !it?.cast || it.zone);
}

/** True if an interval takes the source's integers as soon as its comment names their unit. */
export function needsUnit(type: string, column: TargetColumn): boolean {
  return column.baseType === "interval" && isInteger(typeNamed(type)) &&
    !unitOf(column);
}

/** True if the option `bytes_as_text` would let the column take the source's type. */
export function needsDecoding(type: string, column: TargetColumn): boolean {
  return typeNamed(type).kind === "bytes" && isForTexts(column);
}

function isForTexts({ labels, baseType }: TargetColumn): boolean {
  const type = typeNamed(baseType);
  return labels.length > 0 || isString(type) || type.kind === "json" ||
    type.kind === "other" && isCaseless(type.name);
}

type Rule = Conversion | false | undefined;

function ruleFor(pair: Pair): Rule {
  const { from, to, column: { labels }, isKey } = pair;
  if (to.kind === "list") return listRule(pair);
  if (labels.length > 0) return { takes: (text) => labels.includes(text) };
  if (isNumeric(to)) return numberRule(pair);
  switch (to.kind) {
    case "string":
      // Bytes arrive as hex digits, which are not their text.
      return from.kind !== "bytes" &&
        { takes: (text) => hasAtMost(text, to.length) };
    case "boolean":
      return isInteger(from)
        ? { ...matching(/^[01]$/), spellings: (it) => [`${+(it === "true")}`] }
        : !isKey && matching(/^([01tf]|true|false)$/);
    case "uuid":
      return uuidRule(pair);
    case "json":
      return !isKey && from.kind !== "bytes" &&
        { takes: (text) => isJson(text, pair.column.plainType) };
    case "bytes":
      return isString(from) && {
        takes: () => true,
        cast: (text) => `convert_to(${text}, 'UTF8')`,
        spellings: (it) => [decoder.decode(Uint8Array.fromHex(it.slice(2)))],
      };
    case "time":
      return timeRule(pair, to);
    case "other":
      return otherRule(pair, to);
    default:
      return undefined;
  }
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const strictDecoder = new TextDecoder("utf-8", {
  ignoreBOM: true,
  fatal: true,
});

/** Bytes that are UTF-8 go into a column of texts, labels or JSON as that text. No text has the character 0. */
function decodingRule(pair: Pair): Rule {
  const rule = ruleFor({ ...pair, from: { kind: "string" } });
  return rule && {
    takes(hex) {
      try {
        const text = strictDecoder.decode(Uint8Array.fromHex(hex.slice(2)));
        return !text.includes("\0") && rule.takes(text);
      } catch {
        return false;
      }
    },
    cast: (hex) => `convert_from(${hex}::bytea, 'UTF8')`,
    spellings: (it) => [`\\x${new TextEncoder().encode(it).toHex()}`],
  };
}

const number = /^-?(0|[1-9]\d*)(?:\.(\d+))?(?:e([-+]?\d+))?$/;

function numberRule({ from, to, isKey }: Pair): Rule {
  if (from.kind === "boolean") {
    return { takes: () => true, cast: (text) => `${text}::boolean::int` };
  }
  if (!isNumeric(from) && !isString(from)) return undefined;
  const { bits } = entryFor(integers, to) ?? {};
  if (bits) {
    return {
      takes: (text) => {
        const whole = isString(from) ? text : withoutZeros(text);
        return /^(0|-?[1-9]\d*)$/.test(whole) &&
          BigInt.asIntN(bits, BigInt(whole)) === BigInt(whole);
      },
      cast: isInteger(from) ? undefined : (text) => `${text}::numeric`,
    };
  }
  if (isKey && (isString(from) || isFloat(to))) return undefined;
  const takes = (text: string): boolean => {
    const [, whole, fraction = "", exponent = 0] = number.exec(text) ?? [];
    if (!whole) return /^(NaN|-?Infinity)$/.test(text);
    const digits = significand(text);
    if (digits === "" || to.kind === "bigDecimal") return true;
    if (to.kind === "decimal") {
      const before = whole.length + Number(exponent) -
        (whole + fraction).search(/[1-9]/);
      return before <= to.digits && digits.length - before <= to.scale;
    }
    return floatKeeps(text, to.kind === "float");
  };
  return { takes, spellings: (it) => [withoutZeros(it)] };
}

function uuidRule({ from, isKey }: Pair): Rule {
  const digitsOf = (stored: string): string => stored.replaceAll("-", "");
  if (from.kind === "bytes") {
    return {
      ...matching(/^\\x[\da-f]{32}$/),
      cast: (text) => `substr(${text}, 3)`,
      spellings: (it) => [`\\x${digitsOf(it)}`],
    };
  }
  const form = /^([\da-f]{32}|[\da-f]{8}(-[\da-f]{4}){4}[\da-f]{8})$/;
  return isString(from) && {
    ...matching(isKey ? form : new RegExp(form, "i")),
    spellings: (it) => [it, digitsOf(it)],
  };
}

const day = String.raw`\d{4,}-\d\d-\d\d`;
const clock = String.raw`([01]\d|2[0-3]):[0-5]\d:[0-5]\d`;

/**
 * By default a time without a zone counts as UTC, as the frameworks store it. The server moves a time that the clocks
 * skip, so that two keys could become one. Of two instants with the same local time it always takes the later one.
 */
function timeRule(
  { from, isKey, zone }: Pair,
  { form, digits }: DataType & { kind: "time" },
): Rule {
  if (from.kind !== "time" && !isString(from)) return undefined;
  const isTextKey = isKey && from.kind !== "time";
  if (form === "clock") {
    // Whole seconds have only one spelling.
    return matching(
      new RegExp(`^${clock}${isTextKey ? "" : fraction(digits)}$`),
    );
  }
  if (isTextKey) return undefined;
  const time = (form === "date" ? "00:00:00" : clock) + fraction(digits);
  const isInstant = from.kind === "time" && from.form === "instant";
  const isDay = from.kind === "time" && from.form === "date";
  const isLocal = form === "instant" && zone !== "UTC" && !isInstant;
  const suffix = isLocal ? "" : String.raw`(Z|\+00)?`;
  const pattern = new RegExp(
    `^(${day}([T ]${time}${suffix})?( BC)?|-?infinity)$`,
  );
  if (isInstant && form === "local" && zone !== "UTC") {
    return wallTimeRule(pattern, zone, isKey);
  }
  const at = `at time zone '${isLocal ? zone : "UTC"}'`;
  return {
    takes: (text) => pattern.test(text) && !(isLocal && isSkipped(text, zone)),
    ...form === "instant" &&
      { zone, cast: (text) => `${text}::timestamp ${at}` },
    back: isLocal ? (value) => `(${value} ${at})` : undefined,
    spellings: (it) => [
      isDay
        ? it.replace(/ 00:00:00(\+00)?/, "")
        : it.replace(/^[\d-]+(?= BC|$)/, "$& 00:00:00"),
    ],
  };
}

/** An instant becomes the time that the clocks of `zone` show. Of two keys with one such time, only the later passes. */
function wallTimeRule(form: RegExp, zone: string, isKey: boolean): Conversion {
  const at = `at time zone '${zone}'`;
  return {
    takes: (text) =>
      form.test(text) &&
      (!isKey || text.endsWith("Z") && !isRepeatedLater(text, zone)),
    cast: (text) => `${text}::timestamp at time zone 'UTC' ${at}`,
    back: isKey ? (value) => `(${value} ${at})` : undefined,
  };
}

function otherRule(
  { from, column, isKey }: Pair,
  { name, size }: DataType & { kind: "other" },
): Rule {
  if (name === "character" && (isString(from) || from.kind === "uuid")) {
    // The column forgets the spaces at the end of a text.
    const isPadded = from.kind === "other";
    return {
      takes: (text) =>
        isPadded
          ? hasAtMost(text.replace(/(?<! ) +$/, ""), size)
          : !text.endsWith(" ") && hasAtMost(text, size),
    };
  }
  if (isKey) return undefined;
  if (/^interval(\(\d\))?$/.test(column.baseType)) {
    const rest = fraction(size ?? 6), unit = unitOf(column);
    if (isInteger(from) && unit && size === undefined) {
      // The server multiplies doubles.
      return {
        takes: (text) => Number.isSafeInteger(Number(text) * units[unit]!),
        cast: (text) => `${text}::bigint * interval '1 ${unit}'`,
      };
    }
    // A time of MySQL, or ISO 8601. A bare number would count as seconds.
    return matching(
      new RegExp(`^(-?\\d+(:[0-5]\\d){2}${rest}|P[-\\dYMDTH]+(${rest}S)?)$`),
    );
  }
  if (!isString(from) && from.kind !== "other") return undefined;
  if (isCaseless(name)) return { takes: () => true };
  const form = /^(inet|cidr|macaddr)$/.test(name) && otherForms.get(name);
  return form && { takes: (text) => form.test(`"${text.toLowerCase()}"`) };
}

function listRule({ from, to, column, isKey, zone }: Pair): Rule {
  if (from.kind !== "list" || to.kind !== "list" || isKey) return undefined;
  const plainType = column.plainType.slice(0, -2);
  const item = ruleFor({
    ...{ from: from.item, to: to.item, isKey, zone },
    column: { ...column, plainType },
  });
  if (!item || item.cast) return undefined;
  return {
    takes: (text) =>
      text.replace(/^\[.*?=/, "").matchAll(/"((?:[^"\\]|\\.)*)"|[^{},]+/gs)
        .every(([bare, quoted]) =>
          bare === "NULL" ||
          item.takes(quoted?.replace(/\\(.)/gs, "$1") ?? bare)
        ),
  };
}

/** In microseconds. */
const units: Readonly<Record<string, number>> = {
  microseconds: 1,
  milliseconds: 1e3,
  seconds: 1e6,
};

function unitOf({ comment }: TargetColumn): string | undefined {
  return /conveyor: ((micro|milli)?seconds)/.exec(comment ?? "")?.[1];
}

/** `jsonb` keeps only one of two members with the same name. It has no form for the character 0. */
function isJson(text: string, type: string): boolean {
  let members = 0;
  try {
    JSON.parse(text, function (this: unknown, _, value) {
      if (!Array.isArray(this)) members++;
      return value;
    });
  } catch {
    return false;
  }
  if (type === "json") return true;
  const plain = text.replaceAll("\\\\", "").replaceAll('\\"', "");
  const colons = plain.replace(/"[^"]*"|[^:"]+/g, "").length;
  // The reviver also sees the whole value as a member.
  return colons === members - 1 && !plain.includes("\\u0000");
}

/** The pattern for the part of a second that has at most so many digits. */
function fraction(digits: number): string {
  return String.raw`(\.\d{0,${digits}}0*)?`;
}

function matching(form: RegExp): Conversion {
  return { takes: (text) => form.test(text) };
}

function isCaseless(type: string): boolean {
  return /(^|\.)citext$/.test(type);
}

function isString(type: DataType): boolean {
  return type.kind === "string" ||
    type.kind === "other" && type.name === "character";
}

/** The server counts code points. */
function hasAtMost(text: string, length = Infinity): boolean {
  return text.length <= length ||
    text.length <= 2 * length && [...text].length <= length;
}
