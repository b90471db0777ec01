/** Compares and divides the texts of JSON numbers by their decimal digits. */
import {
  scaleOf,
  significant,
} from "../../../../core/records/json/number_text.ts";

/** A double tells apart all integers below this. */
const shortUnitsEnd = 1e15;
/** A double holds each power of ten up to this one. */
const exactPowerMax = 22;

/** The number is `sign` × `digits` × 10^`exponent`. The digits have no zeros around them. */
interface Decimal {
  readonly sign: number;
  readonly digits: string;
  readonly exponent: number;
}

function decimalIn(text: string): Decimal {
  const digits = significant(text);
  if (digits === "") return { sign: 0, digits, exponent: 0 };
  const all = /^[-0.]*([\d.]*)/.exec(text)![1]!.replace(".", "");
  return {
    sign: text.startsWith("-") ? -1 : 1,
    digits,
    exponent: all.length - digits.length - scaleOf(text),
  };
}

/** The same text for each way to write a number. */
export function numberKey(text: string): string {
  const { sign, digits, exponent } = decimalIn(text);
  return `${sign < 0 ? "-" : ""}${digits || 0}e${exponent}`;
}

/** True if the double of this text prints as another number. */
export function isRounded(text: string): boolean {
  const value = Number(text);
  return !Number.isFinite(value) || numberKey(text) !== numberKey(`${value}`);
}

export function isWhole(text: string): boolean {
  return decimalIn(text).exponent >= 0;
}

/** -1 if the first number is smaller, 1 if it is larger, and else 0. */
export function compareNumbers(first: string, second: string): number {
  const a = decimalIn(first);
  const b = decimalIn(second);
  if (a.sign !== b.sign) return Math.sign(a.sign - b.sign);
  const longer = a.digits.length + a.exponent - b.digits.length - b.exponent;
  if (longer !== 0) return a.sign * Math.sign(longer);
  if (a.digits === b.digits) return 0;
  return a.digits > b.digits ? a.sign : -a.sign;
}

/** The result tests a double, and its text if the double may be rounded. The step must not be zero. */
export function multipleTest(
  stepText: string,
): (value: number, text: string | undefined) => boolean {
  const step = decimalIn(stepText);
  const scale = Math.max(0, -step.exponent);
  const factor = Number(`1e${scale}`);
  const stepUnits = Number(`${step.digits}e${step.exponent + scale}`);
  const isShort = scale <= exactPowerMax && stepUnits < shortUnitsEnd;
  return (value, text) => {
    const units = Math.round(value * factor);
    if (isShort && text === undefined && Math.abs(units) < shortUnitsEnd) {
      return units / factor === value && units % stepUnits === 0;
    }
    return isMultiple(decimalIn(text ?? `${value}`), step);
  };
}

function isMultiple(value: Decimal, step: Decimal): boolean {
  if (value.sign === 0) return true;
  // Each digit of the step has fewer than four factors 2 or 5, so further zeros change nothing.
  const zeros = Math.min(
    value.exponent - step.exponent,
    4 * step.digits.length,
  );
  return zeros >= 0 &&
    BigInt(value.digits + "0".repeat(zeros)) % BigInt(step.digits) === 0n;
}
