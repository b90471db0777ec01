/** Searches a large buffer for a short text. In Deno, `Buffer.includes` takes 8 to 25 times as long. */
import { Buffer } from "node:buffer";

/** Strings of this size are cheap for the collector. */
const pieceBytes = 64 * 1024;

export function includesAscii(bytes: Uint8Array, text: string): boolean {
  const all = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at < all.length; at += pieceBytes) {
    const piece = all.toString("latin1", at, at + pieceBytes + text.length);
    if (piece.includes(text)) return true;
  }
  return false;
}
