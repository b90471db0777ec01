/** Writes random UUIDs as `crypto.randomUUID` makes them, without a string for each. */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";

export const randomKeyBytes = 36;

/** Where the two digits of each byte stand in the text, and where the dashes do. */
const digitPlaces = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
const dashPlaces = [8, 13, 18, 23];
const dash = 0x2d;
const digitPairs = Uint16Array.from({ length: 256 }, (_, byte) => {
  const digits = byte.toString(16).padStart(2, "0");
  return digits.charCodeAt(0) | digits.charCodeAt(1) << 8;
});

/** One call of the runtime serves many keys. */
const random = new Uint8Array(512 * digitPlaces.length);
let used = random.length;

export function writeRandomKey(out: ByteWriter): void {
  const from = drawUuid();
  out.reserve(randomKeyBytes);
  const { view, length: to } = out;
  for (let i = 0; i < digitPlaces.length; i++) {
    view.setUint16(to + digitPlaces[i]!, digitPairs[random[from + i]!]!, true);
  }
  for (const place of dashPlaces) view.setUint8(to + place, dash);
  out.length += randomKeyBytes;
}

/** Returns the start of 16 unused bytes in `random`, with the version and the variant of RFC 9562. */
function drawUuid(): number {
  if (used === random.length) {
    crypto.getRandomValues(random);
    used = 0;
  }
  const start = used;
  used += digitPlaces.length;
  random[start + 6] = random[start + 6]! & 0x0f | 0x40;
  random[start + 8] = random[start + 8]! & 0x3f | 0x80;
  return start;
}
