/**
 * One pass of a query source in PostgreSQL. All of it is one read-only transaction, and its settings end
 * with that transaction. So it works on a standby, and through a pooler.
 */
import postgres from "postgres";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { changed } from "../../../base/problem.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import { takeTurn } from "../../shared/connection/dial_turns.ts";
import { labelOf } from "../../shared/contract/snapshot.ts";
import type { TableDefinition } from "../../shared/contract/table_definition.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { subquery } from "../../shared/lookup/lookup_query.ts";
import type {
  ChosenTable,
  Described,
  Dialect,
  Holdings,
  ListedTable,
  QuerySession,
  RowWriter,
  TableLines,
  Writers,
} from "../../shared/sql/query/dialect.ts";
import type { QueryOptions } from "../../shared/sql/query/options.ts";
import { serverFault, serverOf, withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { poolSizeOf } from "../pool.ts";
import { readDefinitions } from "./definitions.ts";
import { type Change, ResultRows, typeNamesOf } from "./result_rows.ts";
import {
  type ResultColumn,
  ResultStream,
  type RowTaker,
} from "./result_stream.ts";
import { Snapshot } from "./snapshot.ts";
import { type PostgresTable, tablesSql } from "./tables.ts";
import { nextRow, setUp } from "./transaction.ts";
import { isAwaited, watchSilence } from "./watch.ts";

type Options = ServerOptions & QueryOptions;
type OnChange = (column: string, change: Change, table?: ListedTable) => void;

const changeTexts: Record<Change, string> = {
  null:
    "a null of JSON, which only a table can tell from NULL. To keep them apart",
  padding:
    "the padding of its type, which a sink stores as spaces. To remove it",
};

export function postgresDialect(options: Options, log: Log): Dialect {
  const warned = new Map<ListedTable | undefined, Set<string>>();
  const onChange: OnChange = (name, change, table) => {
    const seen = warned.getOrInsert(table, new Set());
    if (seen.has(name)) return;
    seen.add(name);
    const column = quote(name) + (table ? ` of ${labelOf(table)}` : "");
    log.warn(
      `The column ${column} has ${changeTexts[change]}, select ${
        identifier(name)
      }::text`,
      {},
      changed(),
    );
  };
  const max = poolSizeOf(options);
  return {
    letters: "lower",
    server: serverOf(options),
    turn: (signal) => takeTurn(`${max} ${options.url}`, max, signal),
    open: () => new Session(options, onChange),
  };
}

const tooManyConnections = "53300";

const timeTypes = new Map([
  [1082, "date"],
  [1114, "timestamp"],
  [1184, "timestamptz"],
]);

class Session implements QuerySession {
  readonly #options: Options;
  readonly #onChange: OnChange;
  readonly #from: string;
  readonly #stream: ResultStream;
  #columns: readonly ResultColumn[] = [];
  /** The server's process, as soon as it is known. */
  #pid = "0";
  #types: readonly DataType[] = [];
  #rows: ResultRows | undefined;
  #snapshot: Snapshot | undefined;
  /** True if the server sends the current table as lines. */
  #isCopy = false;

  constructor(options: Options, onChange: OnChange) {
    this.#options = options;
    this.#onChange = onChange;
    this.#from = `from ${subquery(options.query, (n) => `$${n}`)} as q`;
    this.#stream = new ResultStream(options);
    void watchSilence(options, this.#stream, () => this.#pid);
  }

  readonly holdings: Holdings = {
    areAwaited: () => isAwaited(this.#options, this.#pid),
    release: (reason) => this.#stream.end(reason),
  };

  /** Each role sees the locks of the others. A standby has no such locks, but knows the primary's open ids. */
  readonly writers: Writers = {
    list: async () => {
      const [list] = await this.#row(`select case when pg_is_in_recovery()
        then nullif(pg_snapshot_xmax(s), pg_snapshot_xmin(s))::text
        else (
          select array_agg(distinct virtualtransaction)::text from pg_locks
          where mode = 'RowExclusiveLock' and (database, relation) in (
            select database, relation from pg_locks where pid = pg_backend_pid()))
        end from pg_current_snapshot() as s`);
      return list && JSON.parse(list);
    },
    haveEnded: async (list) => {
      const [answer] = await this.#row(
        list.startsWith("{")
          ? `select not exists (select from pg_locks where virtualtransaction = any(${
            quoted(list)
          }))`
          : `select pg_snapshot_xmin(pg_current_snapshot()) >= ${quoted(list)}`,
      );
      return answer === "true";
    },
  };

  async tables(): Promise<readonly PostgresTable[]> {
    return JSON.parse((await this.#row(tablesSql))[0]!);
  }

  define(
    tables: readonly PostgresTable[],
  ): Promise<readonly TableDefinition[] | undefined> {
    return withDatabase(this.#options, (sql) => readDefinitions(sql, tables))
      .catch((error) =>
        error.cause?.code === tooManyConnections
          ? undefined
          : Promise.reject(error)
      );
  }

  beginSnapshot(
    tables: readonly (PostgresTable & ChosenTable)[],
  ): Promise<readonly DataType[]> {
    const snapshot = this.#snapshot = new Snapshot(this.#options, this.#stream);
    const onPid = (pid: string) => this.#pid = pid;
    return this.#orFault(snapshot.begin(tables, onPid, this.#onChange));
  }

  startTables(mayBeLines: readonly boolean[]): Promise<void> {
    return this.#orFault(this.#snapshot!.start(mayBeLines));
  }

  selectTable(n: number): Promise<unknown> {
    const { rows, isCopy } = this.#snapshot!.tables[n]!;
    this.#isCopy = isCopy;
    return Promise.resolve(this.#rows = rows);
  }

  lines(): TableLines | undefined {
    if (!this.#isCopy) return undefined;
    const rows = this.#rows!;
    return {
      columns: rows.lineColumns,
      fetch: (out) =>
        this.#read((view, start, end) => rows.writeLine(out, view, start, end)),
    };
  }

  async describe(): Promise<Described> {
    await this.#send(
      "begin isolation level read committed, read only",
      setUp,
      `select * ${this.#from} limit 0`,
    );
    await this.#next();
    const [pid, database, mayIdentify] = await this.#next();
    this.#pid = pid!;
    await this.#next();
    const columns = this.#columns = this.#stream.columns;
    await this.#send(
      typeNamesOf(columns),
      `select ${
        mayIdentify === "true"
          ? "system_identifier from pg_control_system()"
          : ""
      }`,
    );
    const [types] = await this.#next(), [system] = await this.#next();
    this.#types = JSON.parse(types!).map(typeNamed);
    const names = columns.map(({ name }) => name);
    return { origin: `${system}/${database}`, names };
  }

  column(name: string): string {
    return `q.${identifier(name)}`;
  }

  literal(value: string): string {
    return quoted(value.startsWith('"') ? JSON.parse(value) : value);
  }

  async select(clauses: string): Promise<DataType> {
    this.#rows ??= new ResultRows(
      this.#columns,
      this.#types,
      this.#options,
      this.#onChange,
    );
    const values = this.#rows.selected((name) => this.column(name));
    await this.#send(`select ${values} ${this.#from} ${clauses}`);
    return this.#rows.type;
  }

  fetch(out: RowWriter): Promise<boolean> {
    const rows = this.#rows!;
    return this.#read((view, at) => rows.write(out, view, at));
  }

  async value(expression: string, clauses = ""): Promise<string | undefined> {
    const [value] = await this.#row(
      `select ${expression} ${this.#from} ${clauses}`,
    );
    return value;
  }

  async hasIndex(order: string): Promise<boolean> {
    await this.#send(
      "set local enable_sort = off",
      `explain (format json) select ${this.#from} ${order} limit 1`,
    );
    await this.#next();
    const [plan] = await this.#next();
    return !/"Node Type": "Sort"/.test(plan!);
  }

  hasTimes(): Promise<boolean> {
    return Promise.resolve(this.#timeType() !== undefined);
  }

  /** `now()` is the start of its transaction. Without further rights, only the own role's starts are visible. */
  async timeFloor(
    ms: number,
    floor: string | undefined,
  ): Promise<string | undefined> {
    const column = this.column(this.#options.cursor!), type = this.#timeType();
    const lowest = floor ? this.literal(floor) : "'-infinity'";
    const [value] = await this.#row(
      `select nullif(greatest(time, ${lowest}), ${lowest}) from (
      select (least(latest, (
        select min(xact_start)::${type} from pg_stat_activity
        where datname = current_database() and backend_type = 'client backend'
      )) - interval '${ms} ms')::${type} as time
      from (select max(${column}) as latest ${this.#from} where ${column} <= now()) as past
      where latest is not null) as floor`,
    );
    return value;
  }

  async close(): Promise<void> {
    await Promise.all([this.#stream.close(), this.#snapshot?.parts?.close()]);
  }

  #read(take: RowTaker): Promise<boolean> {
    return this.#orFault((this.#snapshot?.parts ?? this.#stream).read(take));
  }

  #timeType(): string | undefined {
    const { cursor } = this.#options;
    return timeTypes.get(
      this.#columns.find(({ name }) => name === cursor)!.type,
    );
  }

  #send(...statements: readonly string[]): Promise<void> {
    return this.#orFault(this.#stream.send(...statements));
  }

  #row(statement: string): Promise<(string | undefined)[]> {
    return this.#send(statement).then(() => this.#next());
  }

  #next(): Promise<(string | undefined)[]> {
    return this.#orFault(nextRow(this.#stream));
  }

  #orFault<T>(work: Promise<T>): Promise<T> {
    return work.catch((error) => Promise.reject(faultOf(this.#options, error)));
  }
}

function quoted(text: string): string {
  return `E'${text.replace(/['\\]/g, "$&$&")}'`;
}

/** A sink waits at a server that is read-only for now. For a query, that error means that it tries to write. */
function faultOf(options: Options, error: unknown): ConveyorError {
  const fault = serverFault(options, error);
  return error instanceof postgres.PostgresError && error.code === "25006"
    ? new ConveyorError(Code.FailedPrecondition, fault.message, {
      cause: error,
    })
    : fault;
}
