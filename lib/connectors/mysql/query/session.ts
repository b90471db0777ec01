/** Reads the result of a query. The socket is read only while the rows are taken, so a result needs little memory. */
import type { Buffer } from "node:buffer";
import { quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { takeTurn } from "../../shared/connection/dial_turns.ts";
import { poolConnectionsMax } from "../../shared/connection/limits.ts";
import { subquery } from "../../shared/lookup/lookup_query.ts";
import type { TableDefinition } from "../../shared/contract/table_definition.ts";
import type {
  Described,
  Dialect,
  Holdings,
  LineWriter,
  ListedTable,
  QuerySession,
  RowWriter,
  TableLines,
} from "../../shared/sql/query/dialect.ts";
import type { QueryOptions } from "../../shared/sql/query/options.ts";
import { zeroDateWarning } from "../changed_values.ts";
import { Connection, quoted, withConnection } from "../connection.ts";
import type { QuerySourceOptions } from "../definition.ts";
import {
  misfit,
  serverFault,
  serverOf,
  tooManyConnections,
} from "../faults.ts";
import { loginPlanOf } from "../login_plan.ts";
import { placeOf } from "../server_options.ts";
import { readDefinitions } from "./definitions.ts";
import {
  columnsOf,
  isZeroDate,
  queryMode,
  raw,
  type RawRow,
  type ResultColumn,
  textLiteral,
} from "./result_columns.ts";
import { lineColumnOf, writeLine } from "./result_lines.ts";
import { listTables, type OpenTable, openTables } from "./tables.ts";

/** Time for which a source reads nothing of a query. Then the server ends it, and the source resumes. */
const mysqlQueryHeldMs = 300_000;
/** Rows of a table that a snapshot sends as records. The rest goes as blocks, if the sink takes them. */
const mysqlBlockRowsMin = 500;

type Options = QuerySourceOptions & QueryOptions;
type Warn = (message: string, column: string) => void;

export function dialectOf(options: Options, log: Log): Dialect {
  const max = options.max_connections ?? loginPlanOf(options.url).poolSize ??
    poolConnectionsMax;
  const warned = new Set<string>();
  const warnOnce: Warn = (message, column) => {
    if (!warned.has(column)) log.warn(message, { column });
    warned.add(column);
  };
  return {
    letters: "exact",
    hasDatabasesAsSchemas: true,
    server: serverOf(options),
    turn: (signal) => takeTurn(`${max} ${options.url}`, max, signal),
    open: () => new Session(options, warnOnce),
  };
}

const lockWaitTimeout = 1205;
const jsonNullWarning =
  "The column has a null of JSON, which only a table can tell from NULL. To keep them apart, select it with cast(… as char)";

class Session implements QuerySession {
  readonly #connection: Connection;
  #query: string;
  /** In a snapshot, the table itself. In a subquery, a view would lose its order. */
  #table: string | undefined;
  #tables: readonly OpenTable[] = [];
  /** In a snapshot, it names the table before a column. */
  #prefix = "";
  #columns: readonly ResultColumn[] = [];
  #cursor: ResultColumn | undefined;
  /** The rows that have arrived, and the end of their result. */
  #rows: RawRow[] = [];
  #end: Promise<unknown> | undefined;
  /** The rows of the result so far. */
  #taken = 0;
  #wakeReader = (): void => {};
  #wakeSocket = (): void => {};

  constructor(readonly options: Options, readonly warnOnce: Warn) {
    this.#query = subquery(options.query, (n) => `$${n}`);
    this.#connection = new Connection(options, {
      sql_mode: queryMode,
      net_write_timeout: mysqlQueryHeldMs / 1_000,
    });
    this.#connection.socket.pace = () =>
      this.#rows.length > 0
        ? new Promise((wake) => this.#wakeSocket = wake)
        : undefined;
  }

  /** A session that waits for the lock of a table also makes new readers wait. To see that needs no further right. */
  readonly holdings: Holdings = {
    areAwaited: () =>
      withConnection(
        this.options,
        (other) =>
          columnsOf(other, this.#query).then(
            () => false,
            (error) => error.errno === lockWaitTimeout || Promise.reject(error),
          ),
        { sql_mode: queryMode, lock_wait_timeout: 1 },
      ),
    release: (reason) => this.close(reason),
  };

  async tables(): Promise<readonly ListedTable[]> {
    await this.#logIn();
    return await this.#orFault(listTables(this.#connection));
  }

  define(
    tables: readonly ListedTable[],
  ): Promise<readonly TableDefinition[] | undefined> {
    return withConnection(
      this.options,
      (db) => readDefinitions(db, tables),
      {},
      true,
    ).catch((error) =>
      tooManyConnections.includes(error.cause?.errno)
        ? undefined
        : Promise.reject(error)
    );
  }

  async beginSnapshot(
    tables: readonly ListedTable[],
  ): Promise<readonly DataType[]> {
    this.#tables = await this.#orFault(openTables(this.#connection, tables));
    return this.#tables.map(({ columns }) => rowType(columns));
  }

  selectTable(n: number): Promise<unknown> {
    const { schema, name, query, columns } = this.#tables[n]!;
    this.#query = query;
    this.#table = quoted(schema, name);
    this.#columns = columns;
    this.#prefix = `${schema}.${name}.`;
    return this.select("");
  }

  async #logIn(): Promise<void> {
    const connection = this.#connection;
    await this.#orFault(connection.ready());
    await this.#orFault(
      connection.query(
        `set ${
          connection.isMariaDb ? "max_statement_time" : "max_execution_time"
        } = 0`,
      ),
    );
    await this.#orFault(connection.query("set session transaction read only"));
  }

  async describe(): Promise<Described> {
    const connection = this.#connection, { url, cursor } = this.options;
    await this.#logIn();
    this.#columns = await this.#orFault(columnsOf(connection, this.#query));
    this.#cursor = this.#columns.find(({ name }) => name === cursor);
    if (this.#cursor?.canBeCursor === false) {
      throw misfit(
        `"cursor" has ${
          quote(cursor)
        }, which must be an integer, a decimal, a double, a time or a text`,
      );
    }
    return {
      origin: `${placeOf(url)}/${loginPlanOf(url).database}`,
      names: this.#columns.map(({ name }) => name),
    };
  }

  column(name: string): string {
    return quoted("q", name);
  }

  literal(value: string): string {
    if (value[0] !== '"') return value;
    const text = JSON.parse(value);
    return textLiteral(
      this.#cursor!.type.kind === "time"
        ? text.replace("T", " ").replace("Z", "")
        : text,
    );
  }

  select(clauses: string): Promise<DataType> {
    const connection = this.#connection, columns = this.#columns;
    // MariaDB ignores the order of a subquery.
    const isBare = clauses === "" &&
      columns.every(({ name, sql }) => sql === this.column(name));
    const sql = isBare
      ? this.#query.slice(1, -1)
      : `select ${columns.map(({ sql }) => sql)} from ${
        this.#table ?? this.#query
      } as q ${clauses}`;
    this.#end = undefined;
    this.#taken = 0;
    const end = connection.call((done) => {
      connection.client.once("error", done);
      connection.client.query({ sql, ...raw }).on("error", done).on(
        "end",
        () => {
          connection.client.off("error", done);
          done(null);
        },
      ).on("result", (row) => {
        this.#rows.push(row as unknown as RawRow);
        this.#wakeReader();
      });
    });
    void end.catch(() => {}).then(() => {
      this.#end = end;
      this.#wakeReader();
    });
    return Promise.resolve(rowType(columns));
  }

  /** The rows that have arrived. It is empty after the last row. */
  async #take(): Promise<readonly RawRow[]> {
    while (this.#rows.length === 0 && !this.#end) {
      await new Promise<void>((wake) => this.#wakeReader = wake);
    }
    const rows = this.#rows;
    if (rows.length === 0) await this.#orFault(this.#end!);
    this.#rows = [];
    this.#taken += rows.length;
    this.#wakeSocket();
    return rows;
  }

  /** A value that a record cannot have becomes null. */
  #json(
    column: ResultColumn,
    value: Buffer,
    { jsonNulls }: RowWriter | LineWriter,
  ): string {
    const json = column.json(value);
    const warning = isZeroDate(column, json)
      ? zeroDateWarning
      : json === "null" && !jsonNulls.add(column.name) && jsonNullWarning;
    if (warning) this.warnOnce(warning, this.#prefix + column.name);
    return warning ? "null" : json;
  }

  /** Only its rows show that a table is large. */
  lines(): TableLines | undefined {
    if (this.#taken < mysqlBlockRowsMin) return undefined;
    const columns = this.#columns.map(lineColumnOf);
    const fetch = async (out: LineWriter) => {
      const jsonOf = (n: number, value: Buffer) =>
        this.#json(this.#columns[n]!, value, out);
      const rows = await this.#take();
      for (const row of rows) writeLine(out, columns, row, jsonOf);
      return rows.length > 0;
    };
    return { columns, fetch };
  }

  async fetch(out: RowWriter): Promise<boolean> {
    const rows = await this.#take(), columns = this.#columns;
    const labels = columns.map(({ name }) => `${JSON.stringify(name)}:`);
    const key = this.options.key?.map((key) =>
      columns.findIndex(({ name }) => name === key)
    );
    const cursor = columns.indexOf(this.#cursor!);
    for (const row of rows) {
      const members = columns.map((column, n) => {
        const value = row[n];
        if (n === cursor) out.cursors.text(value ? column.json(value) : "null");
        return labels[n] + (value ? this.#json(column, value, out) : "null");
      });
      out.batch.payload.text(`{${members}}`);
      if (key) out.batch.key.text(`{${key.map((n) => members[n])}}`);
      out.end();
    }
    return rows.length > 0;
  }

  async value(expression: string, clauses = ""): Promise<string | undefined> {
    const connection = this.#connection,
      sql = `select ${expression} from ${this.#query} as q ${clauses}`;
    const rows = await this.#orFault(
      connection.call<RawRow[]>((done) =>
        connection.client.query({ sql, ...raw }, done)
      ),
    );
    const value = rows[0]?.[0], cursor = this.#cursor!;
    if (!value) return undefined;
    return expression.includes(cursor.sql) ? cursor.json(value) : `${value}`;
  }

  async hasIndex(): Promise<boolean> {
    const { sql } = this.#cursor!;
    const plan = await this.#orFault(
      this.#connection.lists(
        `explain format = traditional select ${sql} from ${this.#query} as q order by ${sql} limit 1`,
      ),
    );
    return !`${plan}`.includes("filesort");
  }

  hasTimes(): Promise<boolean> {
    return Promise.resolve(this.#cursor!.type.kind === "time");
  }

  timeFloor(
    ms: number,
    floor: string | undefined,
  ): Promise<string | undefined> {
    const { sql, type } = this.#cursor!;
    const isDate = "form" in type && type.form === "date";
    const time = `cast(max(${sql}) - interval ${ms * 1_000} microsecond as ${
      isDate ? "date" : "datetime(6)"
    })`;
    return this.value(
      time,
      `where ${sql} <= now(6)${
        floor ? ` having ${time} > ${this.literal(floor)}` : ""
      }`,
    );
  }

  close(reason?: string): void {
    this.#connection.close(reason);
    this.#wakeSocket();
  }

  #orFault<T>(work: Promise<T>): Promise<T> {
    return work.catch((error) =>
      Promise.reject(serverFault(this.options, error))
    );
  }
}

function rowType(columns: readonly ResultColumn[]): DataType {
  const fields = columns.map(({ name, type }) => [name, type] as const);
  return { kind: "object", name: "query", fields };
}
