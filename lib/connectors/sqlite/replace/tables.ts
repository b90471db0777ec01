/** Makes the draft of a table, and gives the table the columns of its draft. */
import type { Draft } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { keyMark } from "../../shared/sql/definitions/rules.ts";
import { lostDraft } from "../../shared/sql/replace/draft_writer.ts";
import type { FormerTypes } from "../../shared/sql/replace/former_types.ts";
import type {
  DraftedTable,
  Reference,
} from "../../shared/sql/replace/swap_steps.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { unknownType } from "../../shared/column_types/data_type.ts";
import { noteOf } from "../../shared/column_types/usual_type.ts";
import { redefined, typeName } from "../column_types.ts";
import { tableStore } from "../created_table.ts";
import type { Database } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { dependentsOf } from "../recreate.ts";
import { readCatalog } from "../table.ts";
import { definitionsOf, draftIndexSql, draftTableSql } from "./draft_sql.ts";

export interface SchemaEntry {
  /** In the case in which the file has it. */
  readonly name: string;
  readonly sql: string;
}

/** Undefined if no table and no view has this name. Like the other functions here, it needs a transaction. */
export function schemaEntry(
  database: Database,
  name: string,
): SchemaEntry | undefined {
  return database.all<SchemaEntry>(
    "select name, sql from sqlite_schema where type in ('table', 'view') and name = ? collate nocase",
    name,
  )[0];
}

/** Fills `formerTypes`. */
export function makeDraft(
  database: Database,
  { name, sql }: SchemaEntry,
  draft: string,
  infersTypes: boolean,
  formerTypes: FormerTypes,
): void {
  const { names, columns } = readCatalog(database, name)!;
  const id = columns.find(({ isIdentity }) => isIdentity);
  const own = columns.filter(({ chosen }) => chosen && infersTypes);
  // The rows of a table that others refer to are updated, so their old values would have to fit.
  const [other] = referencesTo(database, name);
  const untyped = other ? sql : own.reduce(
    (sql, column) => redefined(sql, column, { type: unknownType }, false),
    sql,
  );
  database.exec(draftTableSql(untyped, draft, id && names.indexOf(id.name)));
  database.all<{ sql: string }>(
    `select sql from pragma_index_list(?) join sqlite_schema using (name)
    where type = 'index' and "unique" and origin = 'c' order by seq desc`,
    name,
  ).forEach(({ sql }, n) =>
    database.exec(draftIndexSql(sql, `${draft}_key${n || ""}`, draft))
  );
  const reason = `a foreign key of ${other?.table} refers to the table`;
  formerTypes.add(columns);
  for (const { name } of other ? own : []) formerTypes.fixed.set(name, reason);
}

/** The columns of the sink to which the draft has given another type or note. It is "null" if they have got no value. */
function retyped(database: Database, { table, name }: Draft) {
  const [before, after] = [table, name]
    .map((each) => readCatalog(database, each)?.columns ?? []);
  return before!.flatMap((column) => {
    const { name, chosen: from } = column;
    const to = after!.find((each) => each.name === name)?.chosen;
    return from && to &&
        (from.type.kind !== to.type.kind ||
          noteOf(from, typeName) !== noteOf(to, typeName))
      ? [{ column, name, from, ...to }]
      : [];
  });
}

/** In a table that others refer to, a wider column needs a transaction of its own. The old rows keep their values. */
export async function widenForDraft(
  database: Database,
  options: SinkOptions,
  draft: Draft,
): Promise<void> {
  const { table } = draft;
  const widened = await database.read(() =>
    referencesTo(database, table).length > 0 ? retyped(database, draft) : []
  );
  if (widened.length === 0) return;
  await tableStore(database, { ...options, table })
    .change({ isTyped: true, added: [], widened });
}

