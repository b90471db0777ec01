/** Reads and changes the table of an earlier copy. Its inventory is the comment of its row type, which users leave alone. */
import { nameOfType } from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import {
  copiedComment,
  copiedMark,
} from "../../shared/sql/definitions/copied_table.ts";
import { keyMark, type KeyRule } from "../../shared/sql/definitions/rules.ts";
import {
  changesValues,
  columnParts,
  type ColumnType,
  type FoundColumn,
  type FoundPart,
  type FoundTable,
  hasValues,
  indexedColumns,
  indexPart,
  isInUse,
  keyPart,
  type Refused,
  type TableEditor,
  withMark,
} from "../../shared/sql/upkeep/editor.ts";
import type { DefinedColumn } from "../../shared/contract/table_definition.ts";
import { type Sql, textParameter } from "../database.ts";
import { literal, sqlNameOf } from "../mirror/sql_names.ts";
import { keyFieldsSql } from "../query/definitions.ts";
import { retypeClause } from "../retype_sql.ts";
import { type ColumnWith, describeColumns } from "../table_columns.ts";
import {
  chosenIn,
  columnType,
  commentOf,
  printSettings,
} from "./column_types.ts";
import { declaredTypes } from "./declared_types.ts";
import { aroundViews } from "./views.ts";

const columnFacts = [
  "name",
  "type",
  "comment",
  "isNotNull",
  "isIdentity",
  "defaultSql",
  "isInView",
] as const;

interface Entry extends Pick<FoundTable, "name" | "children" | "comment"> {
  readonly columns: readonly ColumnWith<typeof columnFacts>[];
  readonly indexes: readonly FoundPart[];
  readonly keys: readonly (Omit<KeyRule, "kind" | "parent"> & {
    readonly parent: string;
    readonly comment: string | null;
  })[];
}

const tablesSql =
  `select c.oid::regclass::text as name, coalesce(obj_description(c.reltype, 'pg_type'), '') as comment,
    ${describeColumns("c.oid", columnFacts)} as columns,
    to_json(array(
      select json_build_object('name', i.relname,
        'kind', case when indisprimary then 'primary key' when indisunique then 'unique index' else 'index' end,
        'columns', array(select pg_get_indexdef(i.oid, n, true) || repeat(' DESC', indoption[n - 1] & 1)
          from generate_series(1, indnkeyatts) n))
      from pg_index join pg_class i on i.oid = indexrelid
      where indrelid = c.oid and indpred is null and indisvalid order by i.oid)) as indexes,
    to_json(array(
      select json_build_object(${keyFieldsSql}, 'parent', confrelid::regclass::text,
        'comment', obj_description(k.oid, 'pg_constraint'))
      from pg_constraint k where conrelid = c.oid and contype = 'f' and conparentid = 0 order by k.oid)) as keys,
    to_json(array(select distinct conrelid::regclass::text from pg_constraint where confrelid = c.oid)) as children
  from json_array_elements_text($1::json) with ordinality as given (text, place)
    left join pg_class c on c.oid = to_regclass(text) and relkind = 'r' and pg_has_role(relowner, 'usage')
  order by place`;

/** `attempt` runs statements in one transaction, and `fail` converts an error. */
export function tableEditor(
  sql: Sql,
  attempt: (statements: readonly string[]) => Promise<Refused>,
  fail: (error: unknown) => Promise<never>,
): TableEditor {
  return {
    textType: "text",
    swapsTypes: true,
    hasStrictTypes: true,
    async read(targets) {
      if (targets.length === 0) return [];
      const names = JSON.stringify(targets.map(({ table }) => table));
      const [, entries] = await sql.batch([
        sql`select set_config('jit', 'off', true)`,
        sql.unsafe<Entry[]>(tablesSql, [textParameter(sql, names)]),
      ]).catch(fail);
      return entries.map((entry) => entry.name ? foundTable(entry) : undefined);
    },
    async declare({ source: { definition } }, found) {
      const declared = await declaredTypes(sql, definition).catch(fail);
      const labels = definition.columns.filter(({ own }, n) =>
        own && own !== declared[n]!.sql &&
        found.columns.some((it) => it.comment.includes(copiedComment(own)))
      ).flatMap(labelStatements);
      if (labels.length === 0 || await attempt(labels)) return declared;
      return await declaredTypes(sql, definition).catch(fail);
    },
    choose: (type) => ({ sql: nameOfType(type), chosen: columnType(type) }),
    drop: ({ table }, part) => attempt([dropStatement(table, part)]),
    retype: (table, column, to) => attempt(retypeStatements(table, column, to)),
    dropColumn: (table, column) =>
      attempt([
        refusalIf(usersSql(table, column), isInUse),
        `lock table ${table}`,
        refusalIf(
          `select from ${table} where num_nonnulls(${identifier(column)}) > 0`,
          hasValues,
        ),
        `alter table ${table} drop ${identifier(column)}`,
      ]),
    addPrimaryKey: (table, columns) =>
      attempt([
        `alter table ${table} add primary key (${columns.map(identifier)})`,
      ]),
    // By the table's name alone, the server could find a built-in type, such as `line`.
    save: async (inventories) =>
      void await attempt(
        Array.from(inventories, ([table, text]) =>
          block(
            `execute (select format('comment on type %s is %L', reltype::regtype, '${text}')
          from pg_class where oid = ${literal(table)}::regclass)`,
          )),
      ),
  };
}

