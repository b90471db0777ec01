/** True if two arrays have equal bytes. */
export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  // A plain loop is fast enough for records of many megabytes.
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}

/** True if the range has exactly the bytes of `text`. */
export function isText(
  view: DataView,
  start: number,
  end: number,
  text: DataView,
): boolean {
  return end - start === text.byteLength &&
    sameRange(view, start, text, 0, end - start);
}

/** True if two ranges of this size have equal bytes. */
export function sameRange(
  a: DataView,
  aStart: number,
  b: DataView,
  bStart: number,
  size: number,
): boolean {
  let i = 0;
  for (; i + 8 <= size; i += 8) {
    if (a.getBigInt64(aStart + i, true) !== b.getBigInt64(bStart + i, true)) {
      return false;
    }
  }
  for (; i < size; i++) {
    if (a.getUint8(aStart + i) !== b.getUint8(bStart + i)) return false;
  }
  return true;
}
