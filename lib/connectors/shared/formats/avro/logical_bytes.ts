/** The logical types of Avro whose bytes have a structure: `uuid`, `duration` and `big-decimal`. */
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import type { DataType } from "../../column_types/data_type.ts";
import { ByteReader } from "../byte_reader.ts";
import { decimalText, signedInteger } from "../json_values.ts";
import { decimalDigitsMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import {
  base64Bytes,
  decimalOf,
  hexBytes,
  scaleOf,
  signedBytes,
  unscaledOf,
  writeZigzag,
} from "../typed_values.ts";

export interface LogicalBytes {
  /** The size of its `fixed`. Undefined for the type `bytes`. */
  readonly size?: number;
  readonly type: DataType;
  /** For errors. */
  readonly example: string;
  /** Throws a Misfit. */
  jsonOf(bytes: Uint8Array): string;
  /** Undefined if the value has another form. */
  bytesOf(value: unknown): Uint8Array | undefined;
}

const uuid: LogicalBytes = {
  size: 16,
  type: { kind: "uuid" },
  example: 'a UUID such as "123e4567-e89b-12d3-a456-426614174000"',
  jsonOf: (bytes) =>
    bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})(.*)/, '"$1-$2-$3-$4-$5"'),
  bytesOf: (value) =>
    typeof value === "string" &&
      /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value)
      ? Uint8Array.fromHex(value.replaceAll("-", ""))
      : undefined,
};

const isoDuration =
  /^P(?=.)(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)(?:\.(\d{1,3})0*)?S)?)?$/;

/** Months, days and milliseconds. None of them is a fixed number of the next. */
const duration: LogicalBytes = {
  size: 12,
  type: { kind: "string" },
  example: 'a duration such as "P1M2DT3.004S"',
  jsonOf(bytes) {
    const part = (n: number): number => viewOf(bytes).getUint32(4 * n, true);
    return `"P${part(0)}M${part(1)}DT${decimalText(part(2), 3)}S"`;
  },
  bytesOf(value) {
    const found = typeof value === "string" && isoDuration.exec(value);
    if (!found) return undefined;
    const part = (n: number): number => Number(found[n] ?? 0);
    const seconds = 3_600 * part(5) + 60 * part(6) + part(7);
    const parts = [
      12 * part(1) + part(2),
      7 * part(3) + part(4),
      1_000 * seconds + Number((found[8] ?? "").padEnd(3, "0")),
    ];
    if (parts.some((each) => each >= 2 ** 32)) return undefined;
    const bytes = new Uint8Array(12);
    parts.forEach((each, n) => viewOf(bytes).setUint32(4 * n, each, true));
    return bytes;
  },
};

/** The bytes are Avro themselves: the unscaled value as `bytes`, and the scale as `int`. */
const bigDecimal: LogicalBytes = {
  type: { kind: "bigDecimal" },
  example: "a number",
  jsonOf(bytes) {
    const input = new ByteReader(bytes);
    const unscaled = signedInteger(bytes, input.skip(input.count()), input.at);
    const scale = input.count();
    if (input.at < input.end) throw new Misfit("has bytes after its scale");
    if (Math.abs(scale) <= decimalDigitsMax) {
      return decimalText(unscaled, scale);
    }
    throw Misfit.of(`must have a scale up to ${decimalDigitsMax}`, scale);
  },
  bytesOf(value) {
    const scale = Math.min(scaleOf(value), decimalDigitsMax);
    if (unscaledOf(value, scale) === undefined) return undefined;
    const unscaled = signedBytes(decimalOf(value, decimalDigitsMax, scale));
    const out = new ByteWriter();
    writeZigzag(out, unscaled.length);
    writeZigzag(out.raw(unscaled), scale);
    return out.written;
  },
};

export const logicalBytes: ReadonlyMap<unknown, LogicalBytes> = new Map([
  ["uuid", uuid],
  ["duration", duration],
  ["big-decimal", bigDecimal],
]);

/** Also takes the bytes themselves, as a source with `base64: true` gives them. Throws a Misfit. */
export function logicalBytesOf(type: LogicalBytes, value: unknown): Uint8Array {
  const own = type.bytesOf(value);
  if (own) return own;
  const bytes = typeof value === "string" &&
    (hexBytes(value) ?? base64Bytes(value));
  try {
    const isValid = bytes && (type.size ?? bytes.length) === bytes.length &&
      type.jsonOf(bytes);
    if (isValid) return bytes;
  } catch (error) {
    if (!(error instanceof Misfit)) throw error;
  }
  throw Misfit.of(`must be ${type.example}`, value);
}
