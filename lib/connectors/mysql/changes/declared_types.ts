/**
 * Knows which `binary` columns of MariaDB's binlog are a `uuid`, `inet4` or `inet6`. The catalog says so, but a source
 * that is behind meets names that are gone. So the stage remembers the types that catalogs and statements had.
 */
import type { StageMemory, TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { alterationOf } from "../binlog/alteration.ts";
import { definedBy } from "../binlog/statement.ts";
import { name, type Words } from "../binlog/words.ts";
import type { Connection } from "../connection.ts";
import { schemasOf, type Selection } from "./selection.ts";

/** Columns of MariaDB whose types a source remembers. With more, it forgets the oldest. */
const mysqlDeclaredTypesMax = 4_096;

/** Its text lists the entries of `#types`, the oldest first. Later versions must read it. */
const memoryName = "declared-types";

export class DeclaredTypes {
  #types = new Map<string, string>();
  #saved = "";

  constructor(readonly memory: StageMemory | undefined) {}

  of(table: TableName, column: string): string | undefined {
    return this.#types.get(keyOf(table, column));
  }

  async open(db: Connection, isSelected: Selection): Promise<void> {
    this.#saved = await this.memory?.load(memoryName) ?? "[]";
    this.#types = new Map(JSON.parse(this.#saved));
    for (const schema of await schemasOf(db, isSelected)) {
      await this.read(db, schema);
    }
    await this.#save();
  }

  /** Reads the catalog of a database, or of one table. */
  async read(db: Connection, schema: string, table?: string): Promise<void> {
    const rows = await db.lists<[string, string, string]>(
      `select table_name, column_name, data_type from information_schema.columns
      where column_type in ('uuid', 'inet4', 'inet6', 'binary(4)', 'binary(16)')
      and table_schema = ? ${table ? "and table_name = ?" : ""}`,
      [schema, table],
    );
    for (const [name, column, type] of rows) {
      this.#set({ schema, name }, column, type);
    }
  }

  /** Old names stay, because a restart can read their changes again. */
  async follow(words: Words): Promise<void> {
    const [table, model] = definedBy(words),
      { columns, moves } = alterationOf(words);
    if (table) {
      const types = columns.map(({ from }) => from && this.of(table, from));
      columns.forEach(({ to }, n) =>
        to && types[n] && this.#set(table, to, types[n])
      );
      for (
        const [, column, type] of words.find(
          `(${name})(?=(uuid|inet[46]|binary) )`,
        )
      ) {
        this.#set(table, words.name(column!), type!.toLowerCase());
      }
    }
    for (const [from, to] of model ? [[model, table!] as const] : moves) {
      const head = keyOf(from, "");
      for (const [key, type] of [...this.#types]) {
        if (key.startsWith(head)) this.#set(to, key.slice(head.length), type);
      }
    }
    await this.#save();
  }

  #set(table: TableName, column: string, type: string): void {
    const key = keyOf(table, column), types = this.#types;
    types.delete(key);
    types.set(key, type);
    if (types.size > mysqlDeclaredTypesMax) {
      types.delete(types.keys().next().value!);
    }
  }

  async #save(): Promise<void> {
    const text = JSON.stringify([...this.#types]);
    if (text !== this.#saved) await this.memory?.save(memoryName, text);
    this.#saved = text;
  }
}

function keyOf(table: TableName, column: string): string {
  return `${nameKey(table)}\0${column.toLowerCase()}`;
}
