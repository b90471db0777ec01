/**
 * Gives copied tables their rules. ALTER TABLE cannot add them, so the builder checks the rows itself, and then
 * changes the text of the table. A foreign key has the later name of its parent from the start.
 */
import { typeNamed } from "../shared/column_types/postgres_types.ts";
import { messageOf } from "../../base/errors.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import type { DefinedColumn } from "../shared/contract/table_definition.ts";
import { identifier } from "../shared/sql/clauses.ts";
import type { Builder, Target } from "../shared/sql/definitions/completion.ts";
import {
  indexSql,
  keyMark,
  type KeyRule,
  keySql,
  partSql,
  type Rule,
} from "../shared/sql/definitions/rules.ts";
import { sqliteFamily } from "./column_types.ts";
import { type Database, isFailedExpression, rowFault } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { tableEditor } from "./editor.ts";
import { recreate } from "./recreate.ts";
import { partsOf } from "./replace/draft_sql.ts";
import { connect } from "./sink.ts";
import { readLayout, type SqliteColumn, tableSqlOf } from "./table.ts";

const trial = "_conveyor_counter";

class Refusal extends Error {}

export function openBuilder(
  options: SinkOptions,
  stage: StageContext,
): Promise<Builder> {
  const database = connect(options, stage);
  const fail = (error: unknown) => Promise.reject(database.fault(error));
  let names: Set<string> | undefined;
  return Promise.resolve({
    family: sqliteFamily,
    editor: tableEditor(database),
    sharesNames: "index",
    namesBeside: () =>
      database.read(() =>
        names ??= new Set(
          database.all<{ name: string }>("select name from sqlite_schema").map((
            { name },
          ) => name.toLowerCase()),
        )
      ).catch(fail),
    add: (target, rules) =>
      database[target.source.created ? "write" : "rebuild"](() =>
        void add(database, target, rules)
      ).catch((error) =>
        error instanceof Refusal || rowFault(error) || isFailedExpression(error)
          ? messageOf(error)
          : fail(error)
      ),
    [Symbol.asyncDispose]: () => Promise.resolve(database.close()),
  });
}

function add(
  database: Database,
  { current: table, source }: Target,
  rules: readonly Rule[],
): void {
  const hasNull = (column: string): boolean =>
    database.all(
      `select 1 from ${identifier(table)} where ${
        identifier(column)
      } is null limit 1`,
    ).length > 0;
  const { name, columns } = readLayout(database, table)!;
  const { head, definitions, end } = partsOf(tableSqlOf(database, table));
  const before = `${definitions}`;
  for (const rule of rules) {
    const sql = identifier(rule.name);
    const n = columns.findIndex((each) => each.name === rule.name);
    if ("column" in rule && n < 0) {
      throw new Refusal("the table has no such column");
    }
    if (rule.kind === "index") {
      const parts = rule.parts.map((it) =>
        partSql(it, identifier(it.column), rule.isUnique && it.prefix > 0)
      );
      database.run(indexSql(name, sql, rule.isUnique, parts));
    } else if (rule.kind === "foreign key") {
      checkKey(database, name, rule);
      definitions.push(
        ` ${keySql(rule, identifier(rule.parent.table))} /* ${keyMark} */`,
      );
    } else if (rule.kind === "default") {
      definitions[n] += ` default ${defaultSql(rule.column, columns[n]!)}`;
    } else if (rule.kind === "counter") {
      if (!columns[n]!.isIdentity) {
        throw new Refusal("only a primary key of one integer can count");
      }
      if (!rule.column.skipsOldIds) continue;
      const key = definitions.findIndex((it) => it.startsWith(" primary key"));
      if (key < 0) throw new Refusal("the primary key is not a copied one");
      definitions[key] = definitions[key]!.replace(/\)$/, " autoincrement)");
      // Only a new table of this kind makes `sqlite_sequence`.
      database.exec(
        `create table ${trial} (id integer primary key autoincrement); drop table ${trial}`,
      );
      database.all("delete from sqlite_sequence where name = ?", table);
      database.all(
        "insert into sqlite_sequence values (?, ? - 1)",
        table,
        BigInt(rule.column.next!),
      );
    } else if (!columns[n]!.isNotNull) {
      if (hasNull(rule.name)) throw new Refusal("a row has NULL");
      definitions[n] += " not null";
    }
  }
  if (`${definitions}` === before) return;
  const creation = `${head}(${definitions})${end}`;
  // A row that is older than a column stores no value for it, and would show the default.
  const mustMove = !source.created &&
    rules.some((it) => it.kind === "default" && hasNull(it.name));
  if (mustMove) recreate(database, table, creation, new Map());
  else database.redefine(table, creation);
}

function checkKey(
  database: Database,
  table: string,
  { columns, parent, referenced }: KeyRule,
): void {
  const { name, keys } = readLayout(database, parent.current)!;
  const wanted = `${referenced.toSorted()}`;
  if (
    !keys.some((key) => key.isPlain && `${key.columns.toSorted()}` === wanted)
  ) {
    throw new Refusal("its parent has no unique index on these columns");
  }
  const own = columns.map((it) => `child.${identifier(it)}`);
  const [orphan] = database.all(
    `select 1 from ${table} as child where ${
      own.map((it) => `${it} is not null`).join(" and ")
    } and not exists (
      select 1 from ${name} as parent where (${
        referenced.map((it) => `parent.${identifier(it)}`)
      }) = (${own})) limit 1`,
  );
  if (orphan) throw new Refusal("a row refers to a row that the parent lacks");
}

function defaultSql(
  { default: given, type = "" }: DefinedColumn,
  { isText, isBytes }: SqliteColumn,
): string {
  if (given === "now") {
    return type === "date" ? "current_date" : "current_timestamp";
  }
  const isList = typeNamed(type).kind === "list";
  if (typeof given !== "object" || isList && given.text !== "{}") {
    throw new Refusal("SQLite has no such value");
  }
  const text = isList ? "[]" : given.text;
  if (isBytes && /^\\x([\da-f]{2})*$/i.test(text)) return `x'${text.slice(2)}'`;
  return !isText && /^(-?\d+(\.\d+)?|true|false)$/.test(text)
    ? text
    : `'${text.replaceAll("'", "''")}'`;
}
