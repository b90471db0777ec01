/**
 * The statements that give tables the rows of their drafts, in one transaction. They use DELETE and INSERT:
 * after TRUNCATE, an older snapshot sees an empty table, and after a rename, views read the old one.
 *
 * A table that others refer to is merged by a key, so that the rows that stay keep their references.
 */
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { errorWith, hasRows, ofSink } from "../../../../base/problem.ts";
import { identifier } from "../clauses.ts";

export interface DraftedTable {
  /** The names of tables are quoted for SQL. Those of columns are not. */
  readonly name: string;
  readonly draft: string;
  /** The columns of the draft, without computed ones. */
  readonly columns: readonly string[];
  /** The columns that get a warning if the swap takes all their values. */
  readonly oldColumns: readonly string[];
  /** The table's type for each column that has got no type in the draft, and so is text there. */
  readonly blank?: ReadonlyMap<string, string>;
  /** True if the table must be empty. */
  readonly isNew: boolean;
  /** The columns that the table fills itself, as from a sequence, if the draft has NULL. */
  readonly automatic: readonly string[];
  /** The columns that no UPDATE can set. */
  readonly fixed: readonly string[];
  /** The plain unique keys. The primary key is first. */
  readonly keys: readonly (readonly string[])[];
  /** The foreign keys that refer to the table. */
  readonly references: readonly Reference[];
  /** The statements that give the table the columns of the draft. */
  readonly changes: readonly string[];
  readonly skipsConflicts: boolean;
  /**
   * True if `changes` make PostgreSQL rewrite the table, which hides its old rows from older snapshots.
   * COPY FREEZE then shows them the new rows.
   */
  readonly freezes?: boolean;
}

export interface Reference {
  readonly table: string;
  readonly columns: readonly string[];
  /** The columns that these refer to. */
  readonly targets: readonly string[];
}

export interface SwappedTable extends DraftedTable {
  /** Each different set of `watchedColumns` that are NULL in a row of the draft. */
  readonly nullSets: readonly (readonly string[])[];
}

export interface Step {
  readonly sql: string;
  /** Set for a COPY: the query whose rows it takes. */
  readonly input?: string;
  /** Set for a query. If it finds a row, the swap must fail with this error. */
  readonly refusal?: ConveyorError;
}

/** The columns whose NULLs decide how the rows are copied. */
export function watchedColumns(table: DraftedTable): readonly string[] {
  const keys = isMerged(table) ? table.keys.flat() : [];
  return [...new Set([...table.automatic, ...keys])];
}

/** `override` follows the columns of an INSERT. Throws FailedPrecondition if a table cannot be merged. */
export function swapSteps(
  tables: readonly SwappedTable[],
  override = "",
): readonly Step[] {
  const ordered = parentsFirst(tables), merged = ordered.filter(isMerged);
  const emptied = ordered.filter((table) => !isMerged(table)).toReversed();
  // A row that is gone can hold a unique value of a new row, so it goes first if it can. It cannot
  // while a row that stays may still refer to it.
  const isLate = ({ references }: SwappedTable): boolean =>
    references.some(({ table }) => merged.some(({ name }) => name === table));
  const removals = (late: boolean): Step[] =>
    merged.toReversed().filter((table) => isLate(table) === late)
      .flatMap(removalSteps);
  const inserts = ordered.flatMap((table) => insertsOf(table, override));
  return [
    ...emptied.map(({ name, isNew }) =>
      isNew
        ? { sql: `select 1 from ${name} limit 1`, refusal: notEmpty(name) }
        : { sql: `delete from ${name}` }
    ),
    ...ordered.flatMap(({ changes }) => changes.map((sql) => ({ sql }))),
    ...removals(false),
    ...override && hasCycle(ordered) ? together(inserts) : inserts,
    ...removals(true),
  ];
}

/** `table` is quoted. */
export function notEmpty(table: string, canUpdate = false): ConveyorError {
  const text = `The table ${table} has rows already, so nothing was changed`;
  const update = ofSink(
    "To update them, also set on_conflict: update and",
    "key",
  );
  const advice = [...hasRows.advice!, ...canUpdate ? [update] : []];
  return errorWith(Code.FailedPrecondition, { ...hasRows, text, advice });
}

function isMerged({ name, references, isNew }: DraftedTable): boolean {
  return !isNew && references.some(({ table }) => table !== name);
}

function parentsFirst(tables: readonly SwappedTable[]): SwappedTable[] {
  const seen = new Set<SwappedTable>(), ordered: SwappedTable[] = [];
  const add = (table: SwappedTable): void => {
    if (seen.has(table)) return;
    seen.add(table);
    tables.filter(({ references }) =>
      references.some((each) => each.table === table.name)
    ).forEach(add);
    ordered.push(table);
  };
  tables.forEach(add);
  return ordered;
}