/** Gives the draft of a missing table its name. With the pragma, a view of that table is no error. */
export function becameTable(database: Database, draft: Draft): boolean {
  if (!draft.create || schemaEntry(database, draft.table)) return false;
  database.exec(`pragma legacy_alter_table = on;
    alter table ${draft.name} rename to ${identifier(draft.table)};
    pragma legacy_alter_table = off`);
  return true;
}

/** The tables with copied foreign keys, quoted. The swap checks those keys at its end, as one query does that faster. */
export function withCopiedKeys(
  database: Database,
  all: readonly Draft[],
): readonly string[] {
  return all.flatMap(({ table }) => {
    const entry = schemaEntry(database, table);
    return entry?.sql.includes(keyMark) ? identifier(entry.name) : [];
  });
}

/** Throws Aborted if a row refers to a missing row. */
export function checkForeignKeys(database: Database, { table }: Draft): void {
  const [orphan] = database.all<{ parent: string }>(
    "select parent from pragma_foreign_key_check(?) limit 1",
    table,
  );
  if (!orphan) return;
  throw new ConveyorError(
    Code.Aborted,
    `New rows of ${quote(table)} refer to rows that ${
      quote(orphan.parent)
    } lacks. Correct the input, or replace both tables in one run`,
  );
}

/** The foreign keys of the tables `lifted` do not count. */
export function draftedTable(
  database: Database,
  draft: Draft,
  lifted: readonly string[],
): DraftedTable {
  const { sql: draftSql } = entryOf(database, draft.name);
  const { name: stored, sql } = entryOf(database, draft.table);
  const name = identifier(stored);
  const table = readCatalog(database, stored)!;
  const { names, columns } = readCatalog(database, draft.name)!;
  const added = definitionsOf(draftSql).slice(0, names.length)
    .filter((_, n) => draft.create && !table.names.includes(names[n]!));
  const references = referencesTo(database, stored)
    .filter(({ table }) => !lifted.includes(table));
  const changed = retyped(database, draft).filter(({ type }) =>
    type.kind !== "null"
  );
  const isKey = (name: string) =>
    table.keys.some(({ columns }) => columns.includes(name));
  // SQLite cannot change a type. The table is empty by then, and views find it by its name.
  const recreation = changed.length === 0 || references.length > 0 ? [] : [
    `drop table ${name}`,
    changed.reduce(
      (sql, each) => redefined(sql, each.column, each, isKey(each.name)),
      sql,
    ),
    ...dependentsOf(database, stored).map(({ sql }) => sql),
  ];
  return {
    name,
    draft: draft.name,
    columns: columns.map(({ name }) => name),
    oldColumns: table.columns.map(({ name }) => name)
      .filter((name) => !draft.lostColumns?.includes(name)),
    isNew: draft.isNew ?? false,
    automatic: table.columns.filter(({ isIdentity }) => isIdentity)
      .map(({ name }) => name),
    fixed: [],
    keys: table.keys.filter(({ isPlain }) => isPlain)
      .map(({ columns }) => columns),
    references,
    changes: [
      ...recreation,
      ...added.map((column) => `alter table ${name} add column ${column}`),
    ],
    skipsConflicts: false,
  };
}

function entryOf(database: Database, name: string): SchemaEntry {
  const entry = schemaEntry(database, name);
  if (entry) return entry;
  throw lostDraft(`the table ${quote(name)} is gone`);
}

/** A foreign key without columns refers to the primary key. */
export function referencesTo(
  database: Database,
  table: string,
): readonly Reference[] {
  return database.all<{ name: string; columns: string; targets: string }>(
    `select child.name, json_group_array("from" order by seq) as columns,
      json_group_array((
        select name from pragma_table_info(?1)
        where iif("to" is null, pk = seq + 1, name = "to" collate nocase)
      ) order by seq) as targets
    from sqlite_schema as child, pragma_foreign_key_list(child.name)
    where child.type = 'table' and "table" = ?1 collate nocase
    group by child.name, id`,
    table,
  ).map(({ name, columns, targets }) => ({
    table: identifier(name),
    columns: JSON.parse(columns),
    targets: JSON.parse(targets),
  }));
}
