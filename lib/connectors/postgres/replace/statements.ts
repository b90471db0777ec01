/** The statements that make a draft of a table, and that give the table the columns of its draft. */
import { unknownType } from "../../shared/column_types/data_type.ts";
import type { Draft } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { DraftedTable } from "../../shared/sql/replace/swap_steps.ts";
import type { ChosenType } from "../../shared/sql/table.ts";
import { retypeClause } from "../retype_sql.ts";
import { chosenIn, commentOf } from "../sink/column_types.ts";
import {
  isAutomatic,
  type Relation,
  type RelationColumn,
  type UniqueIndex,
} from "./catalog.ts";

const indexHead =
  /^CREATE UNIQUE INDEX (?:"[^"]*"|[^ "])+ ON (?:ONLY )?(?:"[^"]*"|[^ "])+/;

const noTypeComment = `'${commentOf({ type: unknownType })}'`;

/** The columns whose type the sink has chosen, each with the reason why that type must stay, if there is one. */
export function ownColumns(
  table: Relation,
): ReadonlyMap<string, string | null> {
  // The rows of a table that others refer to are updated, so their old values would have to fit.
  const [other] = table.references;
  const ofTable = !table.isOwned
    ? "the user does not own the table"
    : other && `a foreign key of ${other.table} refers to the table`;
  return new Map(
    table.columns.filter(chosenOf).map((
      { name, user },
    ) => [
      name,
      ofTable ?? (user && `${user.replace(/^rule _RETURN on /, "")} uses it`),
    ]),
  );
}

export function chosenOf(
  { commentSql, type }: RelationColumn,
): ChosenType | undefined {
  return chosenIn(commentSql.slice(1, -1), type);
}

/**
 * The draft refuses the rows that the table would refuse, so these become dead letters. It has no
 * triggers and no foreign keys, and takes no number from a sequence. `schema` is quoted for SQL.
 * The columns `untyped` get their type from the records.
 */
export function draftStatements(
  { name, columns, indexes, checks, hasTrigger }: Relation,
  schema: string,
  bareName: string,
  untyped: readonly string[],
): readonly string[] {
  const draft = `${schema}.${bareName}`;
  const automatic = columns.filter(isAutomatic);
  // A trigger can still mend a row, so only the table can judge it.
  const changes = [
    ...untyped.map((name) => retypeClause(name, "text", "null")),
    ...columns.filter((it) => hasTrigger || isAutomatic(it) || it.isGenerated)
      .map(({ name }) => `alter ${identifier(name)} drop not null`),
    ...automatic.map(({ name }) => `alter ${identifier(name)} drop default`),
    ...(hasTrigger ? checks : [])
      .map((name) => `drop constraint ${identifier(name)}`),
  ];
  // `on_conflict` uses the first key. Records may have no ids.
  const rank = ({ columns }: UniqueIndex): number =>
    automatic.some(({ name }) => columns.includes(name)) ? 1 : 0;
  const inViews = columns.filter(({ isInView }) => isInView)
    .map(({ name }) => identifier(name));
  return [
    `create unlogged table ${draft} (like ${name}
      including defaults including generated including constraints including comments)`,
    ...changes.length > 0 ? [`alter table ${draft} ${changes}`] : [],
    ...untyped.map((name) =>
      `comment on column ${draft}.${identifier(name)} is ${noTypeComment}`
    ),
    ...indexes.toSorted((a, b) => rank(a) - rank(b)).map(({ sql }, n) =>
      sql.replace(
        indexHead,
        () => `create unique index ${bareName}_key${n || ""} on ${draft}`,
      )
    ),
    // A view fixes the types of its columns. The sink then treats them as it would in the table.
    ...inViews.length > 0
      ? [`create view ${draft}_views as select ${inViews} from ${draft}`]
      : [],
  ];
}

export function draftedTable(
  table: Relation,
  draft: Relation,
  { create, skipsConflicts, isNew = false, lostColumns }: Draft,
): DraftedTable {
  const namesOf = (
    { columns }: Relation,
    test: (column: RelationColumn) => boolean,
  ) => columns.filter(test).map(({ name }) => name);
  const columns = namesOf(draft, ({ isGenerated }) => !isGenerated);
  const untyped = namesOf(
    draft,
    ({ commentSql }) => commentSql === noTypeComment,
  );
  const blank = new Map(
    table.columns.filter(({ name, type }) =>
      type !== "text" && untyped.includes(name)
    )
      .map(({ name, type }) => [name, type]),
  );
  // A column without a value keeps its type and its mark.
  const kept = namesOf(table, ({ name }) => untyped.includes(name));
  const changes = draft.columns.filter(({ name }) => !kept.includes(name))
    .flatMap((it) => changesOf(table, it, create));
  return {
    name: table.name,
    draft: draft.name,
    columns,
    oldColumns: namesOf(
      table,
      ({ name }) => columns.includes(name) && !lostColumns?.includes(name),
    ),
    blank,
    isNew,
    automatic: namesOf(table, isAutomatic)
      .filter((name) => columns.includes(name)),
    fixed: namesOf(table, ({ isAlwaysIdentity }) => isAlwaysIdentity),
    keys: table.indexes.filter(({ isPlain }) => isPlain)
      .map(({ columns }) => columns),
    references: table.references,
    changes,
    freezes: !table.hidesConflicts &&
      changes.some((sql) => sql.startsWith(`alter table ${table.name} alter `)),
    skipsConflicts: skipsConflicts && table.hidesConflicts,
  };
}

/** The sink changes only a column that it has marked with a comment. */
function changesOf(
  { name: table, columns }: Relation,
  { name, type, commentSql }: RelationColumn,
  create: boolean,
): readonly string[] {
  const before = columns.find((each) => each.name === name);
  const isOwn = before ? before.commentSql.startsWith("'Conveyor ") : create;
  if (!isOwn) return [];
  const column = identifier(name);
  // A plain cast can spare the rewrite, which `freezes` relies on.
  const value = type === "jsonb"
    ? `to_jsonb(${column})`
    : `(${column}::text || '')::${type}`;
  const change = before
    ? before.type !== type && retypeClause(name, type, value)
    : `add ${column} ${type}`;
  return [
    ...change ? [`alter table ${table} ${change}`] : [],
    ...commentSql !== before?.commentSql
      ? [`comment on column ${table}.${column} is ${commentSql}`]
      : [],
  ];
}
