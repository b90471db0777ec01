/**
 * Gives columns of bytes the bytes that a source has sent as Base64. Any word can look like Base64, so only
 * the schema of a source decides. The value becomes hex text with `\x`, which each table sink reads.
 */
import { fieldJson } from "../../../core/records/field.ts";
import { base64Bytes } from "../formats/typed_values.ts";
import { innermost } from "../column_types/data_type.ts";
import { isLikeHex } from "../column_types/fitting.ts";
import { certainHexChars } from "../column_types/limits.ts";
import type { PipelineTypes } from "../contract/contract.ts";
import { type Cells, char } from "./cells.ts";
import { announcedFor } from "./column_types.ts";
import type { Rows } from "./rows.ts";
import type { Column, Table } from "./table.ts";

/** A value, which can be an array: its texts that are not empty, and the same value with hex text. */
interface Base64Value {
  readonly texts: readonly string[];
  readonly hex: unknown;
}

const hexWarning =
  'Value looks like hex text, so the column gets its characters. To store the bytes, let the text begin with "\\x"';

export class BinaryValues {
  readonly #types: PipelineTypes | undefined;
  /** The columns that are known to get bytes. For the others, each batch with Base64 asks the cluster. */
  readonly #known = new WeakSet<Column>();

  constructor(types: PipelineTypes | undefined) {
    this.#types = types;
  }

  async convert(rows: Rows): Promise<void> {
    for (const column of rows.table.columns) {
      if (!column.isBytes) continue;
      const found = base64In(rows, column);
      if (found.size === 0 || !await this.#getsBytes(column, rows.table)) {
        continue;
      }
      const isHex = hexCheck([...found.values()].flatMap(({ texts }) => texts));
      let records = 0;
      for (const [i, { texts, hex }] of found) {
        if (texts.some(isHex)) records++;
        else setHex(rows.cells, column, i, hex);
      }
      if (records === 0) rows.warnings.delete(column);
      else rows.warnings.set(column, { warning: hexWarning, records });
    }
  }

  async #getsBytes(column: Column, table: Table): Promise<boolean> {
    if (this.#known.has(column)) return true;
    if (!this.#types || !column.jsonPath) return false;
    const { atSource } = await this.#types.load();
    const type = innermost(announcedFor(atSource, column, table));
    const isBase64 = type.kind === "bytes" && !type.isHex;
    if (isBase64) this.#known.add(column);
    return isBase64;
  }
}

/** An old key has the form of the new one. */
function setHex(cells: Cells, column: Column, i: number, hex: unknown): void {
  cells.setJson(column, i, JSON.stringify(hex));
  const oldHex = hexOf(cells.oldKeys?.value(column, i));
  if (oldHex) cells.oldKeys!.setJson(column, i, JSON.stringify(oldHex));
}

/** The values that can be Base64, by their rows. */
function base64In(
  { cells, accepted }: Rows,
  column: Column,
): Map<number, Base64Value> {
  const found = new Map<number, Base64Value>();
  for (const i of accepted) {
    const first = cells.firstByte(column, i);
    if (first !== (column.isArray ? char.array : char.quote)) continue;
    const cell = cells.cell(column, i);
    const start = cells.ranges[cell]!, end = cells.ranges[cell + 1]!;
    const source = end < 0 ? cells.made : cells.batch;
    // Hex text begins with a backslash, which JSON doubles.
    const { bytes } = source, { backslash } = char;
    if (bytes[start + 1] === backslash && bytes[start + 2] === backslash) {
      continue;
    }
    const value = fieldJson(source, start, Math.abs(end)), hex = hexOf(value);
    if (hex !== undefined) {
      found.set(i, {
        texts: [value].flat(Infinity).filter(Boolean) as string[],
        hex,
      });
    }
  }
  return found;
}

/** A function may have made hex text, which is also valid Base64. Short texts show that only together. */
function hexCheck(texts: readonly string[]): (text: string) => boolean {
  const areAllHex = texts.every(isLikeHex) &&
    [...new Set(texts)].join("").length >= certainHexChars;
  return (text) =>
    areAllHex || text.length >= certainHexChars && isLikeHex(text);
}

/** Undefined unless all texts in the value are Base64. */
function hexOf(value: unknown): unknown {
  if (value === null) return null;
  if (Array.isArray(value)) {
    const items = value.map(hexOf);
    return items.includes(undefined) ? undefined : items;
  }
  const bytes = typeof value === "string" ? base64Bytes(value) : undefined;
  return bytes && `\\x${bytes.toHex()}`;
}
