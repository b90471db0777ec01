/**
 * Decodes header blocks (RFC 7541). If a block exceeds the limits, its fields are dropped, but it
 * is still read to its end. Otherwise the tables of the two sides would differ.
 */
import { headerTableBytes } from "../../limits.ts";
import { DynamicTable, fieldOverheadBytes } from "./dynamic_table.ts";
import { staticNames, staticValues } from "./static_table.ts";
import { TextReader } from "./text_reader.ts";

/**
 * The block is malformed. The tables of the two sides differ afterwards, so the connection must
 * end.
 */
export class HpackError extends Error {
  override readonly name: string = "HpackError";
}

/** The limits for the blocks of a peer. */
export interface HpackBounds {
  /** The size of the dynamic table in the settings for the peer. */
  readonly tableBytes: number;
  /** Bytes of all names and values in one block, plus 32 for each field. */
  readonly listBytes: number;
  /** Number of fields in one block. */
  readonly fields: number;
}

/** The content of one block. */
export interface DecodedBlock {
  /**
   * Name, value, name, value, and so on, with one character per byte. Empty if the block is too
   * large.
   */
  readonly fields: readonly string[];
  readonly isTooLarge: boolean;
}

/** Largest size of an integer. All numbers in a block are smaller. */
const integerBitsMax = 28;

/** Decodes the header blocks of one connection, in order. */
export class HpackDecoder {
  readonly #bounds: HpackBounds;
  readonly #table: DynamicTable;
  readonly #texts = new TextReader();
  #block: Uint8Array = new Uint8Array(0);
  #at = 0;

  constructor(bounds: HpackBounds) {
    this.#bounds = bounds;
    // Every peer starts with this size, whatever the settings are, and announces changes.
    this.#table = new DynamicTable(
      headerTableBytes,
      Math.max(headerTableBytes, bounds.tableBytes),
    );
  }

  /** Decodes one block. Throws HpackError if it is malformed. */
  decode(block: Uint8Array): DecodedBlock {
    this.#block = block;
    this.#at = 0;
    this.#resizeTable();
    let fields: string[] = [];
    let bytesLeft = this.#bounds.listBytes;
    let fieldsLeft = this.#bounds.fields;
    while (this.#at < block.length) {
      const first = block[this.#at]!;
      let name: string;
      let value: string;
      if (first & 0x80) {
        const index = this.#integer(7);
        name = this.#nameAt(index);
        value = index < staticValues.length
          ? staticValues[index]!
          : this.#table.value(this.#numberOf(index));
      } else {
        if (first >= 0x20 && first < 0x40) {
          throw new HpackError("The size of the table changes inside a block");
        }
        const isIndexed = first >= 0x40;
        const index = this.#integer(isIndexed ? 6 : 4);
        name = index === 0 ? this.#text(true) : this.#nameAt(index);
        value = this.#text((first & 0x10) === 0 || isIndexed);
        if (isIndexed) this.#table.add(name, value);
      }
      bytesLeft -= name.length + value.length + fieldOverheadBytes;
      fieldsLeft--;
      if (bytesLeft >= 0 && fieldsLeft >= 0) fields.push(name, value);
      else if (fields.length > 0) fields = [];
    }
    return { fields, isTooLarge: bytesLeft < 0 || fieldsLeft < 0 };
  }

  /** Applies new sizes of the table. They are permitted only at the start of a block. */
  #resizeTable(): void {
    const block = this.#block;
    while (this.#at < block.length && (block[this.#at]! & 0xe0) === 0x20) {
      const bytesMax = this.#integer(5);
      if (bytesMax > this.#bounds.tableBytes) {
        throw new HpackError(
          `The table size is ${bytesMax} bytes, and the limit is ${this.#bounds.tableBytes}`,
        );
      }
      this.#table.resize(bytesMax);
    }
  }

  #nameAt(index: number): string {
    if (index === 0) throw new HpackError("Index 0 is invalid");
    return index < staticNames.length
      ? staticNames[index]!
      : this.#table.name(this.#numberOf(index));
  }

  /**
   * Converts an index to the number of a field in the dynamic table. The newest field has the
   * lowest index.
   */
  #numberOf(index: number): number {
    const newer = index - staticNames.length;
    if (newer >= this.#table.length) {
      throw new HpackError(`There is no field with index ${index}`);
    }
    return this.#table.added - newer;
  }

  /** Reads an integer that starts in the last bits of a byte (section 5.1). */
  #integer(prefixBits: number): number {
    const most = (1 << prefixBits) - 1;
    let value = this.#block[this.#at++]! & most;
    if (value < most) return value;
    for (let bits = 0; bits < integerBitsMax; bits += 7) {
      const byte = this.#block[this.#at++];
      if (byte === undefined) throw new HpackError("The block ends too early");
      value += (byte & 0x7f) << bits;
      if (byte < 0x80) return value;
    }
    throw new HpackError("An integer is too long");
  }

  #text(isKept: boolean): string {
    const head = this.#at;
    if (head >= this.#block.length) {
      throw new HpackError("The block ends too early");
    }
    const length = this.#integer(7);
    const start = this.#at;
    const end = start + length;
    if (end > this.#block.length) {
      throw new HpackError("The block ends too early");
    }
    this.#at = end;
    const text = isKept
      ? this.#texts.read(this.#block, head, start, end)
      : this.#texts.readOnce(this.#block, head, start, end);
    if (text === undefined) {
      throw new HpackError("The Huffman code of a text is invalid");
    }
    return text;
  }
}
