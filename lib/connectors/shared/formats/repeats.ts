/** Finds and restores the runs of bytes that repeat earlier bytes, for Snappy and LZ4. */
import { type ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";

/** The latest position of each hash. */
const seen = new Int32Array(1 << 14);

/**
 * Reports each run of four or more bytes that a table of hashes finds in the last 64 KiB. `start` is the
 * end of the previous run. Returns the end of the last one.
 */
export function eachRepeat(
  bytes: Uint8Array,
  sizeMax: number,
  found: (start: number, at: number, back: number, size: number) => void,
): number {
  const view = viewOf(bytes), { length } = bytes;
  let done = 0;
  seen.fill(0);
  for (let at = 1; at + 4 <= length;) {
    const word = view.getInt32(at, true);
    const hash = Math.imul(word, 0x9e37_79b1) >>> 18;
    const back = at - seen[hash]!;
    seen[hash] = at;
    if (back > 0xffff || view.getInt32(at - back, true) !== word) {
      // The steps grow in bytes that do not compress.
      at += 1 + (at - done >> 6);
      continue;
    }
    const endMax = Math.min(at + sizeMax, length);
    let end = at + 4;
    while (
      end + 4 <= endMax &&
      view.getInt32(end, true) === view.getInt32(end - back, true)
    ) end += 4;
    while (end < endMax && bytes[end] === bytes[end - back]) end++;
    found(done, at, back, end - at);
    done = at = end;
  }
  return done;
}

/** Appends the run that begins `back` bytes before the end. It can be longer than that. */
export function repeat(out: ByteWriter, back: number, size: number): void {
  const start = out.length - back, end = out.length + size;
  while (out.length < end) {
    out.range(out.view, start, Math.min(out.length, start + end - out.length));
  }
}
