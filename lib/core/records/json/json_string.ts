/** Writes bytes of UTF-8 as a JSON string, without making a string of them. */
import type { ByteWriter } from "../byte_writer.ts";

const quote = 34;

/** The escape of `JSON.stringify` for each byte that has one. */
export const escapes = Array.from({ length: 256 }, (_, byte) => {
  const text = JSON.stringify(String.fromCharCode(byte)).slice(1, -1);
  return text.length > 1 ? text : undefined;
});

/** Bytes that are not UTF-8 stay as they are. */
export function writeJsonString(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): void {
  if (end - start >= 4 && writePlain(out, view, start, end)) return;
  out.byte(quote);
  let copied = start;
  for (let at = start; at < end;) {
    while (at + 4 <= end && isPlainWord(view.getInt32(at, true))) at += 4;
    for (const last = Math.min(at + 4, end); at < last; at++) {
      const escape = escapes[view.getUint8(at)];
      if (escape === undefined) continue;
      out.range(view, copied, at).text(escape);
      copied = at + 1;
    }
  }
  out.range(view, copied, end).byte(quote);
}

/** Checks and copies four or more bytes in one pass. If a byte needs an escape, it adds nothing and returns false. */
function writePlain(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): boolean {
  out.reserve(end - start + 2);
  const target = out.view,
    shift = out.length + 1 - start | 0,
    last = end - 4 | 0;
  // The last word overlaps the word before it.
  for (let at = start | 0;; at = Math.min(at + 4 | 0, last)) {
    const word = view.getInt32(at, true);
    if (!isPlainWord(word)) return false;
    target.setInt32(at + shift, word, true);
    if (at === last) break;
  }
  target.setUint8(start + shift - 1, quote);
  target.setUint8(end + shift, quote);
  out.length = end + shift + 1;
  return true;
}

/** True if none of four bytes is a quote, a control character or a backslash. */
export function isPlainWord(word: number): boolean {
  const borrows = (word ^ 0x02020202) - 0x21212121 |
    (word ^ 0x5c5c5c5c) - 0x01010101;
  return (borrows & ~word & 0x80808080) === 0;
}
