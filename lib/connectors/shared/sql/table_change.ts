/** The changes that a sink makes to its table, and what a database must do for them. */
import type { Log } from "../../../base/log.ts";
import { changed, guess, ofSource, widenedTo } from "../../../base/problem.ts";
import { type DataType, isSameType } from "../column_types/data_type.ts";
import { inferredDigitsMax } from "../column_types/limits.ts";
import { staysText } from "../column_types/usual_type.ts";
import type { NameRules } from "./column_names.ts";
import type { CopiedTable, Declared } from "./definitions/copied_table.ts";
import type { TableOptions } from "./options.ts";
import type { Catalog, ChosenType, StoredColumn } from "./table.ts";

export interface TableStore<C extends StoredColumn> {
  readonly names: NameRules;
  /** True if no text of the database can have a zero byte. */
  readonly lacksZeroBytes?: boolean;
  /** The type of the column that the database has for this type. A text column holds all values. */
  columnType(type: DataType): DataType;
  typeName(type: DataType): string;
  /** The type for each column of a definition, in a new table with this primary key. */
  declare(
    source: CopiedTable,
    key: readonly string[],
  ): Promise<readonly Declared[]>;
  /** Undefined if the table does not exist. */
  read(): Promise<Catalog<C> | undefined>;
  /**
   * Makes the change in one transaction, if `isStillDue` says so under a lock. Returns what it has done: a
   * column becomes text if the wanted type does not hold the stored values. Can throw `FixedColumn`.
   */
  change(change: TableChange): Promise<TableChange | undefined>;
}

export interface TableChange {
  /** Set for a new table: its primary key, which may be empty. */
  readonly key?: readonly string[];
  /** The unique key for a table that has none. Such a change has no columns. */
  readonly addedKey?: readonly string[];
  /** True if the columns get the mark of a `ChosenType`. False for a table that keeps texts as text. */
  readonly isTyped: boolean;
  readonly added: readonly NewColumn[];
  readonly widened: readonly Widening[];
}

/** The type that the first values of a column give it. */
export interface FirstType extends ChosenType {
  /** True if the values are numbers or times, but only text holds them. */
  readonly isTextToBeExact?: boolean;
  /** True if the column is text because of a few values among numbers. */
  readonly hidesNumbers?: boolean;
  /** Set if a column of doubles has got values that look like decimals with this scale. */
  readonly decimalScale?: number | undefined;
  /** The type in a new table, if the user should know that a draft's column stays text. */
  readonly wanted?: DataType;
}

export interface NewColumn extends FirstType {
  readonly name: string;
  /** The name of the field, which can differ. */
  readonly field: string;
  /** The type as SQL, if the source has decided it. No value widens such a column. */
  readonly declared?: string;
}

export interface Widening extends FirstType {
  readonly name: string;
  readonly from: ChosenType;
}

/** The database refuses a key or a declared type, or cannot change a type, as when a view uses it. The message is its reason. */
export class FixedColumn extends Error {}

/** True if the sink can go on after `FixedColumn`. */
export function canBeRefused(
  { added, widened, addedKey }: TableChange,
): boolean {
  return widened.length > 0 || !!addedKey || added.some((it) => it.declared);
}

export const textType: DataType = { kind: "string" };
/** For a column that keeps numbers and texts side by side. */
export const mixedType: DataType = { kind: "mixed" };

/** False if another writer has made a part of the change, or another change to its columns. */
export function isStillDue(
  { key, addedKey, isTyped, added, widened }: TableChange,
  catalog: Catalog | undefined,
  { fold }: NameRules,
): boolean {
  if (key || !catalog) return !!key && !catalog;
  if (addedKey) return catalog.keys.length === 0;
  const names = new Set(catalog.names.map(fold));
  return !added.some(({ name }) => names.has(fold(name))) &&
    widened.every(({ name, from }) => {
      const column = catalog.columns.find((each) => each.name === name);
      return isTyped
        ? column?.chosen && isSameType(column.chosen.type, from.type)
        : column?.madeFor;
    });
}

/** Logs a change that was made. `typeName` gives the database's name of a type. */
export function reportChange(
  { key, addedKey, added, widened }: TableChange,
  { table, version, formerTypes }: TableOptions,
  log: Log,
  typeName: (type: DataType) => string,
): void {
  // The key of a draft does not reach its table.
  if (addedKey && !formerTypes) {
    log.info("Key added", { table, columns: addedKey.join(", ") });
  }
  if (added.length > 0) {
    const columns = added.map(({ name }) => name).join(", ");
    log.info(
      key ? "Table created" : "Columns added",
      { table, columns },
      { kind: "new_columns" },
    );
  }
  for (const { name: column, field } of added) {
    if (column !== field) {
      log.warn(
        "Field got a column with another name, because its own is reserved, too long or taken",
        { table, field, column },
      );
    }
  }
  for (
    const { name: column, isTextToBeExact, hidesNumbers } of [
      ...added,
      ...widened,
    ]
  ) {
    if (hidesNumbers) {
      log.warn(
        "Column is text, because a few of its values are no numbers. Correct them, or make them null in a function",
        { table, column },
        changed(),
      );
    }
    if (isTextToBeExact) {
      log.warn("Column is text, because no other type keeps all its digits", {
        table,
        column,
      });
    }
  }
  for (const { name: column, from, type, wanted } of widened) {
    if (type === mixedType) continue;
    const details = { table, column, type: typeName(type) };
    if (wanted) {
      log.warn(
        staysText,
        { table, column, wanted: typeName(wanted) },
      );
    }
    if (from.type.kind === "null") {
      // In a draft, each column gets its type in each run.
      log[formerTypes ? "debug" : "info"]("Column got its type", details, {
        kind: "new_columns",
      });
    } else if (!formerTypes?.get(column)) {
      const change = type.kind === "string" ? "became text" : "was widened";
      log.warn(`Column ${change}, because a value did not fit`, {
        ...details,
        was: typeName(from.type),
      }, widenedTo(type.kind));
    }
  }
  reportDecimals([...added, ...widened], table, log);
  const versions = [...added, ...widened].find(({ name }) => name === version);
  if (versions && /^(string|mixed|json)$/.test(versions.type.kind)) {
    log.warn(
      'Version column is text, so "10" is lower than "9". Unless it has ISO times, make its values numbers in a function',
      { table, column: version },
    );
  }
}

/** A file of text does not say that its numbers were decimals, and a sum of doubles is not exact. */
function reportDecimals(
  columns: readonly (NewColumn | Widening)[],
  table: string,
  log: Log,
): void {
  const rules = columns.filter((it) => it.decimalScale).map((it) => [
    "field" in it ? it.field : it.name,
    `decimal(${inferredDigitsMax},${it.decimalScale})`,
  ]);
  if (rules.length === 0) return;
  log.info(
    "Assumed that numbers with a fixed count of decimals are doubles, so round their sums",
    { table },
    guess(
      ofSource(
        "For exact sums in a new table, set",
        "types",
        Object.fromEntries(rules),
      ),
    ),
  );
}