function hasCycle(ordered: readonly SwappedTable[]): boolean {
  const names = ordered.map(({ name }) => name);
  return ordered.some(({ references }, n) =>
    references.some(({ table }) => names.slice(0, n).includes(table))
  );
}

/** PostgreSQL checks foreign keys at the end of a statement. SQLite waits for the commit. */
function together(steps: readonly Step[]): readonly Step[] {
  const parts = steps.filter(({ input }) => !input)
    .map(({ sql }, n) => `_conveyor_${n} as (${sql})`);
  const copies = steps.filter(({ input }) => input);
  return parts.length > 0
    ? [{ sql: `with ${parts} select` }, ...copies]
    : steps;
}

/** The key that matches an old row with a new one. A key that others refer to comes first. */
function mergeKey(table: SwappedTable): readonly string[] {
  const { name, keys, references, nullSets } = table;
  const nulls = nullSets.flat();
  const usable = keys.filter((key) => !key.some((it) => nulls.includes(it)));
  const key =
    usable.find((key) =>
      references.some(({ targets }) => key.every((it) => targets.includes(it)))
    ) ?? usable[0];
  if (key) return key;
  const other = references.find((each) => each.table !== name)!;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `${other.table} refers to the rows of ${name}, so each record needs a value for a unique key of that table, such as ${
      other.targets.map(quote).join(", ")
    }`,
  );
}

/** ON DELETE CASCADE would remove rows of other tables without a word, so a row that is in use must stay. */
function removalSteps(table: SwappedTable): readonly Step[] {
  const { name, draft, references } = table, key = mergeKey(table);
  const stays = (row: string): string =>
    `exists (select 1 from ${draft} as fresh where ${
      equal("fresh", key, row, key)
    })`;
  const checks = references.map(({ table: other, columns, targets }) => ({
    sql: `select 1 from ${other} as child join ${name} as target on ${
      equal("target", targets, "child", columns)
    } where not ${stays("target")}${
      other === name ? ` and ${stays("child")}` : ""
    } limit 1`,
    refusal: new ConveyorError(
      Code.Aborted,
      `Rows of ${other} refer to rows of ${name} that the input lacks, by ${
        columns.map(quote).join(", ")
      }. Delete or change them first, or replace both tables in one run`,
    ),
  }));
  const sql = `delete from ${name} as target where not ${stays("target")}`;
  return [...checks, { sql }];
}

/** One statement for each set of automatic columns that rows leave out. Rows with own values come first. */
function insertsOf(table: SwappedTable, override: string): readonly Step[] {
  const { name, draft, columns, automatic, nullSets } = table;
  const sets = new Map(nullSets.map((nulls) => {
    const omitted = automatic.filter((column) => nulls.includes(column));
    return [JSON.stringify(omitted), omitted];
  }));
  return [...sets.values()].sort((a, b) => a.length - b.length)
    .map((omitted) => {
      const given = columns.filter((column) => !omitted.includes(column));
      const conditions = automatic.map((column) =>
        `${identifier(column)} is ${omitted.includes(column) ? "" : "not "}null`
      );
      const list = given.map(identifier);
      const values = given.map((column) =>
        table.blank?.has(column)
          ? `cast(nullif(${identifier(column)}, '') as ${
            table.blank.get(column)
          })`
          : identifier(column)
      );
      // Without WHERE, SQLite would read ON CONFLICT as a part of a join.
      const input = `select ${values} from ${draft} where ${
        conditions.join(" and ") || "1 = 1"
      }`;
      if (table.freezes && !isMerged(table)) {
        return { sql: `copy ${name} (${list}) from stdin (freeze)`, input };
      }
      const conflict = conflictOf(table, given);
      return {
        sql: `insert into ${name} (${list}) ${override} ${input} ${conflict}`,
      };
    });
}

function conflictOf(table: SwappedTable, given: readonly string[]): string {
  if (!isMerged(table)) {
    return table.skipsConflicts ? "on conflict do nothing" : "";
  }
  const key = mergeKey(table);
  const assignments = given
    .filter((column) => !key.includes(column) && !table.fixed.includes(column))
    .map((column) => `${identifier(column)} = excluded.${identifier(column)}`);
  return `on conflict (${key.map(identifier)}) do ${
    assignments.length > 0 ? `update set ${assignments}` : "nothing"
  }`;
}

function equal(
  row: string,
  columns: readonly string[],
  otherRow: string,
  others: readonly string[],
): string {
  return columns.map((column, n) =>
    `${row}.${identifier(column)} = ${otherRow}.${identifier(others[n]!)}`
  ).join(" and ");
}
