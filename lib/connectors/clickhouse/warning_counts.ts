/** Collects the warnings about a batch while it is encoded. They count only if its insert succeeds. */
import { warnedNamesMax } from "../shared/limits.ts";
import {
  emptyColumn,
  type ValueWarning,
} from "../shared/sink/value_warnings.ts";

export type Warning = readonly [ValueWarning, name: string, records: number];

export class WarningCounts {
  /** The entries of the option `columns` for which no record has had a value. */
  readonly emptyColumns: Set<string> = new Set();
  readonly #counts = new Map<ValueWarning, Map<string, number>>();

  add(warning: ValueWarning, name: string): void {
    let counts = this.#counts.get(warning);
    if (!counts) this.#counts.set(warning, counts = new Map());
    const count = counts.get(name) ?? 0;
    if (count > 0 || counts.size < warnedNamesMax) counts.set(name, count + 1);
  }

  /** Ends a batch with this number of rows. */
  take(rows: number): readonly Warning[] {
    const warnings = [...this.#counts].flatMap(([warning, counts]) =>
      Array.from(counts, (count): Warning => [warning, ...count])
    );
    this.#counts.clear();
    for (const name of this.emptyColumns) {
      warnings.push([emptyColumn, name, rows]);
    }
    return warnings;
  }
}