function foundTable({ columns, indexes, keys, ...rest }: Entry): FoundTable {
  return {
    ...rest,
    columns: columns.map(({ name, type, comment, isInView }) => ({
      name,
      type,
      isInView,
      comment: comment ?? "",
      mark: comment?.includes(copiedMark)
        ? "copied"
        : chosenIn(comment, type) && "chosen",
    })),
    parts: [
      ...columns.flatMap(({ name, isNotNull, isIdentity, defaultSql }) => {
        const isCounter = isIdentity || !!defaultSql?.startsWith("nextval(");
        return columnParts(name, isNotNull, isCounter, defaultSql);
      }),
      ...indexes.flatMap((index) => {
        const columns = indexedColumns(index.columns);
        return columns ? indexPart(index.kind, index.name, columns) : [];
      }),
      ...keys.map((key) => keyPart(key, key.parent, key.comment === keyMark)),
    ],
  };
}

/** Gives the enums of a copied column the labels that they have at the source. */
function labelStatements({ types = [] }: DefinedColumn): readonly string[] {
  return types.filter((type) => type.kind === "enum").flatMap((type) =>
    type.labels.map(literal).map((label, n, all) =>
      `alter type ${sqlNameOf(type)} add value if not exists ${label}` +
      (all[n + 1] ? ` before ${all[n + 1]}` : "")
    ).reverse()
  );
}

function dropStatement(
  table: string,
  { kind, name, columns }: FoundPart,
): string {
  const alter = `alter table ${table} alter ${identifier(columns[0]!)}`;
  if (kind === "not null" || kind === "default") return `${alter} drop ${kind}`;
  if (kind === "counter") {
    return `${alter} drop identity if exists; ${alter} drop default`;
  }
  const constraint = `alter table ${table} drop constraint ${identifier(name)}`;
  if (kind === "foreign key") return constraint;
  const id = `${literal(table)}::regclass`;
  return block(`if exists (
      select from pg_constraint where conrelid = ${id} and conname = ${
        literal(name)
      } and contype in ('p', 'u'))
    then ${constraint};
    else execute (select format('drop index %s.%I', relnamespace::regnamespace, ${
      literal(name)
    }) from pg_class where oid = ${id});
    end if`);
}

/** A value is unchanged if it comes back from the new type. */
function retypeStatements(
  table: string,
  { name, type, comment, isInView }: FoundColumn,
  { sql, chosen, isWider }: ColumnType,
): readonly string[] {
  const column = identifier(name);
  const value = `${column}::text::${sql}`;
  const clause = retypeClause(name, sql, isWider ? undefined : value);
  const change = `alter table ${table} ${clause}`;
  const alter = isInView ? aroundViews(table, name, change) : change;
  const mark = chosen
    ? commentOf({ type: chosen })
    : withMark(comment, copiedComment(sql));
  const checked = [
    `lock table ${table}`,
    refusalIf(
      `select from ${table} where ${value}::text::${type}::text <> ${column}::text`,
      changesValues,
    ),
    alter,
  ];
  return [
    ...printSettings,
    ...sql === type ? [] : isWider ? [alter] : checked,
    `comment on column ${table}.${column} is ${literal(mark)}`,
  ];
}

/** The server would drop an index with its column, and does not know what the function of a trigger reads. */
function usersSql(table: string, column: string): string {
  const id = `${literal(table)}::regclass`;
  return `select from pg_depend join pg_attribute on attrelid = refobjid and attnum = refobjsubid
    where refclassid = 'pg_class'::regclass and refobjid = ${id} and attname = ${
      literal(column)
    }
    union all select from pg_trigger join pg_proc p on p.oid = tgfoid
    where tgrelid = ${id} and not tgisinternal and strpos(lower(prosrc), lower(${
      literal(column)
    })) > 0`;
}

function refusalIf(query: string, reason: string): string {
  return block(`if exists (${query}) then raise '${reason}'; end if`);
}

function block(statement: string): string {
  return `do ${
    literal(`#variable_conflict use_column\nbegin ${statement}; end`)
  }`;
}
