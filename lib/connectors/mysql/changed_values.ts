/** The two kinds of values that a source changes, because PostgreSQL's types lack them. */
import type { ByteWriter } from "../../core/records/byte_writer.ts";
import type { StageContext, TableName } from "../shared/contract/contract.ts";
import { mirrorPurpose } from "../shared/sql/definitions/purposes.ts";

export const zeroDateWarning =
  "Dates such as 0000-00-00 become null, because no calendar has them";

export function isDate({ type }: { readonly type: string }): boolean {
  return /^(date|timestamp)/.test(type);
}

export class ChangedValues {
  readonly #warned = new Set<string>();
  #count = 0;

  constructor(readonly stage: StageContext) {}

  /** Warns once for each column. */
  add(
    table: TableName,
    { name, type }: Record<"name" | "type", string>,
    count = 1,
  ): void {
    if (count === 0) return;
    const column = `${table.schema}.${table.name}.${name}`;
    this.#count += count;
    if (this.#warned.has(column)) return;
    this.#warned.add(column);
    this.stage.log.warn(
      isDate({ type })
        ? zeroDateWarning
        : `A zero byte in a text becomes ${zeroSign} (U+2400), because the texts of a mirror cannot have one`,
      { column },
    );
  }

  /** Adds the values since the last call to the stage's count. */
  report(): void {
    if (this.#count > 0) this.stage.countValues("changed", this.#count);
    this.#count = 0;
  }
}

export const zeroSign: string = mirrorPurpose.zeroSign;
const signBytes = new TextEncoder().encode(zeroSign);
const backslash = 92, letterU = 117, fourZeros = 0x30303030;

/** Replaces each `\u0000` in the JSON from `start` on. Returns true if it had one. */
export function replaceZeroBytes(out: ByteWriter, start: number): boolean {
  const { bytes, view, length } = out;
  let at = start;
  while (at < length && bytes[at] !== backslash) at++;
  let to = at;
  while (at < length) {
    const isEscape = bytes[at] === backslash;
    if (
      isEscape && bytes[at + 1] === letterU &&
      view.getUint32(at + 2) === fourZeros
    ) {
      bytes.set(signBytes, to);
      to += signBytes.length;
      at += 6;
    } else {
      if (isEscape) bytes[to++] = bytes[at++]!;
      bytes[to++] = bytes[at++]!;
    }
  }
  out.length = to;
  return to < length;
}
