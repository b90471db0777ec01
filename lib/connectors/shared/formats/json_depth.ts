// Pure
/** Checks the levels of a JSON text. */
import { jsonDepthMax } from "./limits.ts";

const quote = 0x22;
const backslash = 0x5c;
/** With this bit, a square bracket becomes a curly one. */
const curlyBit = 0x20;
const opener = 0x7b;
const closer = 0x7d;

/** True if the range has more than `jsonDepthMax` levels. A usual line is too short for that, and is not read. */
export function isTooDeep(view: DataView, start: number, end: number): boolean {
  if (end - start <= 2 * jsonDepthMax) return false;
  let depth = 0;
  let isInText = false;
  for (let at = start; at < end && depth <= jsonDepthMax; at++) {
    const byte = view.getUint8(at);
    if (byte === quote) isInText = !isInText;
    else if (isInText) at += Number(byte === backslash);
    else if ((byte | curlyBit) === opener) depth++;
    else if ((byte | curlyBit) === closer) depth--;
  }
  return depth > jsonDepthMax;
}
