/** The steps of `replace` for all tables of a stage. A missing table costs no round trip of its own. */
import { quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import type { Draft } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import {
  changedAtSource,
  copiedComment,
  reportFollowed,
} from "../../shared/sql/definitions/copied_table.ts";
import {
  draftPrefix,
  newDraftName,
  type OpenDraft,
} from "../../shared/sql/replace/draft_writer.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import { FormerTypes } from "../../shared/sql/replace/former_types.ts";
import { draftOption } from "../../shared/sql/replace/options.ts";
import { tableMisfit } from "../../shared/sql/table.ts";
import { type Sql, textParameter } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { postgresLockTimeoutMs } from "../limits.ts";
import { retypeClause } from "../retype_sql.ts";
import { declaredTypes } from "../sink/declared_types.ts";
import {
  draftsIn,
  isAutomatic,
  locate,
  type Location,
  readRelation,
  renameStatements,
} from "./catalog.ts";
import { chosenOf, draftStatements, ownColumns } from "./statements.ts";

type Queries = Pick<Sql, "unsafe" | "typed">;

export interface PlannedDraft extends OpenDraft {
  readonly options: SinkOptions & TableOptions;
  readonly schema: string;
  readonly prefix: string;
  readonly bareName: string;
  showsOrder?: boolean;
}

const placesOf = (sql: Queries, tables: readonly { table: string }[]) =>
  locate(sql, tables.map(({ table }) => table));

/** The requests do not wait for each other. */
const relationsAt = (sql: Queries, places: readonly Location[]) =>
  Promise.all(
    places.map(({ found }) => found ? readRelation(sql, found) : undefined),
  );

export async function firstWithRows(
  sql: Sql,
  tables: readonly SinkOptions[],
): Promise<SinkOptions | undefined> {
  for (const [n, { found }] of (await placesOf(sql, tables)).entries()) {
    const rows = found && await sql.unsafe(`select from ${found} limit 1`);
    if (rows && rows.length > 0) return tables[n];
  }
}

export async function checkTables(
  sql: Sql,
  tables: readonly SinkOptions[],
): Promise<void> {
  const places = await placesOf(sql, tables);
  for (const [n, table] of (await relationsAt(sql, places)).entries()) {
    const { schema, hasSchema, mayCreate } = places[n]!, options = tables[n]!;
    const need = table && !table.isTable
      ? "a table, and this is a view or a foreign table"
      : table && !table.mayDelete && options.replace
      ? "the DELETE privilege"
      : table?.hasRowSecurity
      ? "all rows, and row security hides some from the user"
      : !mayCreate &&
        `the CREATE privilege on the ${
          hasSchema ? "schema" : "database, for the new schema"
        } ${quote(schema)}, for the draft`;
    if (need) {
      throw tableMisfit(options, `"${draftOption(options)}" needs ${need}`);
    }
  }
}

/** `isDirect` is false if a stage can change the rows, and so their keys. */
export async function planDrafts(
  sql: Sql,
  tables: readonly SinkOptions[],
  isDirect: boolean,
): Promise<readonly PlannedDraft[]> {
  return (await placesOf(sql, tables)).map(({ schema, name, found }, n) => {
    const bareName = newDraftName(name);
    return {
      name: `${identifier(schema!)}.${bareName}`,
      wasMissing: !found,
      lateKey: isDirect ? {} : undefined,
      keepsEachRow: true,
      formerTypes: new FormerTypes(),
      options: tables[n]!,
      ...{ schema: schema!, prefix: draftPrefix(name), bareName },
    };
  });
}

/** Takes the locks of the tables until the transaction ends. Returns a draft whose lock another one has. */
export async function firstTaken(
  sql: Queries,
  drafts: readonly PlannedDraft[],
): Promise<PlannedDraft | undefined> {
  const keys = drafts.map(({ schema, prefix }) => `${schema}.${prefix}`);
  const locks = await sql.unsafe(
    "select pg_try_advisory_xact_lock(hashtextextended(key, 0)) as held from json_array_elements_text($1::json) as key",
    [textParameter(sql, JSON.stringify(keys))],
  );
  return drafts.find((_, n) => !locks[n]!.held);
}

/** Also drops the drafts of killed runs. It fills `formerTypes` and `showsOrder`. */
export async function makeDrafts(
  sql: Sql,
  drafts: readonly PlannedDraft[],
  log: Log,
): Promise<void> {
  const left = await draftsIn(sql, drafts.map(({ schema }) => schema));
  const places = await placesOf(sql, drafts.map(({ options }) => options));
  for (const [n, table] of (await relationsAt(sql, places)).entries()) {
    const draft = drafts[n]!, { options, schema, prefix, bareName } = draft;
    const given = options.copied?.definition.columns.map(({ name }) => name);
    draft.showsOrder = !!table && (table.hasAnyTrigger ||
      table.columns.some((it) => isAutomatic(it) && !given?.includes(it.name)));
    const untyped: string[] = [];
    const own = table && options.infer_types ? ownColumns(table) : [];
    draft.formerTypes.add(
      table?.columns.map((it) => ({ ...it, chosen: chosenOf(it) })) ?? [],
    );
    for (const [name, reason] of own) {
      if (reason) draft.formerTypes.fixed.set(name, reason);
      else untyped.push(name);
    }
    const free = table?.isOwned
      ? table.columns.filter((it) => !it.isInView)
      : [];
    const followed = await changedAtSource(
      options.copied,
      free.map(({ name, commentSql }) => ({ name, comment: commentSql })),
      (definition) => declaredTypes(sql, definition),
    );
    for (const each of followed) {
      reportFollowed(log, options.table, each);
      if (!each.sql) untyped.push(each.name);
    }
    const statements = [
      ...left.filter((it) => it.schema === schema && it.name.startsWith(prefix))
        .map(({ found }) => `drop table if exists ${found} cascade`),
      ...table
        ? draftStatements(table, identifier(schema), bareName, untyped)
        : [],
      ...followed.flatMap(({ name, sql }) =>
        sql
          ? [
            `alter table ${draft.name} ${retypeClause(name, sql, "null")}`,
            `comment on column ${draft.name}.${identifier(name)} is '${
              copiedComment(sql)
            }'`,
          ]
          : []
      ),
    ];
    if (statements.length === 0) continue;
    await sql.unsafe(
      [`set local lock_timeout = ${postgresLockTimeoutMs}`, ...statements]
        .join(";"),
    ).simple();
  }
}

/** The writer has made the draft of a missing table, so it needs only the name. Returns the other drafts. */
export async function renameForMissing(
  sql: Queries,
  all: readonly Draft[],
): Promise<readonly Draft[]> {
  const places = await locate(
    sql,
    all.flatMap(({ table, name }) => [table, name]),
  );
  const { renamed = [], others = [] } = Object.groupBy(
    all,
    (_, n) =>
      !places[2 * n]!.found && places[2 * n + 1]!.isLogged
        ? "renamed"
        : "others",
  );
  if (renamed.length > 0) {
    await sql.unsafe(await renameStatements(sql, renamed)).simple();
  }
  return others;
}
