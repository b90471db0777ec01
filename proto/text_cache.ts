// Pure: no I/O, no clock, no randomness.
/**
 * Caches short strings that repeat often: source ids, record types, and values for conditions.
 * Equal bytes give the same string object without decoding them again. Each slot has one text, and
 * the next one with the same hash replaces it. So a peer that sends new names all the time costs
 * time, but no memory.
 */
import type { FieldReader } from "./field_reader.ts";
import { decodeUtf8 } from "./utf8.ts";
import { WireError } from "./wire.ts";

/** Number of cached texts, a power of 2. A new one replaces the one with its hash. */
const cachedTextsMax = 2_048;
/** Longer texts are decoded each time they are read. */
const cachedTextBytesMax = 128;

/** A row for each slot, with the bytes of its text. So a new text allocates only its string. */
const cachedBytes = new Uint8Array(cachedTextsMax * cachedTextBytesMax);
const cachedSizes = new Uint8Array(cachedTextsMax);
const cachedTexts: string[] = Array(cachedTextsMax).fill("");

/** The UTF-8 text in a range of `buf`. Throws a WireError if it is not UTF-8. */
export function cachedText(
  buf: Uint8Array,
  start: number,
  end: number,
): string {
  if (start === end) return "";
  if (end - start > cachedTextBytesMax) return textIn(buf, start, end);
  let hash = 0x811c9dc5;
  for (let i = start; i < end; i++) {
    hash = Math.imul(hash ^ buf[i]!, 0x01000193);
  }
  const slot = (hash ^ hash >>> 16) & cachedTextsMax - 1;
  const row = slot * cachedTextBytesMax;
  const size = end - start;
  if (cachedSizes[slot] === size && isInRow(row, buf, start, size)) {
    return cachedTexts[slot]!;
  }
  const found = textIn(buf, start, end);
  for (let i = 0; i < size; i++) cachedBytes[row + i] = buf[start + i]!;
  cachedSizes[slot] = size;
  cachedTexts[slot] = found;
  return found;
}

/**
 * Reads a text field that rarely changes between records. If the bytes equal the previous ones, the
 * same string is returned at once. For one buffer.
 */
export class RepeatedText {
  #start = 0;
  #length = 0;
  #text = "";

  /** Reads the text in the current field. */
  read(reader: FieldReader): string {
    const { pos, valueEnd: end } = reader;
    const length = end - pos;
    if (
      length !== this.#length || !reader.sameBytes(pos, this.#start, length)
    ) {
      this.#text = cachedText(reader.buf, pos, end);
      this.#start = pos;
      this.#length = length;
    }
    reader.pos = end;
    return this.#text;
  }

  /** Removes the text, before another buffer is read. */
  reset(): void {
    this.#length = 0;
    this.#text = "";
  }
}

function isInRow(
  row: number,
  buf: Uint8Array,
  start: number,
  size: number,
): boolean {
  for (let i = 0; i < size; i++) {
    if (cachedBytes[row + i] !== buf[start + i]) return false;
  }
  return true;
}

/** As `cachedText`, for a text that does not repeat and would only replace others in the cache. */
export function textIn(buf: Uint8Array, start: number, end: number): string {
  const found = decodeUtf8(buf, start, end);
  if (found === undefined) throw new WireError("invalid_utf8", start);
  return found;
}
