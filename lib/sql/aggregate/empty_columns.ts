/** Warns of a column for which no record has had a value, because its path is probably misspelt. */
import { ofSink } from "../../base/problem.ts";
import type { StageContext } from "../../connector/contract.ts";
import {
  emptyColumn,
  type ValueWarning,
  ValueWarnings,
} from "../../connector/sink/value_warnings.ts";
import type { AggregateOptions } from "./options.ts";
import type { Row } from "./store.ts";
import type { Column } from "./tables.ts";

const warning: ValueWarning = {
  ...emptyColumn,
  advice: [
    ofSink("Check its path in", "aggregate"),
    ofSink("If that is meant, set", "unknown_fields", "ignore"),
  ],
};

export class EmptyColumns {
  readonly #options: AggregateOptions;
  readonly #warnings: ValueWarnings;
  readonly #filled = new Set<string>();

  constructor(options: AggregateOptions, stage: StageContext) {
    this.#options = options;
    this.#warnings = new ValueWarnings(stage);
  }

  /** Looks at the rows that a write of so many records has changed. */
  see(columns: readonly Column[], rows: readonly Row[], records: number): void {
    const { table, unknown_fields } = this.#options;
    if (unknown_fields === "ignore" || rows.length === 0) return;
    for (const [at, { name, kind }] of columns.entries()) {
      if (this.#filled.has(name)) continue;
      const empty = kind === "count" ? "0" : null;
      if (rows.some(({ cells }) => cells[at] !== empty)) this.#filled.add(name);
      else this.#warnings.add(warning, name, records, { table });
    }
  }
}
