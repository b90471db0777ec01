/**
 * The header fields that both sides of a connection remember (RFC 7541, sections 2.3.2 and 4). Both
 * keep the same table by the same rules. If a new field needs room, the oldest fields are dropped.
 */
import { invariant } from "../../../../base/invariant.ts";

/** The size of a field is that of its name and value, plus this. */
export const fieldOverheadBytes = 32;

export class DynamicTable {
  /**
   * A ring of alternating names and values. The position of a field is its number modulo the
   * capacity.
   */
  readonly #ring: string[];
  readonly #mask: number;
  readonly #bytesLimit: number;
  readonly #evicted: ((name: string, value: string) => void) | undefined;
  #bytesMax: number;
  #bytes = 0;
  #added = 0;
  #length = 0;

  /** `bytesLimit` is the largest size for `resize`. `evicted` is called with each dropped field. */
  constructor(
    bytesMax: number,
    bytesLimit: number,
    evicted?: (name: string, value: string) => void,
  ) {
    let fieldsMax = 1;
    while (fieldsMax * fieldOverheadBytes < bytesLimit) fieldsMax *= 2;
    this.#ring = Array(2 * fieldsMax).fill("");
    this.#mask = fieldsMax - 1;
    this.#bytesMax = bytesMax;
    this.#bytesLimit = bytesLimit;
    this.#evicted = evicted;
  }

  /** Number of fields in the table. */
  get length(): number {
    return this.#length;
  }

  /** Number of fields that were ever added. It is also the number of the newest one. */
  get added(): number {
    return this.#added;
  }

  /** The name of the field with this number. */
  name(number: number): string {
    return this.#ring[2 * (number & this.#mask)]!;
  }

  /** The value of the field with this number. */
  value(number: number): string {
    return this.#ring[2 * (number & this.#mask) + 1]!;
  }

  /** Changes the size of the table, and drops fields if it is smaller. */
  resize(bytesMax: number): void {
    invariant(
      bytesMax <= this.#bytesLimit,
      "the table is larger than its limit",
    );
    this.#bytesMax = bytesMax;
    this.#makeRoom(0);
  }

  /** Adds a field. Returns false if the field is larger than the table. The table is then empty. */
  add(name: string, value: string): boolean {
    const bytes = name.length + value.length + fieldOverheadBytes;
    this.#makeRoom(bytes);
    if (bytes > this.#bytesMax) return false;
    this.#added++;
    this.#length++;
    this.#bytes += bytes;
    const at = 2 * (this.#added & this.#mask);
    this.#ring[at] = name;
    this.#ring[at + 1] = value;
    return true;
  }

  #makeRoom(bytes: number): void {
    while (this.#length > 0 && this.#bytes + bytes > this.#bytesMax) {
      const at = 2 * (this.#added - this.#length + 1 & this.#mask);
      const name = this.#ring[at]!;
      const value = this.#ring[at + 1]!;
      this.#ring[at] = this.#ring[at + 1] = "";
      this.#bytes -= name.length + value.length + fieldOverheadBytes;
      this.#length--;
      this.#evicted?.(name, value);
    }
  }
}
