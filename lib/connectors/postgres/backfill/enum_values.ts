// Pure: no I/O, no clock, no randomness.
/**
 * Notes the labels that changes have. A label can be renamed before the source reads its changes, and a target
 * must still take them.
 */
import { cachedText } from "../../../../proto/text_cache.ts";
import type { Tuple } from "../wire/pgoutput.ts";

export interface EnumColumn {
  readonly index: number;
  /** The id of the enum, which can be under a domain or in an array. */
  readonly type: number;
  readonly isArray: boolean;
}

export class EnumValues {
  /** By the id of their enum. */
  readonly labels = new Map<number, Set<string>>();
  count = 0;
  #bytes: Uint8Array = new Uint8Array();
  #view: DataView | undefined;

  constructor(readonly columns: readonly EnumColumn[]) {}

  note(view: DataView, row: Tuple): void {
    for (let i = 0; i < this.columns.length; i++) {
      const column = this.columns[i]!, at = row[column.index]!;
      if (at <= 0) continue;
      if (view !== this.#view) {
        const { buffer, byteOffset, byteLength } = this.#view = view;
        this.#bytes = new Uint8Array(buffer, byteOffset, byteLength);
      }
      const text = cachedText(this.#bytes, at + 4, at + 4 + view.getInt32(at));
      if (!column.isArray) this.#add(column, text);
      else for (const label of elementsOf(text)) this.#add(column, label);
    }
  }

  #add({ type }: EnumColumn, label: string): void {
    const known = this.labels.get(type);
    if (known?.has(label)) return;
    this.labels.set(type, (known ?? new Set<string>()).add(label));
    this.count++;
  }
}

function elementsOf(array: string): string[] {
  return [
    ...array.slice(array.indexOf("{")).matchAll(
      /"((?:[^"\\]|\\.)*)"|[^{},]+/gs,
    ),
  ].flatMap(([plain, quoted]) =>
    quoted?.replace(/\\(.)/gs, "$1") ?? (plain === "NULL" ? [] : plain)
  );
}
