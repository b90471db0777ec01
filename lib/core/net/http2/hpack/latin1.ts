/**
 * Converts header texts between bytes and strings. Each character is one byte. Other characters are
 * sent as question marks, because their last bits could be a line break.
 */

import { Buffer } from "node:buffer";

const questionMark = 0x3f;

/** Reads the text in a range of `bytes`. */
export function readLatin1(
  bytes: Uint8Array,
  start: number,
  end: number,
): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start)
    .toString("latin1");
}

/** The byte that is sent for a character. */
export function byteAt(text: string, index: number): number {
  const code = text.charCodeAt(index);
  return code < 256 ? code : questionMark;
}

/** Writes the text to `target`, starting at `at`. Returns the index after it. */
export function writeLatin1(
  text: string,
  target: Uint8Array,
  at: number,
): number {
  for (let i = 0; i < text.length; i++) target[at++] = byteAt(text, i);
  return at;
}
