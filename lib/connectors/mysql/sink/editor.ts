/** Reads and changes the table of an earlier copy. Its inventory is at the end of its comment. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { digest } from "../../shared/contract/digest.ts";
import type { Index } from "../../shared/contract/table_definition.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import type { Target } from "../../shared/sql/definitions/completion.ts";
import {
  copiedComment,
  copiedMark,
  type Declared,
} from "../../shared/sql/definitions/copied_table.ts";
import {
  changesValues,
  columnParts,
  type ColumnType,
  type FoundColumn,
  type FoundPart,
  type FoundTable,
  hasValues,
  indexPart,
  isInUse,
  keyPart,
  type Refused,
  type TableEditor,
  withMark,
} from "../../shared/sql/upkeep/editor.ts";
import {
  inventoryIn,
  withoutInventory,
} from "../../shared/sql/upkeep/inventory.ts";
import { type Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { isServerError, isTemporary, serverFault, wordsOf } from "../faults.ts";
import { mysqlSetupTimeoutMs } from "../limits.ts";
import { type Column, type Definition, definitionOf } from "../shown_table.ts";
import { chosenIn, columnType, commentOf, sqlTypeOf } from "./column_types.ts";
import { declaredTypes, exactText, typeAtStart } from "./declared_types.ts";
import { stringOf } from "./literals.ts";
import { placeOf, referringTables } from "./renames.ts";
import { definitionIn, versionOf } from "./table.ts";

/** Length of the comment of a table. If the inventory of a copied table does not fit, the table gets none. */
const mysqlTableCommentChars = 2_048;

/** `version` is the CREATE statement. */
type Shown = Definition & { readonly sql: string; readonly version: string };

const text = String.raw`'(?:[^'\\]|''|\\.)*'`;
const defaultClause = new RegExp(
  ` DEFAULT ((?:${text}|[^'])+?)(?= ON UPDATE | COMMENT '| INVISIBLE|$)`,
);
const commentClause = new RegExp(` COMMENT ${text}$`);
const clauses = {
  "not null": " NOT NULL",
  counter: " AUTO_INCREMENT",
  default: defaultClause,
};

export class MySqlEditor implements TableEditor {
  readonly swapsTypes = false;
  readonly hasStrictTypes = true;
  readonly textType: string;
  readonly #connection: Connection;
  readonly #options: SinkOptions;

  constructor(connection: Connection, options: SinkOptions) {
    this.#connection = connection;
    this.#options = options;
    this.textType = exactText("longtext", connection);
  }

  read(targets: readonly Target[]): Promise<(FoundTable | undefined)[]> {
    return Array.fromAsync(
      targets,
      (it) => this.find(it.table, it.source.definition.indexes),
    );
  }

