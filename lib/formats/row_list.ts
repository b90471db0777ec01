/** Collects rows as objects, for commands and requests. */
import { ByteWriter } from "../data/byte_writer.ts";
import type { RowTyping } from "./cells/row_typing.ts";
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
  readonly #typing: RowTyping | undefined;
  readonly sample: RowOutput["sample"];

  constructor(typing?: RowTyping) {
    this.#typing = typing;
    this.sample = typing?.sample;
  }

  get isFull(): boolean {
    return this.#rows.length >= outputRows || this.#start >= outputBytes;
  }

  endRow({ byte, line }: RowEnd, fault?: string, cells?: string): void {
    if (this.#typing && fault === undefined) {
      fault = this.#typing.apply(this.payload, this.#start, cells);
      if (fault !== undefined) fault = `line ${line} ${fault}`;
      else if (!this.#typing.leavesCells) cells = undefined;
    }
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
