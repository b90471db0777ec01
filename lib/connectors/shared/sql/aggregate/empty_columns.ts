/** Warns of a column for which no record has had a value, because its path is probably misspelt. */
import { ofSink } from "../../../../base/problem.ts";
import type { StageContext } from "../../contract/contract.ts";
import {
  emptyColumn,
  type ValueWarning,
  ValueWarnings,
} from "../../sink/value_warnings.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import type { AggregateOptions } from "./options.ts";
import { otherCaseNote } from "./other_case.ts";
import type { Row } from "./store.ts";
import type { Column } from "./tables.ts";

/** Records of each write in which totals look for another spelling of an empty column's field. Each costs a parse. */
const otherCaseRecordsMax = 100;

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
  /** The warnings that name a field in another case, by column. */
  readonly #explained = new Map<string, ValueWarning>();

  constructor(options: AggregateOptions, stage: StageContext) {
    this.#options = options;
    this.#warnings = new ValueWarnings(stage);
  }

  /** Looks at the rows that a write of these records has changed. */
  see(
    columns: readonly Column[],
    rows: readonly Row[],
    batch: BatchView,
    indexes: readonly number[],
  ): void {
    const { table, unknown_fields } = this.#options;
    if (unknown_fields === "ignore" || rows.length === 0) return;
    for (const [at, { name, kind }] of columns.entries()) {
      if (this.#filled.has(name)) continue;
      const empty = kind === "count" ? "0" : null;
      if (rows.some(({ cells }) => cells[at] !== empty)) {
        this.#filled.add(name);
        continue;
      }
      if (!this.#explained.has(name)) this.#explain(name, batch, indexes);
      const shown = this.#explained.get(name) ?? warning;
      this.#warnings.add(shown, name, indexes.length, { table });
    }
  }

  #explain(name: string, batch: BatchView, indexes: readonly number[]): void {
    const { by, values } = this.#options.aggregate!;
    const field = by?.get(name) ?? values.get(name)?.field;
    if (!field) return;
    for (const i of indexes.slice(0, otherCaseRecordsMax)) {
      const note = otherCaseNote(field, batch.inPlace, i);
      if (!note) continue;
      this.#explained.set(name, {
        ...warning,
        text: `${warning.text}. ${note}`,
      });
      return;
    }
  }
}
