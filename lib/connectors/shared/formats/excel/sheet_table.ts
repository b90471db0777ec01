/** Writes the rows of one sheet as JSON objects, which its header names. */
import { quote } from "../../../../base/errors.ts";
import { optionText } from "../../../../base/option_words.ts";
import { DamagedFile, type ReadOptions } from "../format.ts";
import { uniqueNames } from "../header_names.ts";
import { csvNameCharsMax, csvTitleLines } from "../limits.ts";
import { noBytes, type PartOutput } from "../row.ts";
import { dataFault, isData, repeatFault } from "../header_faults.ts";
import { TableWarnings, warnOfTitle } from "../table_warnings.ts";
import { totalLabel } from "../total_rows.ts";
import type { Merges } from "./merges.ts";
import { cellText, headerOf } from "./sheet_header.ts";
import { columnLetters, type SheetRow } from "./sheet_rows.ts";

export class SheetTable {
  readonly #out: PartOutput;
  readonly #options: ReadOptions;
  readonly #merges: Merges;
  /** The last row that an earlier read has passed on. */
  readonly #skipped: number;
  /** The first rows, until the header is known. */
  #held: SheetRow[] | undefined = [];
  #names: readonly string[] = [];
  /** For each column: its name as the start of a JSON member. */
  #members: readonly string[] = [];
  #named: readonly number[] = [];
  #warnings: TableWarnings | undefined;
  #lastNumber = 0;
  #errorCount = 0;
  #firstError: string | undefined;

  constructor(
    out: PartOutput,
    options: ReadOptions,
    merges: Merges,
    skipped: number,
  ) {
    this.#out = out;
    this.#options = options;
    this.#merges = merges;
    this.#skipped = skipped;
  }

