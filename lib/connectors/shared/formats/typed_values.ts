/**
 * Reads JSON values as the types of binary formats. A value that the type cannot hold throws a Misfit,
 * and only floats are rounded. A number may also be a text, as CSV has it.
 */
import { type ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { fieldJson, isRawJSON } from "../../../core/records/field.ts";
import { decimalDigitsMax } from "./limits.ts";
import { Misfit } from "./misfit.ts";

export type Members = { readonly [name: string]: unknown };

const numberPattern = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

/** Parses JSON, and keeps the digits of long numbers. Throws InvalidArgument. */
export function exactJson(json: Uint8Array): unknown {
  return fieldJson({ bytes: json, view: viewOf(json) }, 0, json.length);
}

export function isMembers(value: unknown): value is Members {
  return typeof value === "object" && value !== null &&
    !Array.isArray(value) && !isRawJSON(value);
}

export function membersOf(value: unknown): Members {
  if (isMembers(value)) return value;
  throw Misfit.of("must be an object", value);
}

/** Refuses a member that the schema does not have, because it would be lost. */
export function knownMembersOf(
  value: unknown,
  known: { has(name: string): boolean },
): Members {
  const members = membersOf(value);
  for (const name in members) {
    if (known.has(name)) continue;
    const rule =
      "is not in the schema: add it there, or remove it in a function";
    throw Misfit.at(name, new Misfit(rule));
  }
  return members;
}

export function memberOf(members: Members, name: string): unknown {
  return Object.hasOwn(members, name) ? members[name] : undefined;
}

export function listOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw Misfit.of("must be an array", value);
}

export function booleanOf(value: unknown): boolean {
  if (typeof value === "boolean") return value;
  throw Misfit.of("must be true or false", value);
}

export function stringOf(value: unknown): string {
  if (typeof value === "string" && value.isWellFormed()) return value;
  throw Misfit.of("must be a text of Unicode characters", value);
}

/** Reads Base64, and the hex text with `\x` that PostgreSQL has for `bytea`. */
export function bytesOf(value: unknown): Uint8Array {
  const bytes = typeof value === "string" &&
    (hexBytes(value) ?? base64Bytes(value));
  if (bytes) return bytes;
  throw Misfit.of("must be a text in Base64", value);
}

/** Undefined unless the text is `\x` and pairs of hex digits. */
export function hexBytes(text: string): Uint8Array | undefined {
  const isHex = text.startsWith("\\x") && text.length % 2 === 0 &&
    !/[^\da-f]/i.test(text.slice(2));
  return isHex ? Uint8Array.fromHex(text.slice(2)) : undefined;
}

/** The runtime's decoder skips spaces and spare bits, so it would take most sentences. Padding is optional. */
export function base64Bytes(text: string): Uint8Array | undefined {
  if (/[^A-Za-z\d+/=]/.test(text)) return undefined;
  try {
    const padded = text.padEnd(4 * Math.ceil(text.length / 4), "=");
    return Uint8Array.fromBase64(padded, { lastChunkHandling: "strict" });
  } catch {
    return undefined;
  }
}

/** The result is a bigint only if a number would round it. */
export function integerOf(
  value: unknown,
  bits: 32 | 64,
  isUnsigned = false,
): number | bigint {
  const end = 2 ** (isUnsigned ? bits : bits - 1), min = isUnsigned ? 0 : -end;
  const found = Number.isSafeInteger(value)
    ? value as number
    : unscaledOf(value, 0);
  if (found !== undefined && found >= min && found < end) {
    return Number.isSafeInteger(Number(found)) ? Number(found) : found;
  }
  throw Misfit.of(
    `must be an integer from ${BigInt(min)} to ${BigInt(end) - 1n}`,
    value,
  );
}

export function floatOf(value: unknown, bits: 32 | 64): number {
  if (value === "NaN" || value === "Infinity" || value === "-Infinity") {
    return Number(value);
  }
  const found = typeof value === "number"
    ? value
    : Number(numberPattern.exec(numberText(value))?.[0]);
  if (Number.isFinite(bits === 32 ? Math.fround(found) : found)) return found;
  throw Misfit.of(`must be a number that fits a float of ${bits} bits`, value);
}

/** The value times 10^`scale`. */
export function decimalOf(
  value: unknown,
  precision: number,
  scale: number,
): bigint {
  const unscaled = unscaledOf(value, scale);
  if (
    unscaled !== undefined && `${unscaled}`.replace("-", "").length <= precision
  ) return unscaled;
  throw Misfit.of(
    `must be a number with at most ${
      precision - scale
    } digits before the point and ${scale} after it`,
    value,
  );
}

/** The digits of a number after its point. Zero for other values. */
export function scaleOf(value: unknown): number {
  const [, , fraction = "", exponent = 0] =
    numberPattern.exec(numberText(value)) ?? [];
  return Math.max(0, fraction.length - Number(exponent));
}

/** Undefined if the value is no number, or if the result would have a fraction. */
export function unscaledOf(value: unknown, scale: number): bigint | undefined {
  const text = numberText(value);
  const parts = text.length <= 2 * decimalDigitsMax && numberPattern.exec(text);
  if (!parts) return undefined;
  const [, whole, fraction = "", exponent = 0] = parts;
  const shift = scale + Number(exponent) - fraction.length;
  if (Math.abs(shift) > 2 * decimalDigitsMax) return undefined;
  const digits = BigInt(whole + fraction);
  const factor = 10n ** BigInt(Math.abs(shift));
  if (shift >= 0) return digits * factor;
  return digits % factor === 0n ? digits / factor : undefined;
}

function numberText(value: unknown): string {
  if (typeof value === "number" || typeof value === "string") return `${value}`;
  return isRawJSON(value) ? value.rawJSON : "";
}

/** A two's complement with the high byte first. It has at least `sizeMin` bytes. */
export function signedBytes(value: bigint, sizeMin = 1): Uint8Array {
  const bits = (value < 0n ? ~value : value).toString(2).length;
  const size = Math.max(sizeMin, (bits >> 3) + 1);
  return Uint8Array.fromHex(
    BigInt.asUintN(8 * size, value).toString(16).padStart(2 * size, "0"),
  );
}

/** A negative value has 64 bits. */
export function writeVarint(out: ByteWriter, value: number | bigint): void {
  if (typeof value === "number" && value >= 0) return void out.varint(value);
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 127n; rest >>= 7n) out.byte(Number(rest & 127n) | 128);
  out.byte(Number(rest));
}

export function writeZigzag(out: ByteWriter, value: number | bigint): void {
  if (typeof value === "number" && Math.abs(value) < 2 ** 52) {
    return void out.varint(value < 0 ? -2 * value - 1 : 2 * value);
  }
  const exact = BigInt(value);
  writeVarint(out, exact << 1n ^ exact >> 63n);
}

/** With the low byte first. */
export function writeIeee(out: ByteWriter, value: number, bits: 32 | 64): void {
  out.reserve(8);
  if (bits === 32) out.view.setFloat32(out.length, value, true);
  else out.view.setFloat64(out.length, value, true);
  out.length += bits >> 3;
}
