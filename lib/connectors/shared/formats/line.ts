/** A line of the input as ranges of bytes, and the contract of the formats that are made of lines. */
import { decodeUtf8 } from "../../../../proto/utf8.ts";
import { viewOf } from "../../../core/records/byte_writer.ts";
import type { ByteRange, OpenQuote, Position, RowEnd } from "./row.ts";

const nothing = new DataView(new ArrayBuffer(0));

/** The splitter fills one object again for each line. */
export class Line implements RowEnd {
  byte = 0;
  line = 0;
  start = 0;
  readonly raw: ByteRange = { view: nothing, start: 0, end: 0 };
  /** Valid UTF-8, without a byte order mark. */
  readonly text: ByteRange = { view: nothing, start: 0, end: 0 };
  /** The bytes of the whole line without its end. */
  size = 0;
  ending = "";
  encoding = "utf-8";
  /** Why `text` is not exact. */
  fault: string | undefined;

  /** A line with bytes of its own, which a parser can keep. */
  copy(): Line {
    const ranges = { raw: copyOf(this.raw), text: copyOf(this.text) };
    return Object.assign(new Line(), this, ranges);
  }

  /** Lets go of the input, so that an idle reader holds no buffer. */
  clear(): void {
    this.raw.view = this.text.view = nothing;
  }

  toString(): string {
    const bytes = bytesIn(this.text);
    return decodeUtf8(bytes, 0, bytes.length)!;
  }
}

/** Makes rows of the lines of one format. */
export interface LineParser {
  /** True until the parser has the header, which it also needs to continue in the middle. */
  readonly needsHeader?: boolean;
  readonly hasUnfinishedRow?: boolean;
  /** True if these first bytes of an input have the parser's form, even if they look binary. */
  knows?(start: Uint8Array): boolean;
  readonly openQuote?: OpenQuote | undefined;
  /** Returns a position if the lines from there on must come again. */
  add(line: Line): Position | void;
  /** Gets those lines before the start of a read that are in its first chunk. */
  addEarlier?(line: Line): void;
  /** Gets the text of a line that is too long, in pieces. The line itself follows. */
  addLong?(text: string): void;
  /** Gives up waiting for the rest of an unfinished row. Returns a position as `add` does. */
  finish?(): Position | void;
}

/** Passes a line on as a row with a fault. `raw` has the whole row, if it has several lines. */
export type Refuse = (line: Line, fault: string, raw?: ByteRange) => void;

export function bytesIn({ view, start, end }: ByteRange): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset + start, end - start);
}

function copyOf(range: ByteRange): ByteRange {
  const view = viewOf(bytesIn(range).slice());
  return { view, start: 0, end: view.byteLength };
}