  /** Yields when the output is full. */
  *add(rows: readonly SheetRow[]): Generator<void> {
    for (const row of rows) {
      if (row.number <= this.#options.skip_lines) continue;
      if (this.#held === undefined) this.#write(row);
      else if (this.#held.push(row) >= csvTitleLines) yield* this.#release();
      if (this.#out.isFull) yield;
    }
  }

  *finish(): Generator<void> {
    if (this.#held?.length) yield* this.#release();
    const first = this.#merges.firstNumber;
    if (first !== undefined) {
      this.#out.warn("Merged numbers are only in their first row", { first });
    }
    if (this.#firstError === undefined) return;
    this.#out.warn("Cells with an error are read as null", {
      count: this.#errorCount,
      first: this.#firstError,
    });
  }

  *#release(): Generator<void> {
    const rows = this.#held!, { columns } = this.#options;
    this.#held = undefined;
    if (columns) {
      const left = Math.min(...rows.map((row) => row.cells[0]?.column ?? 0));
      const width = Math.max(
        ...rows.map((row) => row.cells.at(-1)?.column ?? 0),
      );
      // The names begin in the first column, unless the table is further right.
      const margin = width < columns.length ? 0 : left;
      this.#setNames([...Array(margin).fill(""), ...columns]);
    }
    const end = columns ? 0 : this.#takeHeader(rows);
    if (!columns) this.#requireHeader(rows, end);
    this.#lastNumber = end;
    const isBelowHeader = !columns && this.#skipped === 0;
    this.#warnings = new TableWarnings(this.#out, this.#names, isBelowHeader);
    this.#out.columns?.(this.#names);
    yield* this.add(rows.filter(({ number }) => number > end));
  }

  /** Throws DamagedFile if the header, whose last row has the number `end`, looks like data. */
  #requireHeader(rows: readonly SheetRow[], end: number): void {
    const below = rows.find(({ number, cells }) => number > end && cells[0]);
    if (this.#options.trust_header) return;
    if (!isData(this.#names, below && textsOf(below))) return;
    throw new DamagedFile(`row ${end} ${dataFault(this.#names, end)}`);
  }

  /** Returns the number of its last row. */
  #takeHeader(rows: readonly SheetRow[]): number {
    const mayHaveTitles = this.#options.skip_lines === 0;
    const { titles, end, names } = headerOf(
      rows,
      this.#merges.highest,
      mayHaveTitles,
    );
    const fault = names.some(({ length }) => length > csvNameCharsMax)
      ? `has a name with more than ${csvNameCharsMax} characters`
      : rows.slice(titles.length).find((row) => row.fault && row.number <= end)
        ?.fault;
    if (fault) throw new DamagedFile(`the header in row ${end} ${fault}`);
    this.#setNames(names);
    const title = titles.flatMap(({ cells }) => cells)[0];
    if (title && this.#skipped === 0) {
      warnOfTitle(this.#out, titles.length, cellText(title));
    }
    return end;
  }

  #setNames(names: readonly string[]): void {
    this.#names = names;
    this.#members = uniqueNames(names).map((name) =>
      `${JSON.stringify(name)}:`
    );
    this.#named = names.flatMap((name, at) => name ? [at] : []);
  }

  /** A column with a name is always there. A column without one is there if it has a value. */
  #write(row: SheetRow): void {
    const { number, cells, errors } = this.#merges.filled(row);
    const last = cells.at(-1)?.column ?? 0;
    const fault = row.fault ?? this.#titleFault(last) ??
      this.#repeatFault(row) ?? this.#judge(row);
    if (number <= this.#skipped) return;
    if (last >= this.#members.length) {
      const names = this.#names;
      this.#setNames(
        Array.from({ length: 2 * last + 1 }, (_, i) => names[i] ?? ""),
      );
    }
    const members = this.#members, named = this.#named;
    let json = "", next = 0;
    for (const { column, json: value } of cells) {
      for (; named[next]! <= column; next++) {
        if (named[next] !== column) json += `,${members[named[next]!]}null`;
      }
      json += `,${members[column]}${value}`;
    }
    for (; next < named.length; next++) json += `,${members[named[next]!]}null`;
    this.#errorCount += errors?.length ?? 0;
    this.#firstError ??= errors?.[0];
    this.#out.payload.text(`{${json.slice(1)}}`);
    this.#out.endRow(
      { byte: number, line: number, start: number, raw: noBytes },
      fault && `row ${number} ${fault}`,
    );
  }

  #repeatFault(row: SheetRow): string | undefined {
    const [first] = row.cells;
    const mayRepeat = first?.isText &&
      cellText(first) === this.#names[first.column];
    return mayRepeat ? repeatFault(this.#names, textsOf(row)) : undefined;
  }

  /** Shows the row to the warnings, and returns a fault if it is a total. */
  #judge(row: SheetRow): string | undefined {
    const { number, cells, hasSum } = row;
    const warnings = this.#warnings!;
    warnings.isAfterGap = number > this.#lastNumber + 1;
    warnings.isRepeat = number <= this.#skipped;
    this.#lastNumber = number;
    const isUsual = !hasSum && cells.length === this.#named.length &&
      !(cells[0]?.isText && totalLabel.test(cellText(cells[0])));
    if (isUsual && !warnings.needsRow) return undefined;
    return warnings.add(textsOf(row), number, hasSum);
  }

  /** If one name has values to its right, it is rather a title. */
  #titleFault(last: number): string | undefined {
    const named = this.#named;
    if (named.length > 1 || last <= (named[0] ?? -1)) return undefined;
    return `has a value in column ${
      columnLetters(last)
    } without a name in the header ${
      quote(this.#names.join(""))
    }; if that is not the header, set ${
      optionText("source", "skip_lines")
    } or ${optionText("source", "columns")}`;
  }
}

/** For each column from the first one of the sheet. */
function textsOf({ cells }: SheetRow): string[] {
  const texts: string[] = Array(cells.at(-1)?.column ?? 0).fill("");
  for (const cell of cells) texts[cell.column] = cellText(cell);
  return texts;
}
