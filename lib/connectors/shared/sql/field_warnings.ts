/** Warns of the values of written rows that are not stored as the records have them. */
import type { StageContext } from "../contract/contract.ts";
import {
  emptyColumn,
  rounded,
  type ValueWarning,
  ValueWarnings,
} from "../sink/value_warnings.ts";
import type { Rows } from "./rows.ts";
import type { Column } from "./table.ts";
import { changed, ofSink, ofSource } from "../../../base/problem.ts";

const computedField: ValueWarning = {
  kind: "unknown_field",
  text:
    "Field has a generated or protected column, so its values are not stored",
  advice: [ofSink("If that is meant, set", "unknown_fields", "ignore")],
};

export class FieldWarnings {
  readonly #stage: StageContext;
  readonly #warnings: ValueWarnings;
  #version = "";
  /** The names and types of the columns. It lacks the types that the sink widens, as that repairs no cause of a warning. */
  #layout = "";
  /** The columns for which a record has had a value. */
  readonly #filled = new Set<string>();
  /** The columns that have got the warning of empty cells. */
  readonly #keptEmpty = new Set<string>();

  constructor(stage: StageContext) {
    this.#stage = stage;
    this.#warnings = new ValueWarnings(stage);
  }

  /** Counts a batch that was written. */
  add(rows: Rows): void {
    const { name: table, version, columns } = rows.table;
    const warnings = this.#warnings;
    if (version !== this.#version) {
      const layout = columns.map((it) => [it.name, it.chosen ? "" : it.type])
        .join();
      if (layout !== this.#layout) warnings.clear();
      this.#layout = layout;
    }
    this.#version = version;
    for (const [name, records] of rows.unknownFields) {
      warnings.add(computedField, name, records, { table });
    }
    for (const [{ name }, { warning: text, records }] of rows.warnings) {
      warnings.add({ kind: "changed", text }, name, records, { table });
    }
    for (const [{ name }, records] of rows.rounded) {
      warnings.add(rounded, name, records, { table });
    }
    for (const { name } of rows.keptEmpty) {
      if (this.#keptEmpty.has(name)) continue;
      this.#keptEmpty.add(name);
      this.#stage.log.warn(
        "Column gets the empty text for empty cells without quotes",
        { table, column: name },
        changed(ofSource("To store NULL, give the source", "types")),
      );
    }
    for (const column of columns) {
      if (this.watches(column)) this.#watch(column, rows);
    }
  }

  /** True if the next values of a column can decide about a warning. */
  watches({ name, field }: Column): boolean {
    return !!field && !this.#filled.has(name);
  }

  #watch(column: Column, { accepted, cells, table }: Rows): void {
    const { name } = column, path = column.field!.jsonPath;
    if (accepted.some((i) => cells.has(column, i))) {
      return void this.#filled.add(name);
    }
    if (table.unknownFields === "ignore") return;
    this.#warnings.add(emptyColumn, name, accepted.length, {
      table: table.name,
      ...path && { path: `json.${path.join(".")}` },
    });
  }
}
