/**
 * A connection to a SQLite file. SQLite's calls block, and stages share a thread. So a lock is awaited
 * with timers. If the path leads to another file than before, the connection is replaced, because SQLite
 * would go on writing to the deleted file.
 */
import { dirname, resolve } from "node:path";
import {
  DatabaseSync,
  type SQLInputValue,
  type StatementSync,
} from "node:sqlite";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { processPermits } from "../../base/permissions.ts";
import { openDatabaseFile } from "../../base/database_file.ts";
import { grantedPath, type PathLimits } from "../shared/files/granted_path.ts";
import { requireDistinct } from "../shared/sql/lookup_options.ts";
import { valueRefusal } from "../shared/sql/narrow_columns.ts";
import { floatText } from "../shared/sql/spelling.ts";
import { sqliteLockPollMs, sqliteLockWaitMs } from "./limits.ts";

/** Prepared statements of a SQLite connection. With more, all are prepared again. */
const sqliteStatementsMax = 200;
/** The page of a new SQLite file. Larger pages need fewer system calls, but a small commit writes more. */
const sqlitePageBytes = 16 * 1024;

/** With `create`, the first write makes a missing file. */
export type Access = "read" | "write" | "create";

/** SQLite's result code for an error that has no code of its own. */
const failedExpression = 1;
/** A value is too large, breaks a constraint, or is no integer for the row id. */
const ofRow = [18, 19, 20];
/** The extended codes for the row id, for NOT NULL, and for a type of a strict table. */
const ofColumn = [20, 1299, 3091];

/** In `rebuild`, this SQL function is `floatText`. */
export const numberTextFunction = "conveyor_number_text";

function numberText(value: SQLInputValue, scale: SQLInputValue): SQLInputValue {
  return floatText(Number(value), Number(scale));
}

export type SqlFunction = (value: SQLInputValue) => SQLInputValue;

export class Database {
  /** Names the file in errors. */
  readonly label: string;
  readonly #path: string;
  readonly #stage: PathLimits;
  readonly #access: Access;
  readonly #pragma: string;
  readonly #closing = new AbortController();
  readonly #statements = new Map<string, StatementSync>();
  readonly #functions = new Map<string, SqlFunction>();
  #connection: DatabaseSync | undefined;
  #fileId: string | undefined;
  #openings = 0;

  constructor(
    path: string,
    stage: PathLimits,
    access: Access,
    pragma = "foreign_keys = on",
  ) {
    this.#pragma = pragma;
    this.label = labelOf(path);
    this.#path = resolve(path);
    this.#stage = stage;
    this.#access = access;
  }

  get exists(): boolean {
    return this.#currentId() !== undefined;
  }

  /** False after an error that has rolled back the whole transaction. */
  get isInTransaction(): boolean {
    return this.#connection?.isTransaction ?? false;
  }

