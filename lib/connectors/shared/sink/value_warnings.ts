/**
 * Warns of values that a table does not get as the records have them. Each warning comes with the
 * first record, and again whenever its count has grown tenfold. A metric has the whole count.
 */
import type { StageContext, ValueWarningKind } from "../contract/contract.ts";
import { warnedNameCharsMax, warnedNamesMax } from "../limits.ts";
import { type Advice, changed, ofSink } from "../../../base/problem.ts";

export interface ValueWarning {
  readonly kind: ValueWarningKind;
  readonly text: string;
  readonly advice?: readonly Advice[];
}

export const emptyColumn: ValueWarning = {
  kind: "empty_column",
  text: "No record has had a value for a column",
  advice: [
    ofSink("Check its path in", "columns"),
    ofSink("If that is meant, set", "unknown_fields", "ignore"),
  ],
};

export const rounded: ValueWarning = {
  kind: "rounded",
  text:
    "Column has less precision than a value, so the server rounds or cuts it. Use a more exact type, or round in a function",
};

export class ValueWarnings {
  readonly #stage: StageContext;
  /** The counts of each text, by field or column. */
  readonly #counts = new Map<
    string,
    Map<string, { records: number; warnAt: number }>
  >();

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  /** Counts further records. `name` is the field or column, and `details` go to the log. */
  add(
    { kind, text, advice = [] }: ValueWarning,
    name: string,
    more: number,
    details: { readonly table: string; readonly path?: string },
  ): void {
    if (more === 0) return;
    this.#stage.countValues(kind, more);
    const counts = this.#counts.get(text) ?? new Map();
    this.#counts.set(text, counts);
    const shown = name.slice(0, warnedNameCharsMax);
    if (!counts.has(shown) && counts.size >= warnedNamesMax) return;
    const count = counts.get(shown) ?? { records: 0, warnAt: 1 };
    counts.set(shown, count);
    const records = count.records += more;
    if (records < count.warnAt) return;
    count.warnAt = 10 * records;
    this.#stage.log.warn(text, {
      ...details,
      [kind === "unknown_field" ? "field" : "column"]: shown,
      records,
    }, changed(...advice));
  }

  /** Starts the counts of the log again, as the table has changed. */
  clear(): void {
    this.#counts.clear();
  }
}
