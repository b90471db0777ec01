/**
 * Warns of values that are not stored as the records have them. Each warning comes with the first record, and again
 * whenever its count has grown tenfold. The counts start again when the table changes.
 */
import type { Log } from "../../../base/log.ts";
import {
  postgresFieldNameCharsMax,
  postgresFieldNamesMax,
} from "../../limits.ts";
import type { Rows } from "./rows.ts";
import type { Column } from "./table.ts";

type Counts = Map<string, { records: number; warnAt: number }>;

export class FieldWarnings {
  readonly #log: Log;
  #version = "";
  readonly #unknownFields: Counts = new Map();
  readonly #emptyColumns: Counts = new Map();
  readonly #doubts: Counts = new Map();
  /** The columns for which a record has had a value. */
  readonly #filled = new Set<string>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Counts a batch that was written. */
  add(rows: Rows): void {
    const { name: table, version, columns } = rows.table;
    if (version !== this.#version) {
      this.#version = version;
      this.#unknownFields.clear();
      this.#emptyColumns.clear();
      this.#doubts.clear();
    }
    for (const [name, more] of rows.unknownFields) {
      const field = name.slice(0, postgresFieldNameCharsMax);
      const records = countIfDue(this.#unknownFields, field, more);
      if (!records) continue;
      this.#log.warn(
        "Field has no column, so its values are not stored. Add the column, or set unknown_fields",
        { table, field, records },
      );
    }
    for (const [{ name: column }, doubt] of rows.doubts) {
      const records = countIfDue(this.#doubts, column, doubt.records);
      if (records) this.#log.warn(doubt.warning, { table, column, records });
    }
    for (const column of columns) {
      if (!column.field && !column.isAlwaysIdentity) continue;
      if (!this.#filled.has(column.name)) this.#watch(column, rows);
    }
  }

  #watch(column: Column, { accepted, cells, table }: Rows): void {
    const { name, field } = column;
    if (accepted.some((i) => cells.has(column, i))) {
      this.#filled.add(name);
      if (!column.isAlwaysIdentity) return;
      return this.#log.warn(
        "Identity column gets the ids of the records, and its sequence does not advance. Call setval before others insert rows",
        { table: table.name, column: name },
      );
    }
    if (!field || table.unknownFields === "ignore") return;
    const records = countIfDue(this.#emptyColumns, name, accepted.length);
    if (!records) return;
    this.#log.warn(
      'No record has had a value for a column. Check its path in "columns", or set unknown_fields: ignore',
      {
        table: table.name,
        column: name,
        ...field.jsonPath && { path: `json.${field.jsonPath.join(".")}` },
        records,
      },
    );
  }
}

/** Adds to the count of a name. Returns the count if a warning is due. */
function countIfDue(
  counts: Counts,
  name: string,
  more: number,
): number | undefined {
  let count = counts.get(name);
  if (!count) {
    if (counts.size >= postgresFieldNamesMax) return undefined;
    counts.set(name, count = { records: 0, warnAt: 1 });
  }
  count.records += more;
  if (count.records < count.warnAt) return undefined;
  count.warnAt = 10 * count.records;
  return count.records;
}
