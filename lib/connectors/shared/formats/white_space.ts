/** Finds the white space that `String.trim` removes, in a range of valid UTF-8. */

/** The position of the first other character, or `end`. */
export function trimmedStart(
  view: DataView,
  start: number,
  end: number,
): number {
  let at = start;
  for (let size; at < end && (size = spaceBytes(view, at)) > 0;) at += size;
  return at;
}

/** The position after the last other character, or `start`. */
export function trimmedEnd(view: DataView, start: number, end: number): number {
  let after = end;
  for (let at = end - 1; at >= start; at--) {
    if ((view.getUint8(at) & 0xc0) === 0x80) continue;
    if (spaceBytes(view, at) === 0) break;
    after = at;
  }
  return after;
}

/** The length of the character at `at` if it is white space, and otherwise 0. */
function spaceBytes(view: DataView, at: number): number {
  const byte = view.getUint8(at);
  if (byte < 0x80) return byte === 0x20 || byte >= 9 && byte <= 13 ? 1 : 0;
  const rest = view.getUint8(at + 1);
  if (byte >> 4 !== 0xe) return byte === 0xc2 && rest === 0xa0 ? 2 : 0;
  const code = (byte & 15) << 12 | (rest & 63) << 6 |
    view.getUint8(at + 2) & 63;
  return code >= 0x2000 && code <= 0x200a || wideSpaces.has(code) ? 3 : 0;
}

const wideSpaces = new Set(
  [0x1680, 0x2028, 0x2029, 0x202f, 0x205f, 0x3000, 0xfeff],
);
