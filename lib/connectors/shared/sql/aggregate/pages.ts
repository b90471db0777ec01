/**
 * Splits the id of an event into the name of a page, and its entry on that page. Ledgers store both, so this
 * split never changes. Different ids never get the same pair, and the neighbours in a source share a page.
 *
 *   id                                     name of the page           entry
 *   order-41207                            n order-41                 207
 *   order-41207/1f0c2a9be04d17 (a split)   N order-41/1f0c2a9be04d17  207
 *   p/log/a1:0:8312044:2915731106 (a row)  f p/log/a1:0:831           2044:2915731106
 *   a key that the router has made         r and all its other bytes  the last byte of the sequence number
 *   the same, with a checksum              m and all its other bytes  that byte, and the checksum
 */
import { hash } from "node:crypto";
import { sameRange } from "../../../../base/same_bytes.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";

export interface PageEntry {
  /** The primary key of the page: 132 bits of the digest of its name. */
  readonly page: string;
  /** It has no comma, and can be empty. */
  readonly entry: string;
  /** True if the id has a lineage, and so depends on the stages that its record has passed. */
  readonly hasLineage: boolean;
}

/** `idempotency_key.ts` appends these to a source's id, and to the key of a split record. */
const madeTailBytes = 21, madeLineageBytes = 8, splitTailBytes = 15;
/** A made key can have "#" and 8 hexadecimal digits before its lineage. */
const madeChecksumBytes = 9;
const checksumDigitsMax = 10;
const slash = 0x2f, colon = 0x3a, tilde = 0x7e, hashSign = 0x23;

export class PageFinder {
  readonly #keyStart: Uint8Array;
  readonly #id = new ByteWriter();
  /** The name of the page in work, and the name and the key of the previous one. */
  #name = new ByteWriter();
  #lastName = new ByteWriter();
  #lastPage = "";

  constructor(pipelineId: string) {
    this.#keyStart = new TextEncoder().encode(`${pipelineId}/`);
  }

  /** For the text of the option `id`. */
  ofId(text: string): PageEntry {
    const id = this.#id;
    id.length = 0;
    const { bytes, length } = id.text(text);
    return this.#place("n", id, digitsStart(bytes, length, 3), length);
  }

  /** For an idempotency key. */
  ofKey(key: ByteWriter): PageEntry {
    const { bytes, length } = key, isSplit = hasSplitTail(key);
    const end = isSplit ? length - splitTailBytes : length;
    if (hasMadeChecksum(bytes, end)) {
      const to = end - madeLineageBytes, at = to - madeChecksumBytes - 1;
      const page = this.#page(isSplit ? "M" : "m", key, at, to);
      const checksum = String.fromCharCode(...bytes.subarray(at + 1, to));
      return { page, entry: `${bytes[at]}${checksum}`, hasLineage: true };
    }
    if (end >= madeTailBytes && bytes[end - madeTailBytes] === 0) {
      const at = end - madeLineageBytes - 1;
      const page = this.#page(isSplit ? "R" : "r", key, at, at + 1);
      return { page, entry: `${bytes[at]}`, hasLineage: true };
    }
    const start = this.#checkedStart(bytes, end);
    return start === undefined
      ? this.#place(isSplit ? "N" : "n", key, digitsStart(bytes, end, 3), end)
      : this.#place(isSplit ? "F" : "f", key, start, end);
  }

  /**
   * The start of the entry, if a connector of this pipeline has ended the key with a position and a check:
   * `STAGE/NAME:BYTE:CHECKSUM` of a file, `STAGE/NAME:SEQUENCE:TIME` of NATS, or `:OFFSET~CHECKSUM` of Kafka.
   * In any other key the last number can be a counter, and such a page would have no bound.
   */
  #checkedStart(bytes: Uint8Array, end: number): number | undefined {
    const own = this.#keyStart, mark = digitsStart(bytes, end, 20) - 1;
    if (mark < own.length || isDigit(bytes[own.length]!)) return undefined;
    if (bytes[mark] !== colon && bytes[mark] !== tilde) return undefined;
    const first = digitsStart(bytes, mark, mark) - 1;
    if (bytes[first] !== colon) return undefined;
    let slashes = 0;
    for (let at = 0; at < first; at++) {
      if (at >= own.length) slashes += bytes[at] === slash ? 1 : 0;
      else if (bytes[at] !== own[at]) return undefined;
    }
    if (slashes !== (bytes[mark] === colon ? 1 : 2)) return undefined;
    const isOfFile = slashes === 1 && end - mark - 1 <= checksumDigitsMax;
    return digitsStart(bytes, mark, isOfFile ? 4 : 2);
  }

  #place(form: string, id: ByteWriter, start: number, end: number): PageEntry {
    const page = this.#page(form, id, start, end);
    // One call makes one string, where `+=` would make one for each digit.
    const codes = new Array<number>(end - start);
    for (let at = start; at < end; at++) codes[at - start] = id.bytes[at]!;
    const entry = String.fromCharCode.apply(null, codes);
    return { page, entry, hasLineage: end < id.length };
  }

  /** The page for an id without the bytes from `start` to before `end`. */
  #page(form: string, id: ByteWriter, start: number, end: number): string {
    const name = this.#name;
    name.length = 0;
    name.byte(form.charCodeAt(0)).byte(0x20).range(id.view, 0, start);
    if (end < id.length) name.range(id.view, end, id.length);
    if (!areEqual(name, this.#lastName)) {
      this.#lastPage = hash("sha256", name.written, "base64url").slice(0, 22);
      this.#name = this.#lastName;
      this.#lastName = name;
    }
    return this.#lastPage;
  }
}

function hasSplitTail({ bytes, length }: ByteWriter): boolean {
  const start = length - splitTailBytes;
  return start >= 0 && bytes[start] === slash &&
    bytes.subarray(start + 1, length).every(isHexDigit);
}

function hasMadeChecksum(bytes: Uint8Array, end: number): boolean {
  const to = end - madeLineageBytes, start = to - madeChecksumBytes;
  return end >= madeTailBytes + madeChecksumBytes &&
    bytes[end - madeTailBytes - madeChecksumBytes] === 0 &&
    bytes[start] === hashSign &&
    bytes.subarray(start + 1, to).every(isHexDigit);
}

function isHexDigit(byte: number): boolean {
  return isDigit(byte) || byte >= 0x61 && byte <= 0x66;
}

function areEqual(a: ByteWriter, b: ByteWriter): boolean {
  return a.length === b.length && sameRange(a.view, 0, b.view, 0, a.length);
}

/** The start of the last digits before `end`. */
function digitsStart(bytes: Uint8Array, end: number, countMax: number): number {
  const first = Math.max(0, end - countMax);
  let at = end;
  while (at > first && isDigit(bytes[at - 1]!)) at--;
  return at;
}

function isDigit(byte: number): boolean {
  return byte - 0x30 >>> 0 <= 9;
}
