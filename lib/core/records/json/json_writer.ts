/**
 * Writes a value as UTF-8 JSON. The text is that of `JSON.stringify`, with three differences: a bigint
 * is a number, a number that was read keeps its digits, and a value that JSON cannot hold is refused.
 */
import type { ByteWriter } from "../byte_writer.ts";
import { JsonDigits, UnwritableValue } from "./json_digits.ts";
import { lastMembers } from "./json_members.ts";
import type { Holder } from "./json_scan.ts";
import { jsonDepthMax } from "../limits.ts";

/** Up to this length, a loop is faster than two calls of the runtime. */
const loopCharsMax = 200;
const { hasOwnProperty, toString } = Object.prototype;
const { isRawJSON } = JSON as { isRawJSON?(value: unknown): boolean };

/** Throws an UnwritableValue. `digits` are those of the document that the value was made from. */
export function writeJson(
  out: ByteWriter,
  value: unknown,
  digits?: JsonDigits,
): void {
  lastMembers.isInUse = true;
  try {
    if (write(out, value, undefined, "", digits, 0)) return;
  } finally {
    lastMembers.isInUse = false;
  }
  throw notJson(value === undefined ? "undefined" : `a ${typeof value}`);
}

/** Returns false for a value that JSON leaves out, such as undefined. */
function write(
  out: ByteWriter,
  given: unknown,
  holder: Holder | undefined,
  name: string | number,
  digits: JsonDigits | undefined,
  depth: number,
): boolean {
  const value = typeof given === "object" && given || typeof given === "bigint"
    ? converted(given, name)
    : given;
  if (typeof value === "string") writeString(out, value);
  else if (typeof value === "number") {
    const text = JsonDigits.isUsed
      ? JsonDigits.textOf(value, holder, name, digits)
      : undefined;
    if (text !== undefined) out.text(text);
    else if (value >= 0 && Number.isSafeInteger(value)) out.decimal(value);
    else if (Number.isFinite(value)) out.text(`${value}`);
    else throw notJson(`${value}`);
  } else if (
    value === null || typeof value === "boolean" || typeof value === "bigint"
  ) {
    out.text(`${value}`);
  } else if (typeof value !== "object") return false;
  else if (depth >= jsonDepthMax) {
    throw new UnwritableValue(
      `must not be circular or deeper than ${jsonDepthMax} levels`,
    );
  } else if (value.constructor === undefined && isRawJSON?.(value)) {
    out.text(JSON.stringify(value));
  } else writeMembers(out, value as Holder, digits, depth + 1);
  return true;
}

function writeMembers(
  out: ByteWriter,
  holder: Holder,
  digits: JsonDigits | undefined,
  depth: number,
): void {
  let current: string | number = 0;
  try {
    if (Array.isArray(holder)) {
      out.byte(0x5b);
      for (let i = 0; i < holder.length; current = ++i) {
        if (i > 0) out.byte(0x2c);
        if (!write(out, holder[i], holder, i, digits, depth)) out.text("null");
      }
      return void out.byte(0x5d);
    }
    const first = out.byte(0x7b).length;
    const hasDigits = JsonDigits.isUsed &&
      (digits !== undefined || JsonDigits.knows(holder));
    // The members of the last document that are found and not yet copied.
    let from = 0, to = 0;
    for (const name in holder) {
      if (!hasOwnProperty.call(holder, name)) continue;
      const value = holder[name];
      const i = hasDigits && typeof value === "number"
        ? -1
        : lastMembers.find(name, value);
      if (i !== to) {
        if (from < to) lastMembers.copy(out, from, to);
        from = i;
      }
      to = i + 1;
      if (i >= 0) continue;
      from = 0;
      const start = out.length;
      writeString(out, current = name);
      if (write(out.byte(0x3a), value, holder, name, digits, depth)) {
        out.byte(0x2c);
      } else out.length = start;
    }
    if (from < to) lastMembers.copy(out, from, to);
    // The brace replaces the last comma.
    if (out.length > first) out.length--;
    out.byte(0x7d);
  } catch (error) {
    if (error instanceof UnwritableValue) error.path.unshift(current);
    throw error;
  }
}

function writeString(out: ByteWriter, text: string): void {
  const { length } = text;
  if (length > loopCharsMax) return void out.text(JSON.stringify(text));
  const bytes = out.reserve(3 * length + 2);
  let at = out.length;
  bytes[at++] = 0x22;
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i);
    if (code < 0x80 && code >= 0x20 && code !== 0x22 && code !== 0x5c) {
      bytes[at++] = code;
    } else if (code < 0x80 || (code & 0xf800) === 0xd800) {
      return void out.text(JSON.stringify(text));
    } else {
      if (code >= 0x800) bytes[at++] = 0xe0 | code >> 12;
      bytes[at++] = (code < 0x800 ? 0xc0 : 0x80) | code >> 6 & 63;
      bytes[at++] = 0x80 | code & 63;
    }
  }
  bytes[at] = 0x22;
  out.length = at + 1;
}

/** Applies `toJSON` and unwraps a boxed value. Refuses an object whose content would be lost. */
function converted(given: unknown, name: string | number): unknown {
  const { toJSON } = given as Holder;
  const value = typeof toJSON === "function"
    ? toJSON.call(given, `${name}`)
    : given;
  if (value === null && given instanceof Date) throw notJson("an invalid Date");
  if (
    typeof value !== "object" || value === null || Array.isArray(value) ||
    value.constructor === Object
  ) return value;
  const kind = toString.call(value).slice(8, -1);
  if (/^(Number|String|Boolean|BigInt)$/.test(kind)) return value.valueOf();
  const isLost = kind === "Set" || kind === "Map" ||
    kind !== "Object" && value.length !== 0 && Object.keys(value).length === 0;
  if (isLost) throw notJson(`${/^[AEIO]/.test(kind) ? "an" : "a"} ${kind}`);
  return value;
}

function notJson(found: string): UnwritableValue {
  return new UnwritableValue(`must be a JSON value, found ${found}`);
}