  /** The server names the index that it adds for a foreign key after that key. Unless it is `planned`, it is no part. */
  async find(
    table: string,
    planned: readonly Index[] = [],
  ): Promise<FoundTable | undefined> {
    let found: FoundTable | undefined;
    await this.#attempt(table, async (shown) => {
      const children = await referringTables(this.#connection, {
        database: shown.schema,
        name: shown.name,
      });
      found = foundTable(
        shown,
        planned,
        children.map((it) => quoted(it.database, it.name)),
      );
    });
    return found;
  }

  declare(
    { source }: Target,
    { parts }: FoundTable,
  ): Promise<readonly Declared[]> {
    const key = parts.find(({ kind }) => kind === "primary key")?.columns ?? [];
    return declaredTypes(this.#connection, source.definition, key)
      .catch((error) => Promise.reject(serverFault(this.#options, error)));
  }

  readonly choose = (type: DataType): ColumnType => ({
    sql: sqlTypeOf(type) ?? this.textType,
    chosen: columnType(type),
  });

  async drop(
    { table, source }: Target,
    { kind, name, columns }: FoundPart,
  ): Promise<Refused> {
    const [column = ""] = columns;
    const dropIndex = `drop index ${quoted(name)}`;
    if (kind === "not null" || kind === "default" || kind === "counter") {
      return await this.#alter(table, (shown) => {
        const { type, rules, comment } = columnIn(shown, column);
        const rest = rules.replace(
          clauses[kind],
          kind === "not null" ? " NULL" : "",
        );
        return `modify ${quoted(column)} ${type}${rest}${comment}`;
      });
    }
    if (kind === "foreign key") {
      const reason = await this.#alter(
        table,
        () => `drop foreign key ${quoted(name)}`,
      );
      const { family, indexes } = source.definition;
      if (!reason && family && !indexes.some((it) => it.name === name)) {
        await this.#alter(table, () => dropIndex);
      }
      return reason;
    }
    // A foreign key that needs the index gets one of its own.
    return await this.#alter(table, () => dropIndex) &&
      await this.#alter(
        table,
        ({ keys }) =>
          keys.filter((key) => key.columns[0] === column)
            .map((key) =>
              `add index ${quoted(key.name)} (${listOf(key.columns)})`
            ).concat(dropIndex).join(),
      );
  }

  retype(
    table: string,
    { name, comment }: FoundColumn,
    { sql, chosen, isWider }: ColumnType,
  ): Promise<Refused> {
    return this.#attempt(table, async (shown) => {
      const { type, rules } = columnIn(shown, name);
      if (!isWider && await this.#changes(shown.sql, name, type, sql)) {
        return changesValues;
      }
      const mark = withMark(
        comment,
        chosen ? commentOf({ type: chosen }) : copiedComment(sql),
      );
      await this.#connection.query(
        `alter table ${shown.sql} modify ${
          quoted(name)
        } ${sql}${rules} comment ${stringOf(mark)}`,
      );
    });
  }

  dropColumn(table: string, column: string): Promise<Refused> {
    const connection = this.#connection;
    const sql = quoted(column);
    return this.#attempt(table, async (shown) => {
      const users = await connection.lists(
        `select 1 from information_schema.views where instr(view_definition, ?) and instr(view_definition, ?)
        union all select 1 from information_schema.triggers
        where event_object_schema = ? and event_object_table = ? and instr(lower(action_statement), lower(?))`,
        [shown.sql, sql, shown.schema, shown.name, column],
      );
      const lines = shown.version.split("\n").slice(1).filter((line) =>
        line.includes(sql)
      );
      if (users.length > 0 || lines.length > 1) return isInUse;
      const values = await connection.query(
        `select 1 from ${shown.sql} where ${sql} is not null limit 1`,
      );
      if (values.length > 0) return hasValues;
      await connection.query(`alter table ${shown.sql} drop column ${sql}`);
    });
  }

  addPrimaryKey(table: string, columns: readonly string[]): Promise<Refused> {
    return this.#alter(table, () => `add primary key (${listOf(columns)})`);
  }

  async save(inventories: ReadonlyMap<string, string>): Promise<void> {
    for (const [table, inventory] of inventories) {
      await this.#attempt(table, async ({ sql, comment }) => {
        const own = withoutInventory(comment);
        const both = own ? `${own} ${inventory}` : inventory;
        const next = both.length > mysqlTableCommentChars ? own : both;
        if (next !== comment) {
          await this.#connection.query(
            `alter table ${sql} comment = ${stringOf(next)}`,
          );
        }
      });
    }
  }

  /** The server rounds in silence, and has no cast for most types. So the values go there and back in another table. */
  async #changes(
    table: string,
    name: string,
    from: string,
    to: string,
  ): Promise<boolean> {
    const connection = this.#connection;
    const { database } = placeOf({ ...this.#options, table });
    // With a fixed name, the next run drops the table of a killed one. So runs take turns.
    const lock = `_conveyor_trial_${digest([table])}`;
    const trial = quoted(database, lock);
    const column = quoted(name);
    const held = await connection.lists(
      `select get_lock('${lock}', ${mysqlSetupTimeoutMs / 1_000})`,
    );
    if (Number(held) !== 1) {
      throw new ConveyorError(
        Code.Unavailable,
        `Another run is changing a type of the table ${table}`,
      );
    }
    try {
      await connection.query(`drop table if exists ${trial};
        create table ${trial} (n bigint auto_increment primary key, was ${from} null, there ${to} null, back ${from} null);
        insert into ${trial} (was, there) select ${column}, ${column} from ${table};
        update ${trial} set back = there`);
      const changed = await connection.query(
        `select 1 from ${trial} where cast(was as binary) <> cast(back as binary) limit 1`,
      );
      return changed.length > 0;
    } finally {
      await connection.query(
        `drop table if exists ${trial}; do release_lock('${lock}')`,
      );
    }
  }

  #alter(table: string, clause: (shown: Shown) => string): Promise<Refused> {
    return this.#attempt(table, async (shown) => {
      await this.#connection.query(`alter table ${shown.sql} ${clause(shown)}`);
    });
  }

  async #attempt(
    table: string,
    work: (shown: Shown) => Promise<Refused | void>,
  ): Promise<Refused> {
    const connection = this.#connection;
    const { database: schema, name } = placeOf({ ...this.#options, table });
    const sql = quoted(schema, name);
    try {
      const version = await versionOf(connection, sql);
      if (!version.startsWith("CREATE TABLE")) return "it is no table";
      const definition = definitionOf(
        { schema, name },
        version,
        connection.isMariaDb,
      );
      return await work({ ...definition, sql, version }) ?? undefined;
    } catch (error) {
      if (isServerError(error) && !isTemporary(error)) return wordsOf(error);
      throw serverFault(this.#options, error);
    }
  }
}

function foundTable(
  shown: Shown,
  planned: readonly Index[],
  children: readonly string[],
): FoundTable {
  const { sql, comment, keys } = shown;
  const hasInventory = !!inventoryIn(comment);
  const columns = shown.columns.map((column) => {
    const type = columnIn(shown, column.name).type.replace(
      /^(int|bigint)\(\d+\)/,
      "$1",
    )
      .replace(/ (CHARACTER SET|COLLATE) /g, (words) => words.toLowerCase());
    return {
      name: column.name,
      type,
      comment: column.comment,
      mark: markOf(column, type, hasInventory),
    };
  });
  const indexes = shown.indexes.filter(({ name, isPlain }) =>
    isPlain &&
    (planned.some((it) => it.name === name) ||
      !keys.some((it) => it.name === name))
  );
  const parts = [
    ...shown.columns.flatMap(({ name, isRequired, isCounter }) => {
      const value = defaultClause.exec(columnIn(shown, name).rules)?.[1];
      return columnParts(
        name,
        isRequired,
        isCounter,
        value === "NULL" ? null : value,
      );
    }),
    ...indexes.map(({ name, isUnique, parts }) => {
      const kind = isUnique ? "unique index" : "index";
      return indexPart(name === "PRIMARY" ? "primary key" : kind, name, parts);
    }),
    ...keys.map((key) =>
      keyPart(key, quoted(key.parent.schema, key.parent.name), false)
    ),
  ];
  return { name: sql, comment, children, columns, parts };
}

/** Without an inventory, a lost mark shows by the sink's collation, or by a rule that only the source's values can meet. */
function markOf(
  column: Column,
  type: string,
  hasInventory: boolean,
): FoundColumn["mark"] {
  if (column.comment.includes(copiedMark)) return "copied";
  if (chosenIn(column.comment)) return column.default ? "lost" : "chosen";
  const needsValue = column.isRequired && !column.default && !column.isCounter;
  const mayBeOwn = hasInventory || needsValue ||
    /_(nopad|0900)_bin$/.test(type);
  return mayBeOwn && !column.isGenerated ? "lost" : undefined;
}

/** The three parts of a column's definition. */
function columnIn(shown: Shown, name: string) {
  const definition = definitionIn(shown, name);
  const [type = ""] = typeAtStart.exec(definition) ?? [];
  const [comment = ""] = commentClause.exec(definition) ?? [];
  return {
    type,
    comment,
    rules: definition.slice(type.length, definition.length - comment.length),
  };
}

function listOf(columns: readonly string[]): string {
  return columns.map((name) => quoted(name)).join();
}
