/** Changes the tables of a SQLite mirror, in the transaction of its batch. */
import { messageOf, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import type { SourceColumn } from "../../../core/records/table_change.ts";
import type { Claim } from "../../shared/mirror/versions/store.ts";
import type { StoreEditor } from "../../shared/mirror/versions/store_editor.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Database } from "../database.ts";
import { dependentsOf, recreate } from "../recreate.ts";
import { type Affinity, readCatalog, tableSqlOf } from "../table.ts";
import {
  textOf,
  typeOf,
  typeSql,
  type Value,
  valueOf,
  withType,
} from "./layout.ts";

const convertFunction = "conveyor_convert";
const movingTable = "_conveyor_moving";

export class SqliteEditor implements StoreEditor {
  readonly ignoresCase = true;
  readonly #database: Database;
  readonly #log: Log;
  readonly #keepsText: boolean;

  constructor(database: Database, log: Log, keepsText: boolean) {
    this.#keepsText = keepsText;
    this.#database = database;
    this.#log = log;
  }

  setClaim(target: string, claim: Claim): Promise<void> {
    return this.#run(
      "replace into _conveyor_claims values (?, ?)",
      target,
      JSON.stringify(claim),
    );
  }

  columnsOf(target: string): Promise<readonly string[] | undefined> {
    return Promise.try(() => readCatalog(this.#database, target)?.names);
  }

  hasValues(target: string, column: string): Promise<boolean> {
    return Promise.try(() =>
      this.#hasRow(target, `${identifier(column)} is not null`)
    );
  }

  renameColumn(target: string, from: string, to: string): Promise<void> {
    const [table, old, now] = [target, from, to].map(identifier);
    return Promise.try(() =>
      this.alter(`alter table ${table} rename column ${old} to ${now}`)
    );
  }

  async fill(
    target: string,
    column: SourceColumn,
    text: string,
  ): Promise<void> {
    const table = identifier(target), name = identifier(column[0]);
    const type = typeOf(column, false, this.#keepsText);
    if (this.#column(target, column[0])) this.convert(target, column, type);
    else {
      const definition = `${name} ${typeSql(column, type)}`;
      this.alter(`alter table ${table} add column ${definition}`);
    }
    const value = valueOf(
      this.#column(target, column[0])!.affinity,
      text,
      column,
    );
    if (value === undefined) this.makeText(target, column);
    await this.#run(`update ${table} set ${name} = ?`, value ?? text);
  }

  empty(target: string, column: string): Promise<void> {
    const name = identifier(column);
    return this.#run(
      `update ${identifier(target)} set ${name} = null where ${name} not null`,
    );
  }

  retype(target: string, column: SourceColumn): Promise<void> {
    return Promise.try(() => {
      this.convert(target, column, typeOf(column, false, this.#keepsText));
    });
  }

  /** Views follow. The table passes a third name, because SQLite refuses a change of case alone. */
  async move(from: string, to: string): Promise<void> {
    await this.#rename(from, movingTable);
    await this.#rename(movingTable, to);
  }

  prepare(_target: string, next: string): Promise<void> {
    return this.#run(`drop table if exists ${identifier(next)}`);
  }

  /** Views, indexes and triggers go to the new table. */
  async swap(target: string, next: string, aside: string): Promise<void> {
    const database = this.#database;
    const dependents = dependentsOf(database, target);
    for (const { type, name } of dependents) {
      database.run(`drop ${type} ${identifier(name)}`);
    }
    database.exec("pragma legacy_alter_table = on");
    await this.#rename(target, aside);
    await this.#rename(next, target);
    database.exec("pragma legacy_alter_table = off");
    for (const { sql } of dependents) {
      await this.#run(sql).catch((error) =>
        this.#log.warn("Index or trigger does not fit the new key of a table", {
          table: target,
          statement: sql,
          reason: messageOf(error),
        })
      );
    }
  }

  commit(): Promise<void> {
    return this.#database.commitSoFar();
  }

  alter(statement: string): void {
    this.#database.run(statement);
    this.#log.info("Altered the target", { statement });
  }

  /** Gives a column this type, and the collation that it needs. False if the type does not hold its values. */
  convert(target: string, column: SourceColumn, type: Affinity): boolean {
    const database = this.#database, found = this.#column(target, column[0]);
    // A column without a type keeps each value as it is.
    if (!found?.type) return true;
    const hasType = found.affinity === type;
    const before = tableSqlOf(database, target);
    const wanted = typeSql(column, hasType ? found.type : type);
    const creation = withType(before, found, wanted);
    // SQLite reports some types in upper case.
    const isSame = !creation || creation.toLowerCase() === before.toLowerCase();
    if (hasType && isSame) return true;
    // An integer passes as a text, because the function would get a double.
    const name = identifier(found.name);
    const value =
      `${convertFunction}(iif(typeof(${name}) = 'integer', cast(${name} as text), ${name}))`;
    database.define(convertFunction, (old) => {
      const text = textOf(old as Value, column);
      const now = text === null ? null : valueOf(type, text, column) ?? null;
      return typeof now === "bigint" ? text : now;
    });
    if (this.#hasRow(target, `${name} not null and ${value} is null`)) {
      return false;
    }
    if (!creation) {
      throw new Error(
        `give the column ${quote(found.name)} of ${
          quote(target)
        } the type ${type}`,
      );
    }
    database.exec("pragma legacy_alter_table = on; savepoint conversion");
    try {
      recreate(database, target, creation, new Map([[found.name, value]]));
    } catch (error) {
      if (database.isInTransaction) database.exec("rollback to conversion");
      throw error;
    } finally {
      database.exec("pragma legacy_alter_table = off");
    }
    this.#log.info("Altered the target", { statement: creation });
    return true;
  }

  makeText(target: string, column: SourceColumn): void {
    this.convert(target, column, "text");
    this.#log.warn("Column of a mirror became text, to keep its values exact", {
      table: target,
      column: column[0],
    });
  }

  async #rename(from: string, to: string): Promise<void> {
    this.alter(
      `alter table ${identifier(from)} rename to ${identifier(to)}`,
    );
    for (const ledger of ["_conveyor_claims", "_conveyor_writes"]) {
      await this.#run(
        `update or replace ${ledger} set target = ? where target = ?`,
        to,
        from,
      );
    }
  }

  #column(target: string, name: string) {
    return readCatalog(this.#database, target)!.columns
      .find((each) => each.name === name);
  }

  #hasRow(target: string, condition: string): boolean {
    const query = `select 1 from ${identifier(target)} where ${condition}`;
    return this.#database.all(`${query} limit 1`).length > 0;
  }

  #run(sql: string, ...values: Value[]): Promise<void> {
    return Promise.try(() => void this.#database.prepared(sql).run(...values));
  }
}
