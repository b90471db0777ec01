/** Judges the header of CSV by the line below it. A reader that continues in the middle reads that line again. */
import { titleFault } from "./csv_faults.ts";
import { CsvFields, type Dialect } from "./csv_fields.ts";
import type { ReadOptions } from "./format.ts";
import { dataFault, isData } from "./header_faults.ts";
import type { Line } from "./line.ts";

export interface Verdict {
  /** Why all rows are unreadable. */
  readonly fault?: string | undefined;
  /** Set if the header is a row of data, which is then unreadable too. */
  readonly ofHeader?: { readonly line: Line; readonly fault: string };
  /** True unless the first row shows that rows end with their last column. */
  readonly hasSurplus: boolean;
}

export class CsvTop {
  /** True if the header shows no delimiter. It may then be a title. */
  mayBeTitle = false;
  /** True if a blank line follows the header. */
  isSetOff = false;
  readonly #names: readonly string[];
  readonly #header: Line | undefined;

  /** Without `header`, the option `columns` has given the names. */
  constructor(names: readonly string[], header: Line | undefined) {
    this.#names = names;
    this.#header = header?.copy();
  }

  /** `text` is the first line below the header that is not blank. Without it, the input has ended. */
  verdict(
    text: string | undefined,
    dialect: Dialect,
    options: ReadOptions,
  ): Verdict {
    const names = this.#names, line = this.#header;
    const row = new CsvFields(dialect, options.quote_escape ?? "quote");
    row.add(text ?? "");
    const isWhole = row.junk === undefined && row.endLine("");
    const hasSurplus = !isWhole || row.values.length > names.length;
    if (!line) return { hasSurplus };
    const ofTitle = this.mayBeTitle && text !== undefined &&
      titleFault(names, this.isSetOff, text, options);
    if (ofTitle) return { fault: ofTitle, hasSurplus };
    const below = text === undefined
      ? undefined
      : row.values.map((cell) => cell.trim());
    if (options.trust_header || !isData(names, below)) return { hasSurplus };
    const fault = dataFault(names, line.line);
    return {
      fault: `follows a line that ${fault}`,
      ofHeader: { line, fault },
      hasSurplus,
    };
  }
}
