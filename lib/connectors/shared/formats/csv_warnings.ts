/** Shows `TableWarnings` the rows of CSV that it needs. A few bytes rule out most rows, so they are never decoded. */
import { CsvFields, type Dialect } from "./csv_fields.ts";
import type { RowForm } from "./csv_row.ts";
import type { Line } from "./line.ts";
import type { ByteRange, RowOutput } from "./row.ts";
import { TableWarnings, totalLabels } from "./table_warnings.ts";

const encoder = new TextEncoder();
const labelStarts = new Set(
  totalLabels.map((label) =>
    startAt(new DataView(encoder.encode(label).buffer), 0)
  ),
);

export class CsvWarnings extends TableWarnings {
  /** The start of the first name, as a line has it. */
  readonly #firstName: Uint8Array;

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

  /** Takes a row that `writeUsualRow` has accepted. */
  addUsual(
    line: Line,
    dialect: Dialect,
    { delimiter, required }: RowForm,
  ): void {
    const { text } = line;
    const isNeeded = this.needsRow || this.#mayBeTotal(text, delimiter) ||
      hasEmptyEnd(text, delimiter, Math.max(1, required - 2));
    if (!isNeeded) return;
    const fields = new CsvFields(dialect, "quote");
    fields.add(line.toString());
    fields.endLine("");
    this.add(fields.values.map((cell) => cell.trim()), line.line);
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
