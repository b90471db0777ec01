/** The rows that readers make of lines. A line that cannot be read is a row with a fault. */
import type { Line } from "./line_splitter.ts";

/** The type of a record that holds a line which could not be read. `metadata.error` says why. */
export const unreadableType = "conveyor.unreadable";

export interface Row {
  /** The last line of the row. Reading continues after it. */
  readonly end: Line;
  /** UTF-8, or the original bytes if the row has a fault. */
  readonly payload: Uint8Array;
  readonly fault?: string;
}

/** Makes rows of the lines of one format. */
export interface RowParser {
  /** True until the parser has the header, which it also needs to continue in the middle. */
  readonly needsHeader?: boolean;
  readonly hasUnfinishedRow?: boolean;
  add(line: Line, rows: Row[]): void;
  /** Gives up waiting for the rest of an unfinished row. */
  finish?(rows: Row[]): void;
}

export function unreadableRow(end: Line, fault: string): Row {
  return { end, payload: end.bytes, fault: `line ${end.line} ${fault}` };
}
