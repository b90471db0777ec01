/**
 * Turns the rows of CSV into the lines of a block, if each column has settled on its type. It takes only rows that
 * are plainly fine. `CsvParser` makes a record of any other row.
 *
 *   header   id,paid,note
 *   rows     7,TRUE,"say ""hi"""      8,FALSE,
 *   lines    7 TAB t TAB say "hi" LF  8 TAB f TAB \N LF
 */
import { BlockBuilder } from "../../../core/records/blocks/block.ts";
import { escapes } from "../../../core/records/json/json_string.ts";
import type { TypedColumn } from "../column_types/block_types.ts";
import {
  BlockTyper,
  type SettledColumn,
  writeCell,
} from "./cells/block_typer.ts";
import { type RowForm, writeField } from "./csv_row.ts";
import { uniqueNames } from "./header_names.ts";
import type { ByteRange, LineMaker } from "./row.ts";

const tab = 9, lf = 10, quote = 0x22;

/** A zero byte has none. */
const blockEscapes = escapes.map((json, byte) => {
  const char = String.fromCharCode(byte);
  return byte === 0 ? undefined : /[\\\t\n\r]/.test(char) ? json : char;
});

interface NamedColumn {
  readonly name: string;
  /** False if the header has no name there. A row without a value then lacks the field. */
  readonly isNamed: boolean;
  readonly column: SettledColumn;
}

/** Undefined unless each column of the header has a settled rule. */
export function csvBlockOf(
  header: readonly string[],
  ruleOf: (name: string) => SettledColumn | undefined,
): CsvBlock | undefined {
  const count = header.findLastIndex(Boolean) + 1;
  const columns = uniqueNames(header).slice(0, count).flatMap((name, k) => {
    const column = ruleOf(name);
    return column ? [{ name, isNamed: header[k] !== "", column }] : [];
  });
  return count > 0 && columns.length === count
    ? new CsvBlock(columns)
    : undefined;
}

/** The caller ends each row in `builder`. */
export class CsvBlock implements LineMaker {
  readonly builder: BlockBuilder = new BlockBuilder();
  readonly nameBytes: number;
  readonly #columns: readonly NamedColumn[];
  #typers: readonly BlockTyper[] | undefined;

  constructor(columns: readonly NamedColumn[]) {
    this.#columns = columns;
    this.nameBytes = columns.reduce((sum, it) => sum + it.name.length + 4, 0);
  }

  /** The columns of the rows so far. The next row begins with the present rules again. */
  takeColumns(): readonly TypedColumn[] {
    const typers = this.#typers ?? [];
    this.#typers = undefined;
    return typers.map(({ form, type }, k) => (
      { name: this.#columns[k]!.name, form, type }
    ));
  }

  /** Returns false, and writes nothing, unless the line is a whole row without a doubtful cell. */
  addLine({ view, start, end }: ByteRange, form: RowForm): boolean {
    const out = this.builder.lines, before = out.length;
    const typers = this.#typers ?? this.#begin(), { delimiter } = form;
    let at = start, filled = 0, hasEmptyText = false;
    for (let k = 0; k < typers.length; k++) {
      if (k > 0 && (at === end || view.getUint8(at++) !== delimiter)) {
        return this.#undo(before);
      }
      const from = out.length, first = at;
      at = writeField(view, at, end, form, out, blockEscapes);
      if (at > end) return this.#undo(before);
      let isQuoted = false;
      if (out.length > from) filled++;
      else {
        isQuoted = at > first && view.getUint8(at - 1) === quote;
        hasEmptyText ||= isQuoted;
        // A total can begin with `""`, which `CsvWarnings` does not look for.
        if (isQuoted && k === 0 || !this.#columns[k]!.isNamed) {
          return this.#undo(before);
        }
      }
      if (!typers[k]!.take(out, from, isQuoted)) return this.#undo(before);
      out.byte(tab);
    }
    if (end - at > form.columns.length - typers.length) {
      return this.#undo(before);
    }
    while (at < end && view.getUint8(at) === delimiter) at++;
    if (at < end || filled < (hasEmptyText ? 2 : 1)) return this.#undo(before);
    out.bytes[out.length - 1] = lf;
    return true;
  }

  /** The same for a row that the parser has split, such as one with several lines. */
  addFields(
    fields: readonly string[],
    emptyTexts: ReadonlySet<number>,
  ): boolean {
    const out = this.builder.lines, before = out.length;
    const typers = this.#typers ?? this.#begin();
    const isFine = fields.every((field, k) => {
      const from = out.length, typer = typers[k];
      if (!typer) return field === "";
      return (field !== "" || this.#columns[k]!.isNamed) &&
        writeCell(out, field) && typer.take(out, from, emptyTexts.has(k)) &&
        out.byte(tab);
    });
    if (!isFine || fields.length < typers.length) return this.#undo(before);
    out.bytes[out.length - 1] = lf;
    return true;
  }

  #begin(): readonly BlockTyper[] {
    return this.#typers = this.#columns.map((it) => new BlockTyper(it.column));
  }

  #undo(length: number): false {
    this.builder.lines.length = length;
    return false;
  }
}
