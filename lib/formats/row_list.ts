/** Collects rows as objects, for commands and requests. */
import { ByteWriter } from "../data/byte_writer.ts";
import { outputBytes, outputRows } from "./limits.ts";
import type { Position, RowEnd, RowOutput } from "./row.ts";

export interface Row {
  readonly end: Position;
  readonly payload: Uint8Array;
  readonly fault: string | undefined;
  readonly cells?: string;
}

export class RowList implements RowOutput {
  payload: ByteWriter = new ByteWriter();
  #rows: Row[] = [];
  #start = 0;

  get isFull(): boolean {
    return this.#rows.length >= outputRows || this.#start >= outputBytes;
  }

  endRow({ byte, line }: RowEnd, fault?: string, cells?: string): void {
    const { bytes, length } = this.payload;
    const payload = bytes.subarray(this.#start, length);
    this.#rows.push({
      end: { byte, line },
      payload,
      fault,
      ...cells && { cells },
    });
    this.#start = length;
  }

  /** Removes the rows and returns them. */
  take(): Row[] {
    this.payload = new ByteWriter();
    this.#start = 0;
    return this.#rows.splice(0);
  }
}
