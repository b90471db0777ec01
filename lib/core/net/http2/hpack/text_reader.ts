/**
 * Reads texts of header blocks, with a cache. Some peers send the same path with every call, and
 * its bytes are then decoded once. Each slot of the cache holds one text. Another text with the
 * same hash replaces it, so the memory is bounded.
 */
import { headerTextBytesKept, headerTextsKept } from "../../limits.ts";
import { decodeHuffman } from "./huffman.ts";
import { readLatin1 } from "./latin1.ts";

const huffmanFlag = 0x80;

export class TextReader {
  readonly #keys: (Uint8Array | undefined)[] = Array(headerTextsKept).fill(
    undefined,
  );
  readonly #texts: string[] = Array(headerTextsKept).fill("");

  /**
   * Reads the text from `start` to `end`. Its length and flag start at `head`. Undefined if its
   * Huffman code is invalid.
   */
  read(
    block: Uint8Array,
    head: number,
    start: number,
    end: number,
  ): string | undefined {
    if (end - head > headerTextBytesKept) {
      return this.readOnce(block, head, start, end);
    }
    let hash = 0;
    for (let i = head; i < end; i++) {
      hash = Math.imul(hash ^ block[i]!, 0x01000193);
    }
    const slot = (hash ^ hash >>> 15) & headerTextsKept - 1;
    const key = this.#keys[slot];
    if (key !== undefined && isAt(key, block, head, end)) {
      return this.#texts[slot];
    }
    const text = this.readOnce(block, head, start, end);
    if (text === undefined) return undefined;
    this.#keys[slot] = block.slice(head, end);
    this.#texts[slot] = text;
    return text;
  }

  /** The same without the cache. */
  readOnce(
    block: Uint8Array,
    head: number,
    start: number,
    end: number,
  ): string | undefined {
    return block[head]! & huffmanFlag
      ? decodeHuffman(block, start, end)
      : readLatin1(block, start, end);
  }
}

function isAt(
  key: Uint8Array,
  block: Uint8Array,
  start: number,
  end: number,
): boolean {
  if (key.length !== end - start) return false;
  for (let i = 0; i < key.length; i++) {
    if (key[i] !== block[start + i]) return false;
  }
  return true;
}
