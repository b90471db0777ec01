/** Gives copied tables their rules. All rules of a call are one ALTER TABLE, because DDL has no transaction. */
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import { ConveyorError } from "../../../base/errors.ts";
import type { DefinedColumn } from "../../shared/contract/table_definition.ts";
import type { Builder } from "../../shared/sql/definitions/completion.ts";
import {
  columnsOf,
  keySql,
  type Rule,
  violationOf,
} from "../../shared/sql/definitions/rules.ts";
import type { Catalog } from "../../shared/sql/table.ts";
import { Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import {
  isServerError,
  isTemporary,
  misfit,
  serverFault,
  wordsOf,
} from "../faults.ts";
import { mysqlKeyChars, mysqlSetupTimeoutMs } from "../limits.ts";
import { strictSettings } from "../pool.ts";
import { mysqlFamily } from "../type_names.ts";
import { MySqlEditor } from "./editor.ts";
import { definitionIn, type MySqlColumn, readCatalog } from "./table.ts";
import { partsOf } from "./table_names.ts";

export async function openBuilder(options: SinkOptions): Promise<Builder> {
  const settings = {
    ...strictSettings,
    lock_wait_timeout: mysqlSetupTimeoutMs / 1_000,
  };
  const connection = new Connection(options, settings, true);
  const fail = (error: unknown) => {
    connection.close();
    return Promise.reject(serverFault(options, error));
  };
  await connection.ready().catch(fail);
  const names = new Map<string | undefined, Set<string>>();
  return {
    family: mysqlFamily,
    editor: new MySqlEditor(connection, options),
    sharesNames: "foreign key",
    async namesBeside(table) {
      const database = partsOf(table).at(-2);
      const rows = names.has(database) ? [] : await connection.lists<string[]>(
        "select lower(constraint_name) from information_schema.referential_constraints where constraint_schema = coalesce(?, database())",
        [database],
      ).catch(fail);
      return names.getOrInsert(database, new Set(rows.flat()));
    },
    async add({ current: table, source }, rules) {
      const catalog = await readCatalog(connection, { ...options, table })
        .catch(fail);
      try {
        const reason = !source.created &&
          await violationOf(
            rules,
            table,
            (sql) => connection.query(sql),
            quoted,
            (name) => quoted(...partsOf(name)),
          );
        if (reason) return reason;
        await connection.query(
          `alter table ${catalog!.name} ${
            clausesOf(catalog!, rules, source.definition.family === mysqlFamily)
          }`,
        );
      } catch (error) {
        const isRefusal = error instanceof ConveyorError ||
          isServerError(error) && !isTemporary(error);
        return isRefusal ? wordsOf(error) : await fail(error);
      }
    },
    [Symbol.asyncDispose]: () => Promise.resolve(connection.close()),
  };
}

/** A long text of another database needs a length to be in a key. `isOwn` is true for a table of MySQL. */
function clausesOf(
  { columns, version }: Catalog<MySqlColumn>,
  rules: readonly Rule[],
  isOwn: boolean,
): readonly string[] {
  const clauses: string[] = [], changed = new Map<string, string>();
  const columnOf = (name: string): MySqlColumn => {
    const found = columns.find((each) => each.name === name);
    if (found) return found;
    throw misfit("the table has no such column");
  };
  /** The column loses the sink's mark, because a widening would undo the change. */
  const change = (name: string, edit: (definition: string) => string): void => {
    const stored = definitionIn({ version }, columnOf(name).name)
      .replace(
        /( DEFAULT NULL)?(?: COMMENT 'Conveyor chose [^']*'|( COMMENT 'Conveyor [^']*'))?$/,
        "$2",
      );
    changed.set(name, edit(changed.get(name) ?? stored));
  };
  for (const rule of rules) {
    if (rule.kind === "not null") change(rule.name, (it) => `${it} not null`);
    else if (rule.kind === "default") {
      change(
        rule.name,
        (it) => `${it} default ${defaultSql(rule.column, columnOf(rule.name))}`,
      );
    } else if (rule.kind === "counter") {
      // Only an integer can count.
      change(
        rule.name,
        (it) =>
          `${it.replace("decimal(20,0)", "bigint unsigned")} auto_increment`,
      );
      clauses.push(`auto_increment = ${rule.column.next}`);
    } else if (!("column" in rule)) {
      const names = columnsOf(rule),
        isWhole = rule.kind !== "index" || rule.isUnique;
      // The other columns of the index need some bytes too.
      const chars = Math.floor((mysqlKeyChars - 8) / names.length);
      for (const name of names) {
        if (
          !isWhole || isOwn ||
          !/^long/.test(columnOf(name).type)
        ) continue;
        change(
          name,
          (it) =>
            it.replace(/^longtext/, `varchar(${chars})`).replace(
              /^longblob/,
              `varbinary(${chars})`,
            ),
        );
      }
      if (rule.kind !== "index") {
        const key = {
          ...rule,
          deferral: null,
          actions: rule.actions.replace("MATCH FULL", ""),
        };
        clauses.push(
          `add ${keySql(key, quoted(...partsOf(rule.parent.current)), quoted)}`,
        );
        continue;
      }
      const parts = rule.parts.map(({ column, prefix, isDescending }) => {
        const { type } = columnOf(column),
          size = +(/^varchar\((\d+)/.exec(type)?.[1] ?? 0);
        const cut = prefix ||
          !isWhole && (/(text|blob)$/.test(type) || size > mysqlKeyChars) &&
            chars;
        return quoted(column) + (cut ? `(${cut})` : "") +
          (isDescending ? " desc" : "");
      });
      clauses.push(
        `add ${rule.isUnique ? "unique " : ""}index ${
          quoted(rule.name)
        } (${parts})`,
      );
    }
  }
  return [
    ...Array.from(changed, ([name, sql]) => `modify ${quoted(name)} ${sql}`),
    ...clauses,
  ];
}

/** MySQL takes a function, and the default of a long text, only in brackets. */
function defaultSql(
  { default: given, type: from = "" }: DefinedColumn,
  { type, literal }: MySqlColumn,
): string {
  if (given === "uuid") return "(uuid())";
  if (typeof given !== "object") {
    const [stamp, digits = ""] =
      /^(?:datetime|timestamp)(\(\d\))?/.exec(type) ?? [];
    return stamp
      ? `current_timestamp${digits}`
      : type === "date"
      ? "(current_date)"
      : "(current_timestamp)";
  }
  const isList = typeNamed(from).kind === "list";
  if (isList && given.text !== "{}") {
    throw misfit("MySQL has no such value");
  }
  const text = isList ? "[]" : given.text;
  const sql = literal(type === "json" ? text : JSON.stringify(text));
  return /(text|blob|json)$/.test(type) ? `(${sql})` : sql;
}
