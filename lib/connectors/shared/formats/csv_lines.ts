/** The lines of a CSV row that is no usual row. Beyond the limit of bytes, only its quotes are followed. */
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { CsvFields, type Dialect, type QuoteEscape } from "./csv_fields.ts";
import { lineBytesMax } from "./limits.ts";
import { Line } from "./line.ts";
import type { ByteRange } from "./row.ts";

export class CsvLines {
  readonly fields: CsvFields;
  count = 0;
  /** The later lines that have as many fields as a row without regard to quotes, and the empty ones. */
  rowLike = 0;
  blank = 0;
  /** Why the text of the row is not exact. */
  fault: string | undefined;
  /** The position of the last line, without its bytes. */
  readonly last: Line = new Line();
  #first: Line | undefined;
  /** The original bytes of the earlier lines with their ends, up to the limit. */
  #raw: ByteWriter | undefined;

  constructor(dialect: Dialect, escape: QuoteEscape) {
    this.fields = new CsvFields(dialect, escape);
  }

  /** True if most of the later lines look like rows. Otherwise the input may be cut inside a cell. */
  get looksStray(): boolean {
    return 2 * this.rowLike >= this.count - 1 - this.blank;
  }

  get first(): Line {
    return this.#first!;
  }

  /** Takes a piece of a line that is too long. That line itself then comes without text. */
  addLong(text: string): void {
    this.fields.forget();
    this.fields.add(text);
  }

  /** Returns true if the row ends with this line, or is broken in it. */
  add(line: Line, text: string): boolean {
    const { fields } = this;
    this.#first ??= line;
    this.count++;
    const size = line.start + line.size - this.#first.start;
    if (size > lineBytesMax) fields.forget();
    fields.add(text);
    const isOver = fields.junk !== undefined || fields.endLine(line.ending);
    this.fault ??= line.fault;
    if (isOver && size > lineBytesMax) {
      this.fault = `must have at most ${lineBytesMax} bytes, found ${size}`;
    }
    if (this.count === 1 && isOver) return true;
    if (this.count === 1) this.#first = line.copy();
    this.last.start = line.start;
    this.last.byte = line.byte;
    this.last.line = line.line;
    this.#keep(line, isOver ? "" : line.ending);
    return isOver;
  }

  /** The original bytes of a row with several lines, up to the limit. */
  get raw(): ByteRange {
    const { view, length } = this.#raw!;
    return { view, start: 0, end: Math.min(length, lineBytesMax) };
  }

  #keep({ raw: { view, start, end }, encoding }: Line, ending: string): void {
    const raw = this.#raw ??= new ByteWriter();
    if (raw.length >= lineBytesMax) return;
    raw.range(view, start, Math.min(end, start + lineBytesMax - raw.length));
    for (const char of ending) {
      if (encoding === "utf-16be") raw.byte(0);
      raw.byte(char.charCodeAt(0));
      if (encoding === "utf-16le") raw.byte(0);
    }
  }
}
