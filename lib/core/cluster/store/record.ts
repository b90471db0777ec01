/**
 * Seals values with a checksum over their kind and body. Deno KV has no checksums, and does not
 * notice lost writes. So every value is checked when it is read, and damaged, cut or misplaced ones
 * are refused.
 */
import { WireError, WireReader } from "../../../../proto/wire.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { crc32c } from "../../../base/crc32c.ts";

/** A fault of a value, as the end of a sentence that names the value. */
export class RecordError extends Error {
  override readonly name: string = "RecordError";
}

/** The kinds with their byte numbers. A kind whose body changes gets a new number. */
export const recordKind = {
  identity: 1,
  hardState: 2,
  block: 3,
  manifest: 4,
  chunk: 5,
  letter: 6,
  letterPart: 7,
  letterIntent: 8,
  mark: 9,
  letterNote: 10,
  sparePart: 11,
  spareLot: 12,
} as const;

export type RecordKind = (typeof recordKind)[keyof typeof recordKind];

/** Bytes added by a seal. */
export const sealBytes = 5;

/** A writer for the body of a record. `seal` finishes it. */
export function openRecord(kind: RecordKind, bodyBytes?: number): WireWriter {
  const writer = new WireWriter(
    bodyBytes === undefined ? undefined : bodyBytes + sealBytes,
  );
  return writer.fixed32(0).raw(Uint8Array.of(kind));
}

/** The record with its checksum. */
export function seal(writer: WireWriter): Uint8Array {
  const sealed = writer.finish();
  const view = new DataView(sealed.buffer, sealed.byteOffset);
  view.setUint32(0, crc32c(sealed.subarray(4)), true);
  return sealed;
}

/** The checksum in a sealed record. */
export function sealOf(sealed: Uint8Array): number {
  return new DataView(sealed.buffer, sealed.byteOffset).getUint32(0, true);
}

/** Opens a sealed record and reads its body. RecordError if it is damaged or not of `kind`. */
export function unseal<T>(
  kind: RecordKind,
  sealed: Uint8Array,
  read: (body: WireReader) => T,
): T {
  if (sealed.length < sealBytes) throw new RecordError("is cut off");
  if (sealOf(sealed) !== crc32c(sealed.subarray(4))) {
    throw new RecordError("has a wrong checksum");
  }
  if (sealed[4] !== kind) throw new RecordError("is a value of another kind");
  const body = new WireReader(sealed, sealBytes);
  try {
    const value = read(body);
    if (body.pos === body.end) return value;
    throw new RecordError(`has ${body.end - body.pos} bytes too many`);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new RecordError(`cannot be read: ${error.message}`);
  }
}

/** Reads a term, an index, an id or a count. All of these are safe integers. */
export function readInteger(body: WireReader): number {
  body.varint();
  if (body.high > 0x1f_ffff) throw new RecordError("has a number over 2^53");
  return body.high * 0x1_0000_0000 + body.low;
}

/** The value as bytes. Nothing else is ever written. */
export function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new RecordError("is no bytes");
}

/** Joins the parts of a value. */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0]!;
  const size = parts.reduce((sum, { length }) => sum + length, 0);
  const whole = new Uint8Array(size);
  let end = 0;
  for (const part of parts) {
    whole.set(part, end);
    end += part.length;
  }
  return whole;
}
