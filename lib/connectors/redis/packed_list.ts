/**
 * Writes a list of strings as MessagePack, which a script in Redis can read. A batch is then one
 * argument of its command. The library would make several objects for each further argument.
 */
import type { ByteWriter } from "../../core/records/byte_writer.ts";

/** The types of MessagePack that have a length of four bytes. */
const array32 = 0xdd;
const string32 = 0xdb;

export class PackedList {
  length = 0;
  readonly #out: ByteWriter;
  readonly #start: number;

  /** Appends an empty list to `out`. */
  constructor(out: ByteWriter) {
    this.#out = out;
    this.#start = this.#open(array32);
  }

  add(value: string | Uint8Array): this {
    const out = this.#out;
    const start = this.#open(string32);
    if (typeof value === "string") out.text(value);
    else out.raw(value);
    out.view.setUint32(start - 4, out.length - start);
    out.view.setUint32(this.#start - 4, ++this.length);
    return this;
  }

  #open(type: number): number {
    return this.#out.byte(type).byte(0).byte(0).byte(0).byte(0).length;
  }
}

/** One list of the `count` lists in `lists`. */
export function listOfLists(count: number, lists: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(5 + lists.length);
  bytes[0] = array32;
  new DataView(bytes.buffer).setUint32(1, count);
  bytes.set(lists, 5);
  return bytes;
}
