/**
 * The metadata of a record as a map for expressions. The map decodes only the requested entry. It
 * decodes all entries only for operations that need them: `size`, loops, comparisons, and computed
 * keys. Otherwise each expression would take milliseconds for a record with thousands of entries.
 */
import type { RecordReader } from "../record_reader.ts";

/** The metadata of a reader's current record. Read-only. */
export class ExpressionMetadata extends Map<string, string> {
  readonly #reader: RecordReader;
  readonly #checkCount: (count: number) => void;
  #turn = -1;
  #entries: ReadonlyMap<string, string> = new Map();

  static {
    // The library recognizes maps by their constructor.
    Object.defineProperty(this.prototype, "constructor", { value: Map });
  }

  /** `checkCount` throws if the expression cannot read this many entries. */
  constructor(reader: RecordReader, checkCount: (count: number) => void) {
    super();
    this.#reader = reader;
    this.#checkCount = checkCount;
  }

  override get(key: string): string | undefined {
    const slot = this.#reader.metadataSlot(key);
    return slot === undefined
      ? this.#all().get(key)
      : this.#reader.metadataValue(slot);
  }

  override has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  override get size(): number {
    return this.#all().size;
  }

  override keys(): MapIterator<string> {
    return this.#all().keys();
  }

  override values(): MapIterator<string> {
    return this.#all().values();
  }

  override entries(): MapIterator<[string, string]> {
    return this.#all().entries();
  }

  override [Symbol.iterator](): MapIterator<[string, string]> {
    return this.entries();
  }

  override forEach(
    each: (value: string, key: string, map: Map<string, string>) => void,
  ): void {
    for (const [key, value] of this.#all()) each(value, key, this);
  }

  /** Releases the decoded entries. */
  forget(): void {
    this.#turn = -1;
    this.#entries = new Map();
  }

  #all(): ReadonlyMap<string, string> {
    const { view, index, turn } = this.#reader;
    if (this.#turn !== turn) {
      this.#entries = view.metadata(index);
      this.#turn = turn;
    }
    this.#checkCount(this.#entries.size);
    return this.#entries;
  }
}
