// Pure
/**
 * Warns of the rows of CSV or a sheet that may be no data: headers, totals and notes. They stay records,
 * because each guess can be wrong. Only a certain total is unreadable. A cell is its trimmed text, which is empty if it has no value.
 */
import { arePeriods } from "./header_names.ts";
import type { RowOutput } from "./row.ts";
import {
  hasLabel,
  isTotal,
  Sum,
  totalFault,
  totalLabel,
} from "./total_rows.ts";
import { quote } from "../../../base/errors.ts";
import { type Advice, guess, ofSource } from "../../../base/problem.ts";

/** Rows at the start of a table that are compared with the sum of the rows above. A later total only causes a warning. */
export const summedRowsMax = 250;

const dropIt = "is read as data: delete it, or drop it with a function";
const messages = {
  second: "The first row looks like a part of the header, and is read as data",
  below:
    "A row looks like the header of a second table, which is joined to the first. Save each table by itself",
  beside:
    "An empty column seems to part two tables, which are read as one. Save each table by itself",
  unnamed:
    "A value has no name in the header, so its column is named by its number",
  serial:
    "A column of dates has a spreadsheet's numbers of days. Format it as dates, and save the file again",
  total: `A row that looks like a total ${dropIt}`,
  note: `A row that looks like a note ${dropIt}`,
};
const advice: Partial<Record<keyof typeof messages, Advice[]>> = {
  second: [
    ofSource("If it is none, set", "skip_lines"),
    ofSource("Also set", "columns"),
  ],
};

