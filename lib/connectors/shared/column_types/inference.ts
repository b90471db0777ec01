/**
 * Finds the most useful type that holds the values of a column without loss. An announced type is a hint,
 * because a function may have changed the values. `fitting.ts` says what a value and a cell are.
 */
import {
  type DataType,
  isFloat,
  isNumeric,
  isText,
  unknownType,
} from "./data_type.ts";
import {
  booleanIn,
  fits,
  isAbsent,
  isLikeHex,
  numbersOf,
  stringIn,
} from "./fitting.ts";
import { inferredDigitsMax } from "./limits.ts";
import { nonFiniteIn, numberIn } from "./number_text.ts";
import { timeIn } from "./time_text.ts";
import { joined } from "./widening.ts";

const text: DataType = { kind: "string" };
const mixed: DataType = { kind: "mixed" };
const boolean: DataType = { kind: "boolean" };
const json: DataType = { kind: "json" };
const double: DataType = { kind: "double" };
const bigDecimal: DataType = { kind: "bigDecimal" };
const quote = 0x22;

/** The values of one column. Their order does not matter, and the sample does not keep them. */
export class TypeSample {
  readonly #announced: DataType;
  #fitsAnnounced: boolean;
  #shown = unknownType;
  /** `NaN` and `12e3` are numbers only beside other numbers, so they join the type at the end. */
  #nonFinite: "cell" | "string" | undefined;
  #likeIds = unknownType;
  #hasOnlyStrings = true;
  /** Undefined until an announced column of bytes has a value. */
  #hasOnlyHex: boolean | undefined;

  constructor(announced: DataType = unknownType) {
    this.#announced = announced;
    this.#fitsAnnounced = !/^(null|mixed)$/.test(announced.kind);
  }

  add(bytes: Uint8Array, start: number, end: number, isCell: boolean): void {
    if (isAbsent(bytes, start, end, isCell)) return;
    const isString = bytes[start] === quote, announced = this.#announced;
    this.#fitsAnnounced &&= fits(announced, bytes, start, end, isCell);
    this.#hasOnlyStrings &&= isString;
    if (announced.kind === "bytes" && isString && end - start > 2) {
      this.#hasOnlyHex = this.#hasOnlyHex !== false &&
        isLikeHex(stringIn(bytes, start, end));
    }
    if (isString && nonFiniteIn(bytes, start + 1, end - 1) !== undefined) {
      if (this.#nonFinite !== "cell") {
        this.#nonFinite = isCell ? "cell" : "string";
      }
    } else if (
      isString && isCell && numberIn(bytes, start + 1, end - 1)?.isLikeId
    ) {
      this.#likeIds = this.#with(this.#likeIds, bytes, start, end, isCell);
    } else this.#shown = this.#with(this.#shown, bytes, start, end, isCell);
  }

  /** The announced type if it holds all values. Otherwise the type is "null" while no value has come. */
  get type(): DataType {
    const announced = this.#announced;
    if (this.#fitsAnnounced && !this.#hasOnlyHex) return announced;
    const wasText = isText(announced) || announced.kind === "bytes";
    if (wasText && this.#hasOnlyStrings) return text;
    let type = this.#shown;
    if (this.#likeIds.kind !== "null") {
      const hasFractions = type.kind === "number" && type.scale > 0;
      type = this.#joined(type, hasFractions ? this.#likeIds : text);
    }
    if (!this.#nonFinite) return type;
    const isNumber = type.kind === "number" || this.#nonFinite === "cell";
    return this.#joined(type, isNumber ? double : text);
  }

  #with(
    type: DataType,
    bytes: Uint8Array,
    start: number,
    end: number,
    isCell: boolean,
  ): DataType {
    return type !== json && fits(type, bytes, start, end, isCell)
      ? type
      : this.#joined(type, typeOf(bytes, start, end, isCell));
  }

  #joined(a: DataType, b: DataType): DataType {
    const type = joinedValues(a, b) ?? mixed;
    const hasNoColumn = type === mixed || type === bigDecimal;
    return hasNoColumn && this.#hasOnlyStrings ? text : type;
  }
}

/** The type for a column that gets a later value. It is `type` itself if the value fits. */
export function widened(
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
): DataType {
  if (fits(type, bytes, start, end, isCell)) return type;
  const isString = bytes[start] === quote;
  if (isString && (isText(type) || type.kind === "bytes")) return text;
  const sample = new TypeSample();
  sample.add(bytes, start, end, isCell);
  let own = sample.type;
  // Beside numbers with fractions, `NaN` and `12e3` are numbers.
  const hasFractions = isFloat(type) || "scale" in type && type.scale > 0;
  const isNonFinite = isString &&
    nonFiniteIn(bytes, start + 1, end - 1) !== undefined;
  if (isNonFinite && isNumeric(type)) own = double;
  else if (hasFractions) own = typeOf(bytes, start, end, isCell);
  const isTextual = isString &&
    (isCell && !("item" in type || "fields" in type) || type.kind === "time");
  return joinedValues(type, own) ?? (isTextual ? text : mixed);
}

/** The narrowest type of one value that is not NULL. */
function typeOf(
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
): DataType {
  const first = bytes[start]!;
  if (first === 0x74 || first === 0x66) return boolean;
  if (first > 0x39) return json;
  if (first !== quote) {
    return numberType(bytes, start, end) ??
      (fits(bigDecimal, bytes, start, end, false) ? bigDecimal : mixed);
  }
  const from = start + 1, to = end - 1;
  if (isCell && booleanIn(bytes, from, to) !== undefined) return boolean;
  return (isCell ? numberType(bytes, from, to) : undefined) ??
    timeIn(bytes, from, to) ?? text;
}

function numberType(
  bytes: Uint8Array,
  start: number,
  end: number,
): DataType | undefined {
  const number = numberIn(bytes, start, end);
  if (!number) return undefined;
  const numbers = numbersOf(number, bytes, start, end);
  return numbers.isDouble || numbers.digits + numbers.scale <= inferredDigitsMax
    ? { kind: "number", ...numbers }
    : undefined;
}

/** Joins a type and the type of values. Undefined if they are of different kinds. */
function joinedValues(a: DataType, b: DataType): DataType | undefined {
  if (a.kind === "null" || b.kind === "null") return a.kind === "null" ? b : a;
  if (isNumeric(a) && isNumeric(b)) return joinedNumeric(a, b);
  if (a.kind === "time" && b.kind === "time" && a.form !== b.form) {
    const [day, other] = a.form === "date" ? [a, b] : [b, a];
    return day.form === "date" && other.form === "local" ? other : undefined;
  }
  const type = joined(a, b);
  return type.kind === "mixed" ? undefined : type;
}

function joinedNumeric(a: DataType, b: DataType): DataType {
  const isDouble = (type: DataType): boolean =>
    isFloat(type) || type.kind === "number" && type.isDouble;
  if (isFloat(a) || isFloat(b)) {
    return isDouble(a) && isDouble(b) ? double : bigDecimal;
  }
  if (a.kind !== "number" && b.kind === "number") {
    const { digits, scale, isInteger } = b;
    if (a.kind === "decimal") b = { kind: "decimal", digits, scale };
    else b = isInteger ? { kind: "long" } : bigDecimal;
  }
  return joined(a, b, () => bigDecimal);
}
