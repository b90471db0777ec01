// Pure: no I/O, no clock, no randomness.
/** Exact arithmetic on the decimal texts of records. */
import { withoutZeros } from "../../column_types/number_text.ts";
import { totalDigitsMax } from "../limits.ts";

/** Digits that an average has after those of its sum. The rest is rounded. */
const averageDigits = 20;

/** 12.50 has the units 1250 and the scale 2. The scale is never negative. */
export interface Decimal {
  readonly units: bigint;
  readonly scale: number;
}

const spelling = /^\s*([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?\s*$/i;
const powers: bigint[] = [];

/** Undefined if the text is no number, or has too many digits before or after its point. */
export function decimalOf(
  text: string,
  digitsMax: number = totalDigitsMax,
): Decimal | undefined {
  const found = spelling.exec(text);
  if (!found) return undefined;
  const whole = found[2]!, fraction = found[3] ?? "";
  const exponent = Number(found[4] ?? 0), scale = fraction.length - exponent;
  if (Math.max(scale, whole.length + exponent) > digitsMax) return undefined;
  const units = BigInt(found[1] + whole + fraction);
  return scale < 0
    ? { units: unitsAt({ units, scale }, 0), scale: 0 }
    : { units, scale };
}

export function sumOf(a: Decimal, b: Decimal): Decimal {
  const scale = Math.max(a.scale, b.scale);
  return { units: unitsAt(a, scale) + unitsAt(b, scale), scale };
}

export function isBelow(a: Decimal, b: Decimal): boolean {
  const scale = Math.max(a.scale, b.scale);
  return unitsAt(a, scale) < unitsAt(b, scale);
}

/** Rounds a half away from zero. */
export function averageOf(sum: Decimal, count: number): Decimal {
  const scale = sum.scale + averageDigits, divisor = BigInt(count);
  const half = (sum.units < 0n ? -divisor : divisor) / 2n;
  return { units: (unitsAt(sum, scale) + half) / divisor, scale };
}

/** The shortest text without an exponent. */
export function decimalText({ units, scale }: Decimal): string {
  if (scale === 0) return `${units}`;
  const sign = units < 0n ? "-" : "";
  const digits = `${units}`.slice(sign.length).padStart(scale + 1, "0");
  return withoutZeros(
    `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`,
  );
}

/** Reads the usual number in place: up to nine digits, and a point. Undefined for any other. */
export function shortDecimal(
  bytes: Uint8Array,
  start: number,
  end: number,
): Decimal | undefined {
  let units = 0, digits = 0, point = -1;
  for (let at = start; at < end; at++) {
    const code = bytes[at]!, digit = code - 0x30;
    if (code === 0x2e && point < 0) point = digits;
    else if (digit >>> 0 <= 9 && ++digits <= 9) units = 10 * units + digit | 0;
    else return undefined;
  }
  if (digits === 0) return undefined;
  return { units: BigInt(units), scale: point < 0 ? 0 : digits - point };
}

function unitsAt({ units, scale }: Decimal, larger: number): bigint {
  const shift = larger - scale;
  return shift === 0 ? units : units * (powers[shift] ??= 10n ** BigInt(shift));
}
