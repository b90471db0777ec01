/** Makes the draft of a table, and gives the table the columns of its draft. */
import type { Draft } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import { lostDraft } from "../../../sql/replace/draft_writer.ts";
import type {
  DraftedTable,
  Reference,
} from "../../../sql/replace/swap_steps.ts";
import { quote } from "../../../../base/errors.ts";
import { tableStore } from "../created_table.ts";
import type { Database } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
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

export function makeDraft(
  database: Database,
  { name, sql }: SchemaEntry,
  draft: string,
): void {
  const { names, columns } = readCatalog(database, name)!;
  const id = columns.find(({ isIdentity }) => isIdentity);
  database.exec(draftTableSql(sql, draft, id && names.indexOf(id.name)));
  database.all<{ sql: string }>(
    `select sql from pragma_index_list(?) join sqlite_schema using (name)
    where type = 'index' and "unique" and origin = 'c' order by seq desc`,
    name,
  ).forEach(({ sql }, n) =>
    database.exec(draftIndexSql(sql, `${draft}_key${n || ""}`, draft))
  );
}

/** A wider column needs a new table and a transaction of its own. The old rows keep their values. */
export async function widenForDraft(
  database: Database,
  options: SinkOptions,
  { table, name }: Draft,
): Promise<void> {
  const [before, after] = await database.read(() =>
    [table, name].map((each) => readCatalog(database, each)?.columns ?? [])
  );
  const widened = before!.flatMap(({ name, type, chosen: from }) => {
    const now = after!.find((each) => each.name === name);
    return from && now?.chosen && now.type !== type
      ? [{ name, from, ...now.chosen }]
      : [];
  });
  if (widened.length === 0) return;
  await tableStore(database, { ...options, table })
    .change({ isTyped: true, added: [], widened });
}

/** Creates the table if it is missing. */
export function draftedTable(database: Database, draft: Draft): DraftedTable {
  const { sql: draftSql } = entryOf(database, draft.name);
  if (draft.create && !schemaEntry(database, draft.table)) {
    database.exec(draftTableSql(draftSql, identifier(draft.table)));
  }
  const stored = entryOf(database, draft.table).name, name = identifier(stored);
  const table = readCatalog(database, stored)!;
  const { names, columns } = readCatalog(database, draft.name)!;
  const added = definitionsOf(draftSql).slice(0, names.length)
    .filter((_, n) => draft.create && !table.names.includes(names[n]!));
  return {
    name,
    draft: draft.name,
    columns: columns.map(({ name }) => name),
    automatic: table.columns.filter(({ isIdentity }) => isIdentity)
      .map(({ name }) => name),
    fixed: [],
    keys: table.keys.filter(({ isPlain }) => isPlain)
      .map(({ columns }) => columns),
    references: referencesTo(database, stored),
    changes: added.map((column) => `alter table ${name} add column ${column}`),
    skipsConflicts: false,
  };
}

function entryOf(database: Database, name: string): SchemaEntry {
  const entry = schemaEntry(database, name);
  if (entry) return entry;
  throw lostDraft(`the table ${quote(name)} is gone`);
}

/** A foreign key without columns refers to the primary key. */
function referencesTo(database: Database, table: string): readonly Reference[] {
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
