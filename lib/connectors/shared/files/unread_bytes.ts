/** Finds how much of a file or an object is unread, for the lag of its source. */
import { compressionOfName } from "../formats/format.ts";
import type { Position } from "../formats/row.ts";

export function isCompressed(name: string): boolean {
  return compressionOfName(name) !== undefined;
}

/**
 * The position in a compressed file counts other bytes, and the position in a binary file counts rows. So
 * these files count whole until their end. A file that is shorter than its position was cut.
 */
export function bytesAfter(
  { byte, line }: Position,
  name: string,
  size: number,
): number {
  return isCompressed(name) || /\.(zip|xls[xm])$/i.test(name) ||
      byte === line || byte > size
    ? size
    : size - byte;
}
