/** Shows `TableWarnings` the rows of CSV that it needs. A few bytes rule out most rows, so they are never decoded. */
import { CsvFields, type Dialect } from "./csv_fields.ts";
import type { RowForm } from "./csv_row.ts";
import type { Line } from "./line.ts";
import type { ByteRange, RowOutput } from "./row.ts";
import { TableWarnings } from "./table_warnings.ts";
import { totalLabels } from "./total_rows.ts";

const encoder = new TextEncoder();
const labelStarts = new Set(
  totalLabels.map((label) =>
    startAt(new DataView(encoder.encode(label).buffer), 0)
  ),
);

export class CsvWarnings extends TableWarnings {
  /** The start of the first name, as a line has it. */
  readonly #firstName: Uint8Array;
  /** An earlier row whose quote is open. */
  #earlier: CsvFields | undefined;

  constructor(
    out: RowOutput,
    names: readonly string[],
    header: Line | undefined,
    fromByte: number,
  ) {
    super(out, names, !!header && fromByte < header.byte);
    const [start] = (names.find(Boolean) ?? "").split('"');
    this.#firstName = encoder.encode(start);
  }

  /** The cells of a line that is a whole row. Undefined if the row is plainly data. */
  neededCells(
    line: Line,
    dialect: Dialect,
    { delimiter, required }: RowForm,
  ): readonly string[] | undefined {
    const { text } = line;
    const isNeeded = this.needsRow || this.#mayBeTotal(text, delimiter) ||
      hasEmptyEnd(text, delimiter, Math.max(1, required - 2));
    if (!isNeeded) return undefined;
    const fields = new CsvFields(dialect, "quote");
    fields.add(line.toString());
    fields.endLine("");
    return fields.values.map((cell) => cell.trim());
  }

  /** Takes a line that an earlier read has passed on, so that a restart finds the same totals. */
  addEarlier(line: Line, dialect: Dialect): void {
    if (!this.needsRow) return;
    const fields = this.#earlier ??= new CsvFields(dialect, "quote");
    fields.add(line.toString());
    if (fields.junk === undefined && !fields.endLine("\n")) return;
    this.#earlier = undefined;
    this.isRepeat = true;
    this.add(fields.values.map((cell) => cell.trim()), line.line);
    this.isRepeat = false;
  }

  #mayBeTotal({ view, start, end }: ByteRange, delimiter: number): boolean {
    let at = start;
    while (
      at < end &&
      (view.getUint8(at) === delimiter || view.getUint8(at) === 0x22)
    ) at++;
    return view.getUint8(start) === delimiter && this.hasKey ||
      at + 3 <= end && labelStarts.has(startAt(view, at));
  }

  /** True if the first field with a value begins as the first name does. Such a line can repeat the header. */
  mayBeHeader({ view, start, end }: ByteRange, delimiter: number): boolean {
    const name = this.#firstName;
    let from = start;
    for (; from < end; from++) {
      const byte = view.getUint8(from);
      if (byte !== delimiter && byte !== 0x22 && byte !== 0x20) break;
    }
    if (end - from < name.length) return false;
    for (let at = 0; at < name.length; at++) {
      if (view.getUint8(from + at) !== name[at]) return false;
    }
    const next = from + name.length;
    return next === end || view.getUint8(next) === delimiter ||
      view.getUint8(next) <= 0x22;
  }
}

/** Three bytes, without the case of their letters. */
function startAt(view: DataView, at: number): number {
  return view.getUint16(at) << 8 | view.getUint8(at + 2) | 0x202020;
}

function hasEmptyEnd(
  { view, start, end }: ByteRange,
  delimiter: number,
  fields: number,
): boolean {
  let at = end;
  while (at > start && view.getUint8(at - 1) === delimiter) at--;
  return end - at >= fields;
}