  /** Runs `work` on one state of the file, or in the running transaction. It may run several times. */
  async read<T>(work: () => T): Promise<T> {
    if (this.isInTransaction) return work();
    return await this.#whenFree(() => {
      this.#connect(false).exec("begin");
      try {
        return work();
      } finally {
        this.#rollBack();
      }
    });
  }

  /** Runs `work` once, in a transaction. Resolves when the commit is on the disk. */
  async write<T>(work: () => T | Promise<T>): Promise<T> {
    await this.#whenFree(() =>
      this.#connect(this.#access === "create").exec("begin immediate")
    );
    try {
      const value = await work();
      // Without WAL, a commit waits for the readers.
      await this.#whenFree(() => this.prepared("commit").run());
      return value;
    } finally {
      this.#rollBack();
    }
  }

  /** Commits the transaction of `write`, whose work goes on in a new one. */
  async commitSoFar(): Promise<void> {
    await this.#whenFree(() => this.prepared("commit").run());
    await this.#whenFree(() => this.exec("begin immediate"));
  }

  /**
   * As `write`, for work that replaces a table. Foreign keys do not act, and views and other tables keep
   * the name of a table that is renamed.
   */
  async rebuild<T>(work: () => T | Promise<T>): Promise<T> {
    const connection = await this.#whenFree(() => this.#connect(false));
    connection.function(numberTextFunction, numberText);
    connection.exec(
      "pragma foreign_keys = off; pragma legacy_alter_table = on",
    );
    try {
      return await this.write(work);
    } finally {
      this.#connection?.exec(
        `pragma legacy_alter_table = off; pragma ${this.#pragma}`,
      );
    }
  }

  /** Changes with each change of the schema. Like the next methods, it needs a transaction. */
  version(): string {
    const [row] = this.all<{ schema_version: bigint }>("pragma schema_version");
    return `${this.#openings}/${row!.schema_version}`;
  }

  exec(sql: string): void {
    this.#connection!.exec(sql);
  }

  /** As `exec` for one statement, but its error has SQLite's code. */
  run(sql: string): void {
    this.#connection!.prepare(sql).run();
  }

  /** Gives a table another CREATE statement. SQLite allows that for a change that leaves the stored rows as they are. */
  redefine(table: string, sql: string): void {
    this.redefineAll([[table, sql]]);
  }

  /** SQLite then reads its schema once for all tables. */
  redefineAll(
    tables: readonly (readonly [table: string, sql: string])[],
  ): void {
    const connection = this.#connection as DatabaseSync & {
      enableDefensive(on: boolean): void;
    };
    const [row] = this.all<{ schema_version: bigint }>("pragma schema_version");
    connection.enableDefensive(false);
    try {
      this.exec("pragma writable_schema = on");
      const update = connection.prepare(
        "update sqlite_schema set sql = ? where type = 'table' and name = ? collate nocase",
      );
      for (const [table, sql] of tables) update.run(sql, table);
      this.exec(`pragma schema_version = ${row!.schema_version + 1n}`);
    } finally {
      this.exec("pragma writable_schema = reset");
      connection.enableDefensive(true);
    }
    // A statement that SQLite cannot read fails here, before the commit.
    for (const [table] of tables) {
      this.all("select 1 from pragma_table_info(?)", table);
    }
  }

  /**
   * Gives the connection an SQL function with one argument, whose result depends on nothing else. Deno never
   * frees `call`, so repeated work must pass the same function each time.
   */
  define(name: string, call: SqlFunction): void {
    if (this.#functions.get(name) === call) return;
    this.#connection!.function(name, { deterministic: true }, call);
    this.#functions.set(name, call);
  }

  /** Prepares a statement, and does not run it. A kept statement would have the columns of an earlier schema. */
  columnsOf(sql: string): ReturnType<StatementSync["columns"]> {
    this.#statements.delete(sql);
    return this.prepared(sql).columns();
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.prepared(sql).all(...values) as Row[];
  }

  /** The statement reads integers as `bigint`. If it is not valid, no record is to blame. */
  prepared(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement) return statement;
    if (this.#statements.size >= sqliteStatementsMax) this.#statements.clear();
    try {
      statement = this.#connection!.prepare(sql);
    } catch (error) {
      throw isLocked(error) ? error : this.fault(error);
    }
    statement.setReadBigInts(true);
    this.#statements.set(sql, statement);
    return statement;
  }

  /**
   * Converts the error of a statement that writes rows. A broken trigger and a bad value, such as malformed
   * JSON, have one code. But SQLite compiles triggers with their statement, so only a value fails later.
   */
  writeError(sql: string, error: unknown): unknown {
    if (!isFailedExpression(error)) return error;
    this.#statements.delete(sql);
    this.prepared(sql);
    return rowRefusal(error);
  }

  /** Converts an error for which no record is to blame. */
  fault(error: unknown): ConveyorError {
    if (error instanceof ConveyorError) return error;
    return new ConveyorError(
      isLocked(error) ? Code.Unavailable : Code.FailedPrecondition,
      `Cannot use ${this.label}: ${messageOf(error)}`,
      { cause: error },
    );
  }

  /** Also rolls back, and ends a wait for a lock. Idempotent. */
  close(): void {
    const hasRead = this.#access === "read" && this.#connection;
    this.#closing.abort();
    this.#disconnect();
    if (hasRead) this.#removeJournal();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #whenFree<T>(work: () => T): Promise<T> {
    const { signal } = this.#closing;
    for (let waitedMs = 0; !signal.aborted; waitedMs += sqliteLockPollMs) {
      try {
        return work();
      } catch (error) {
        if (!isLocked(error) || waitedMs >= sqliteLockWaitMs) throw error;
      }
      await pause(sqliteLockPollMs, signal);
    }
    throw new ConveyorError(Code.Unavailable, `${this.label} was closed`);
  }

  #connect(creates: boolean): DatabaseSync {
    const id = this.#currentId();
    if (this.#connection && id === this.#fileId) return this.#connection;
    this.#disconnect();
    if (id === undefined && !creates) throw new Error("it does not exist");
    const path = grantedPath(this.#path, this.#stage);
    if (id === undefined) Deno.mkdirSync(dirname(path), { recursive: true });
    const connection = openDatabaseFile(
      path,
      (at) => new DatabaseSync(at, { readOnly: this.#access === "read" }),
    );
    try {
      // EXTRA also makes the removal of a rollback journal durable, which is the commit without WAL.
      connection.exec(
        `pragma busy_timeout = 0; pragma synchronous = extra; pragma ${this.#pragma}`,
      );
      // Without this, macOS leaves a commit in the cache of the drive. Other systems ignore it.
      connection.exec("pragma fullfsync = on");
      // With WAL, readers do not wait for the sink. An existing file keeps its mode.
      if (creates && Deno.statSync(path).size === 0) {
        connection.exec(
          `pragma page_size = ${sqlitePageBytes}; pragma journal_mode = wal`,
        );
      }
      this.#fileId = id ?? this.#currentId();
    } catch (error) {
      connection.close();
      throw error;
    }
    this.#openings++;
    this.#functions.clear();
    return this.#connection = connection;
  }

  /** A reader leaves an empty `-wal` and a `-shm` file. SQLite removes them when the last connection that may write closes. */
  #removeJournal(): void {
    try {
      const path = Deno.realPathSync(grantedPath(this.#path, this.#stage));
      if (Deno.statSync(`${path}-wal`).size > 0) return;
      if (!processPermits.query({ name: "write", path })) return;
      using connection = openDatabaseFile(path, (at) => new DatabaseSync(at));
      connection.exec("pragma schema_version");
    } catch {
      // The file has no such journal, or is in use, or can only be read.
    }
  }

  #currentId(): string | undefined {
    try {
      const { dev, ino } = Deno.statSync(this.#path);
      return `${dev}/${ino}`;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw error;
    }
  }

  #rollBack(): void {
    if (this.isInTransaction) this.exec("rollback");
  }

  #disconnect(): void {
    this.#statements.clear();
    this.#connection?.close();
    this.#connection = undefined;
  }
}

/** The columns of `select * FROM`, with their declared types. It needs a transaction, and reads no row. */
export function resultColumns(
  database: Database,
  from: string,
): readonly { readonly name: string; readonly declared: string }[] {
  // This statement lets SQLite read a changed schema. Even with LIMIT 0, a run of the query can take long.
  database.all("select 1 from sqlite_schema limit 1");
  // Only a SELECT can be a subquery.
  const columns = database.columnsOf(`select * ${from}`);
  // SQLite renames the second "id" of a subquery to "id:1".
  requireDistinct(columns.map(({ name }) => {
    const plain = name.replace(/:\d+$/, "");
    return columns.some((each) => each.name === plain) ? plain : name;
  }));
  return columns.map(({ name, type }) => ({ name, declared: type ?? "" }));
}

/** Makes each row an array. Deno's own types lack the method. */
export function returnArrays(statement: object): void {
  (statement as { setReturnArrays(on: boolean): void }).setReturnArrays(true);
}

export function labelOf(path: string): string {
  return `SQLite file ${quote(path)}`;
}

/** The reason for a dead letter, if a row caused the error. */
export function rowFault(error: unknown): ConveyorError | undefined {
  return ofRow.includes(resultOf(error)) ? rowRefusal(error) : undefined;
}

function rowRefusal(error: unknown): ConveyorError {
  return valueRefusal(
    `SQLite refused the row: ${messageOf(error)}`,
    ofColumn.includes(Object(error).errcode),
  );
}

/** True if an expression has failed while a statement ran. A value can be the cause, or a broken trigger. */
export function isFailedExpression(error: unknown): boolean {
  return resultOf(error) === failedExpression;
}

/** The runtime gives the errors of `exec` no code. */
function isLocked(error: unknown): boolean {
  return /^database (table |schema )?is locked/.test(messageOf(error));
}

function resultOf(error: unknown): number {
  return ((error as { readonly errcode?: number }).errcode ?? 0) & 0xff;
}
