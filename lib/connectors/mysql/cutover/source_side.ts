/** What a cutover reads at MySQL or MariaDB. */
import type { TableName } from "../../shared/contract/contract.ts";
import type { Activity, MoveEnd, Snapshot } from "../../shared/cutover/move.ts";
import { schemasOf, selectionOf } from "../changes/selection.ts";
import { Connection, quoted } from "../connection.ts";
import { isServerError, serverFault } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";
import { WrittenTables } from "./written_tables.ts";

/** Time that `cutover` waits for the lock of a table. Then the step fails. */
const mysqlCutoverLockSeconds = 60;
/** Time that the connection of `cutover` may be idle, as while the target builds an index. */
const mysqlCutoverIdleSeconds = 7 * 24 * 3600;

/** A table in a database of the pipeline. */
export interface FoundTable extends TableName {
  readonly isSelected: boolean;
  readonly columns: readonly string[];
  /** Its column with AUTO_INCREMENT, and the number that this gives next. */
  readonly counter: readonly [column: string, next: string] | undefined;
}

const needsRight = 1227;

export class SourceSide implements Disposable {
  readonly written: WrittenTables;
  /** Each database that has had a table of the pipeline during this run. */
  readonly schemas = new Set<string>();
  readonly #db: Connection;
  readonly #closing = new AbortController();
  #ready: Promise<void> | undefined;

  constructor(readonly end: MoveEnd<SourceOptions>) {
    this.#db = new Connection(end.options, {
      wait_timeout: mysqlCutoverIdleSeconds,
      lock_wait_timeout: mysqlCutoverLockSeconds,
    }, true);
    this.written = new WrittenTables(end, this.#closing.signal);
  }

  /** Names this server in the errors of the work. */
  ask<T>(work: (db: Connection) => Promise<T>): Promise<T> {
    return (this.#ready ??= this.#open()).then(() => work(this.#db)).catch(
      (error) => {
        throw serverFault(this.end.options, error);
      },
    );
  }

  tables(): Promise<FoundTable[]> {
    return this.ask(async (db) => {
      const isSelected = await this.#findSchemas();
      const read = (names: string, view: string, rest: string) =>
        db.lists<[string, string, string, string]>(
          `select table_schema, table_name, ${names} from information_schema.${view}
          where table_schema in (?) ${rest}`,
          [["", ...this.schemas]],
        );
      const tables = await read(
        "cast(auto_increment as char)",
        "tables",
        "and table_type not in ('VIEW', 'SEQUENCE') order by 1, 2",
      );
      const columns = Map.groupBy(
        await read(
          "column_name, extra",
          "columns",
          "order by ordinal_position",
        ),
        ([schema, name]) => `${schema}/${name}`,
      );
      return tables.map(([schema, name, next]) => {
        const own = columns.get(`${schema}/${name}`) ?? [];
        const counted = own.find((it) => /auto_increment/i.test(it[3]));
        return {
          ...{ schema, name, isSelected: isSelected({ schema, name }) },
          columns: own.map((it) => it[2]),
          counter: counted && [counted[2], next ?? "1"],
        };
      });
    });
  }

  /** Only MariaDB has them. `next` is past the numbers that it has cached. */
  sequences(): Promise<(TableName & { next: string })[]> {
    return this.ask(async (db) => {
      const names = await db.lists<[string, string]>(
        "select table_schema, table_name from information_schema.tables where table_schema in (?) and table_type = 'SEQUENCE'",
        [["", ...this.schemas]],
      );
      return await Promise.all(names.map(async ([schema, name]) => {
        const [row] = await db.lists<[string]>(
          `select next_not_cached_value from ${quoted(schema, name)}`,
        );
        return { schema, name, next: row![0] };
      }));
    });
  }

  writes(): Promise<Snapshot> {
    return this.ask((db) => this.written.counts(db, this.schemas));
  }

  /** Undefined if the user lacks PROCESS. A session in another database is taken for another application's. */
  sessions(): Promise<Omit<Activity, "counts"> | undefined> {
    return this.ask(async (db) => {
      const texts = async (sql: string): Promise<string[]> =>
        (await db.lists<[string]>(sql, [["", ...this.schemas]])).flat();
      try {
        return {
          writers: await texts(
            `select coalesce(concat('an open transaction of ', user, ' (id ', id, ')'), 'a prepared XA transaction')
            from information_schema.innodb_trx left join information_schema.processlist on id = trx_mysql_thread_id
            where trx_rows_modified > 0 and coalesce(db, '') in (?)`,
          ),
          users: await texts(
            `select distinct user from information_schema.processlist
            where db in (?) and user <> substring_index(user(), '@', 1) order by 1`,
          ),
        };
      } catch (error) {
        if (!isServerError(error) || error.errno !== needsRight) throw error;
      }
    });
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#db.close();
  }

  async #open(): Promise<void> {
    await this.#db.ready();
    // MySQL would answer with the counters of up to a day ago.
    if (!this.#db.isMariaDb) {
      await this.#db.query("set information_schema_stats_expiry = 0");
    }
    await this.#findSchemas();
  }

  async #findSchemas(): Promise<(table: TableName) => boolean> {
    const isSelected = await selectionOf(this.#db, this.end.options);
    for (const it of await schemasOf(this.#db, isSelected)) {
      this.schemas.add(it);
    }
    return isSelected;
  }
}

/** The statement that gives the connection's user a right. */
export async function grantOf(db: Connection, right: string): Promise<string> {
  const [row] = await db.lists<[string]>("select current_user()");
  return `GRANT ${right} TO '${row![0].replace(/@(?=[^@]*$)/, "'@'")}';`;
}