const noteStart =
  /^([*†‡#©]|[([]\d|\d\) |((data )?sources?|notes?|quelle|fuente|fonte) ?:|[\p{L} ]+:( \d|$)|(\S+ ){3}.*\.$)/iu;
const numberOrDate =
  /^[-+(]?\p{Sc}?\.?\d[\d.,:/'\sTZ+-]*(e-?\d+)?[%)\p{Sc}]?$/u;
const dateName = /(^|[ _])(date|day|datum|fecha)$|^date[ _]/i;
const noValue = /^(\P{L}*|#.*|n[./]?a[.n]?|null|none|unknown|missing|\\N)$/iu;

/** What the rows so far have had in a column. */
interface Column {
  values: number;
  words: number;
  readonly all: Sum;
  /** Since the last total. */
  section: Sum;
  largest: number;
}

type Cells = readonly string[];

/** The first column without a name, if it has several names on each side. */
interface Gap {
  readonly at: number;
  readonly namesRepeat: boolean;
}

export class TableWarnings {
  /** The caller sets it at an empty row. */
  isAfterGap = false;
  /** The caller sets it for the rows that an earlier read has passed on. They count for the sums, and cause no warning. */
  isRepeat = false;
  /** The caller sets it if it has found a header below so many lines. */
  titleLines: number | undefined;
  readonly #out: Pick<RowOutput, "warn">;
  readonly #names: Cells;
  readonly #named: number;
  readonly #columns: Column[];
  readonly #gap: Gap | undefined;
  /** The columns that each row so far has filled. A row is compared with these, as a sparse table has many others. */
  #full: readonly number[];
  readonly #warned = new Set<string>();
  /** The rows below the header, until there are three. Undefined without a header, and after a restart. */
  #top: { readonly cells: Cells; readonly line: number }[] | undefined;
  #rows = 0;
  #wasAfterGap = false;

  constructor(
    out: Pick<RowOutput, "warn">,
    names: Cells,
    isBelowHeader: boolean,
  ) {
    this.#out = out;
    this.#names = names;
    this.#named = names.findLastIndex(Boolean) + 1;
    this.#columns = names.map(() => ({
      values: 0,
      words: 0,
      all: new Sum(),
      section: new Sum(),
      largest: 0,
    }));
    this.#gap = gapIn(names);
    this.#full = [...names.keys()];
    if (isBelowHeader) this.#top = [];
  }

  /** If false, the caller may leave out a row that is plainly data. */
  get needsRow(): boolean {
    return this.#rows < summedRowsMax || this.isAfterGap;
  }

  /** True if each row so far has begun in the first column. */
  get hasKey(): boolean {
    return this.#full[0] === 0;
  }

  /** True if the row is surely the total of the rows so far. */
  isTotal(cells: Cells): boolean {
    const label = cells.find(Boolean);
    if (!label || !hasLabel(label)) return false;
    const amounts = cells.flatMap((cell, at) => {
      const column = this.#columns[at], amount = amountOf(cell);
      if (!column || amount === 0) return [];
      return [{ amount, sums: [column.all, column.section] }];
    });
    return isTotal({
      label,
      amounts,
      isBare: cells.filter(isWord).length === 1,
    });
  }

  /** Returns a fault for a total. `hasSum` says that a formula adds up a column. */
  add(cells: Cells, line: number, hasSum = false): string | undefined {
    if (hasSum || this.isTotal(cells)) {
      this.#endSection();
      this.isAfterGap = false;
      return totalFault;
    }
    if (cells.some(Boolean)) this.#addRecord(cells, line);
    return undefined;
  }

  #endSection(): void {
    for (const column of this.#columns) column.section = new Sum();
  }

  #addRecord(cells: Cells, line: number): void {
    // Some files have an empty line after each row.
    const { isAfterGap } = this, isApart = isAfterGap && !this.#wasAfterGap;
    const kind = this.#kindOf(cells, isApart);
    if (kind) this.#warn(kind, cells, line);
    else if (this.#top) this.#checkTop(this.#top, cells, line);
    if (!kind && this.#hasUnnamed(cells)) this.#warn("unnamed", cells, line);
    [this.isAfterGap, this.#wasAfterGap] = [false, isAfterGap];
    if (kind || this.#rows >= summedRowsMax) return;
    this.#rows++;
    this.#full = this.#full.filter((at) => cells[at]);
    cells.forEach((cell, at) => {
      const column = this.#columns[at];
      if (!cell || !column) return;
      const amount = amountOf(cell);
      if (isValue(cell)) column.values++;
      else column.words++;
      column.all.add(amount);
      column.section.add(amount);
      column.largest = Math.max(column.largest, Math.abs(amount));
    });
  }

  /** True for a value behind the last name. In CSV, such a row is unreadable. */
  #hasUnnamed(cells: Cells): boolean {
    return cells.findLastIndex(Boolean) >= this.#named;
  }

  #kindOf(cells: Cells, isApart: boolean): keyof typeof messages | undefined {
    const filled = cells.filter(Boolean), first = filled[0]!;
    if (this.#rows === 0) return undefined;
    const hasHole = this.#full.some((at) => !cells[at]);
    if (filled.some(isValue)) {
      const mayBeTotal = totalLabel.test(first) ||
        !isValue(cells[0]!) && this.#hasSums(cells, hasHole);
      if (mayBeTotal) return "total";
      if (!first.endsWith(":")) {
        return this.#hasTableBeside(cells) ? "beside" : undefined;
      }
    }
    const misfits = new Set(
      cells.filter((cell, at) => isWord(cell) && this.#hasOnlyValues(at)),
    ).size;
    if (filled.length === 1 || first.endsWith(":")) {
      const isNote = isApart || misfits > 0 || noteStart.test(first);
      return hasHole && isNote ? "note" : undefined;
    }
    const isHeader = isApart ? misfits > 0 || hasHole : misfits > 1;
    return isHeader ? "below" : undefined;
  }

  /** Small numbers often add up by chance, so they need a second sign. */
  #hasSums(cells: Cells, hasHole: boolean): boolean {
    const mayBeLate = !cells[0] || totalLabel.test(cells[0].split(" ")[0]!);
    const sums = cells.flatMap((cell, at) => {
      const column = this.#columns[at];
      if (!cell || !column) return [];
      const { all: { value: sum }, largest } = column;
      const amount = amountOf(cell);
      const isSum = this.#rows < summedRowsMax
        ? Math.abs(amount - sum) < 1e-6 * Math.abs(sum)
        : hasHole && mayBeLate && sum > 0 && amount > sum;
      return isSum && Math.abs(amount) > largest ? [amount] : [];
    });
    const isLong = (sum: number) =>
      /[1-9]\d+[1-9]/.test(`${sum}`.replace(".", ""));
    return sums.length > 0 &&
      (hasHole || this.#rows > 2 && (sums.length > 1 || isLong(sums[0]!)));
  }

  /** Beside an empty column, the names repeat, or the table on one side has ended. */
  #hasTableBeside(cells: Cells): boolean {
    if (this.#gap === undefined) return false;
    const { at, namesRepeat } = this.#gap;
    const column = this.#columns[at]!;
    if (cells[at] || column.values + column.words > 0) return false;
    return namesRepeat || !cells.slice(0, at).some(Boolean) ||
      !cells.slice(at).some(Boolean);
  }

  #checkTop(
    top: { cells: Cells; line: number }[],
    cells: Cells,
    line: number,
  ): void {
    const names = this.#names, first = top[0];
    if (top.push({ cells, line }) === 3) this.#top = undefined;
    if (!first && namesGroups(names, cells)) {
      this.#warn("second", cells, line);
    } else if (top.length === 3) {
      const dates = names.filter((name, at) =>
        dateName.test(name) &&
        top.every(({ cells }) => /^[34]\d{4}(\.|$)/.test(cells[at] ?? ""))
      );
      if (dates.length > 0) this.#warn("serial", dates, line);
      // Units can be signs such as `%` or `-`, and the first column has none.
      const lacksKey = !first!.cells[0] && !!cells[0];
      const words = first!.cells.filter((cell, at) =>
        (lacksKey ? cell : isWord(cell)) && isValue(top[1]!.cells[at] ?? "") &&
        isValue(cells[at] ?? "")
      );
      const areNames = words.length > 1 || /^\D+$/.test(words[0] ?? "");
      if (areNames && !first!.cells.some(isValue)) {
        this.#warn("second", first!.cells, first!.line);
      }
    }
  }

  #hasOnlyValues(at: number): boolean {
    const column = this.#columns[at];
    return !!column && column.values > column.words * 2;
  }

  #warn(kind: keyof typeof messages, cells: Cells, line: number): void {
    if (this.isRepeat || this.#warned.has(kind)) return;
    this.#warned.add(kind);
    const title = kind === "second" && this.titleLines &&
      [ofSource("If it is the header, set", "skip_lines", this.titleLines)];
    this.#out.warn?.(messages[kind], {
      row: cells.filter(Boolean).join(", ").slice(0, 80).toWellFormed(),
      line,
    }, guess(...title || (advice[kind] ?? [])));
  }
}

/** `first` is the first text in so many rows. */
export function warnOfTitle(
  out: Pick<RowOutput, "warn">,
  rows: number,
  first: string,
): void {
  out.warn?.(
    "Rows above the header are skipped as a title",
    { rows, first: quote(first) },
    guess(
      ofSource("To override that, set", "skip_lines"),
      ofSource("or", "columns"),
    ),
  );
}

function gapIn(names: Cells): Gap | undefined {
  const from = names.findIndex(Boolean);
  const at = names.indexOf("", from);
  const right = names.slice(at).filter(Boolean);
  if (at < from + 2 || right.length < 2) return undefined;
  const left = new Set(names.slice(0, at));
  return { at, namesRepeat: right.some((name) => left.has(name)) };
}

export function isValue(cell: string): boolean {
  return numberOrDate.test(cell);
}

export function isWord(cell: string): boolean {
  return !noValue.test(cell) && !isValue(cell);
}

/** Zero for a text. A last comma is the decimal one, unless it could stand between thousands. */
function amountOf(cell: string): number {
  if (!isValue(cell)) return 0;
  if (/^-?[\d.]+$/.test(cell)) return Number(cell) || 0;
  const plain = cell.replace(/[^\d.,e-]/g, "");
  const hasComma = /,(\d\d?|\d{4,})$|\..*,/.test(plain);
  return Number(
    hasComma
      ? plain.replaceAll(".", "").replace(",", ".")
      : plain.replaceAll(",", ""),
  ) || 0;
}

/** True for years, or for names, below a name that spans several columns. */
function namesGroups(names: Cells, cells: Cells): boolean {
  const from = names.findIndex(Boolean), values = cells.filter(isValue);
  const isSpanned = (at: number) =>
    at > from && (!names[at] || names[at] === names[at - 1]);
  if (!cells.some((cell, at) => cell && isSpanned(at))) return false;
  if (values.length > 0) {
    return values.length > 1 && arePeriods([...new Set(values)]);
  }
  const filled = cells.filter(Boolean);
  return new Set(filled).size > names.filter(Boolean).length;
}
