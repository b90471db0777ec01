/** Collects rows as objects, for commands and requests. */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { requireTypes } from "./cells/given_types.ts";
import type { RowTyping } from "./cells/row_typing.ts";
import { outputBytes, outputRows } from "./limits.ts";
import type { Part, PartOutput, Position, RowEnd } from "./row.ts";

export interface Row {
  readonly end: Position;
  readonly payload: Uint8Array;
  readonly fault: string | undefined;
  readonly cells?: string;
  readonly part?: Part;
}

export class RowList implements PartOutput {
  payload: ByteWriter = new ByteWriter();
  hasWholeStart = false;
  #rows: Row[] = [];
  #start = 0;
  #part: Part | undefined;
  #typing: RowTyping | undefined;
  readonly warn: PartOutput["warn"];

  constructor(typing?: RowTyping, warn: PartOutput["warn"] = () => {}) {
    this.#typing = typing;
    this.warn = warn;
  }

  get sample(): PartOutput["sample"] {
    return this.#typing?.sample;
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
      end: { byte: byte + (this.#part?.offset ?? 0), line },
      payload,
      fault,
      ...cells && { cells },
      ...this.#part && { part: this.#part },
    });
    this.#start = length;
  }

  header(text: string): void {
    this.#typing?.header(text);
  }

  columns(): void {
    requireTypes(this.#typing?.types);
  }

  enter(part: Part): void {
    this.#part = part;
    this.#typing = this.#typing?.forNextInput(part);
  }

  /** Commands and requests delete no file. */
  keepFile(): void {}

  /** Removes the rows and returns them. */
  take(): Row[] {
    this.payload = new ByteWriter();
    this.#start = 0;
    return this.#rows.splice(0);
  }
}
