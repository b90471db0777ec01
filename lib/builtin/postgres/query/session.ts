/**
 * One pass of a query source in PostgreSQL. All of it is one read-only transaction, and its settings end
 * with that transaction. So it works on a standby, and through a pooler.
 */
import postgres from "postgres";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { changed } from "../../../base/problem.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import type { DataType } from "../../../table/data_type.ts";
import { typeNamed } from "../../../table/postgres_types.ts";
import { takeTurn } from "../../../connector/connection/dial_turns.ts";
import { labelOf } from "../../../connector/snapshot.ts";
import type { TableDefinition } from "../../../connector/table_definition.ts";
import { identifier } from "../../../sql/clauses.ts";
import { subquery } from "../../../connector/lookup/lookup_query.ts";
import type {
  ChosenTable,
  Described,
  Dialect,
  Holdings,
  ListedTable,
  QuerySession,
  RowWriter,
  Writers,
} from "../../../sql/query/dialect.ts";
import type { QueryOptions } from "../../../sql/query/options.ts";
import { serverFault, serverOf, withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { sqlNull } from "../wire/pgoutput.ts";
import { poolSizeOf } from "../pool.ts";
import { writeCell } from "../changes/row_json.ts";
import { readDefinitions } from "./definitions.ts";
import {
  type Change,
  readRow,
  ResultRows,
  typeNamesOf,
} from "./result_rows.ts";
import { type ResultColumn, ResultStream } from "./result_stream.ts";
import { tablesSql } from "./tables.ts";
import { isAwaited, watchSilence } from "./watch.ts";

interface PostgresTable extends ListedTable {
  readonly id: number;
  readonly from: string;
  readonly canLock: boolean;
}

type Options = ServerOptions & QueryOptions;
type OnChange = (column: string, change: Change, table?: ListedTable) => void;

const changeTexts: Record<Change, string> = {
  null: "a null of JSON, which a sink stores as NULL. To keep them apart",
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

const timeTypes = new Map([
  [1082, "date"],
  [1114, "timestamp"],
  [1184, "timestamptz"],
]);

/** TimeZone and the order of DateStyle stay, because they decide what the user's query means. */
const settings = {
  DateStyle: "'ISO'",
  IntervalStyle: "'iso_8601'",
  bytea_output: "'hex'",
  extra_float_digits: "'3'",
  // The server would end each pass at the same text that is not UTF-8.
  client_encoding:
    "case getdatabaseencoding() when 'SQL_ASCII' then 'SQL_ASCII' else 'UTF8' end",
  // A slow sink can hold a statement for any time.
  statement_timeout: "'0'",
  idle_in_transaction_session_timeout: "'0'",
  transaction_timeout: "'0'",
  // An interrupted pass recognises the rows that it has sent only if they come in the same order.
  synchronize_seqscans: "'off'",
  max_parallel_workers_per_gather: "'0'",
  // The server ends a long statement whose client is gone. Other systems refuse the setting.
  client_connection_check_interval:
    "case when version() ~ 'linux' then '2s' else '0' end",
};

const setUp = `select pg_backend_pid(), current_database(),
    has_function_privilege('pg_control_system()', 'execute'), count(set_config(name, value, true))
  from (values ${
  Object.entries(settings).map(([name, value]) => `('${name}', ${value})`)
}) as s (name, value)
  where current_setting(name, true) is not null`;

const decoder = new TextDecoder();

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
  #tables: readonly ResultRows[] = [];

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
  ): Promise<readonly TableDefinition[]> {
    return withDatabase(this.#options, (sql) => readDefinitions(sql, tables));
  }

  /**
   * A table that is truncated or rewritten after a snapshot looks empty in it. So the locks that each SELECT
   * takes come first. The number of round trips does not depend on the number of tables.
   */
  async beginSnapshot(
    tables: readonly (PostgresTable & ChosenTable)[],
  ): Promise<readonly DataType[]> {
    const locked = tables.filter((it) => it.canLock).map((it) => it.from);
    const opening = [
      "begin isolation level repeatable read, read only",
      "set local row_security = off",
      ...locked.length > 0 ? [`lock ${locked} in access share mode`] : [],
    ];
    await this.#send(
      ...opening,
      setUp,
      ...tables.map(({ from }) => `select * from ${from} limit 0`),
    );
    for (const _ of opening) await this.#next();
    this.#pid = (await this.#next())[0]!;
    const columns: (readonly ResultColumn[])[] = [];
    for (const _ of tables) {
      await this.#next();
      columns.push(this.#stream.columns);
    }
    const [names] = await this.#row(typeNamesOf(columns.flat()));
    const types = JSON.parse(names!).map(typeNamed);
    const all = this.#tables = columns.map((own, n) =>
      new ResultRows(
        own,
        types.splice(0, own.length),
        this.#options,
        (column, change) => this.#onChange(column, change, tables[n]),
      )
    );
    await this.#send(
      ...tables.map(({ from, without }, n) =>
        `select ${all[n]!.selected(this.column)} from ${from} as q ${
          withoutRowsOf(without as readonly PostgresTable[])
        }`
      ),
    );
    return all.map(({ type }) => type);
  }

  selectTable(n: number): Promise<unknown> {
    return Promise.resolve(this.#rows = this.#tables[n]);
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
    return this.#orFault(
      this.#stream.read((view, at) => rows.write(out, view, at)),
    );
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

  close(): Promise<void> {
    return this.#stream.close();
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

  /** The values of the only row of the next result, if it has one. */
  #next(): Promise<(string | undefined)[]> {
    const stream = this.#stream;
    let values: (string | undefined)[] = [];
    const take = (view: DataView, at: number): void => {
      const tuple = readRow(view, at, new Int32Array(stream.columns.length));
      values = stream.columns.map(({ type }, n) => {
        if (tuple[n] === sqlNull) return undefined;
        const out = new ByteWriter();
        writeCell(out, type, view, tuple[n]!);
        return decoder.decode(out.written);
      });
    };
    return this.#orFault((async () => {
      while (await stream.read(take));
      return values;
    })());
  }

  #orFault<T>(work: Promise<T>): Promise<T> {
    return work.catch((error) => Promise.reject(faultOf(this.#options, error)));
  }
}

/** The clause that leaves out the rows of these tables, and of all that inherit from them. */
function withoutRowsOf(tables: readonly PostgresTable[]): string {
  return tables.length === 0 ? "" : `where q.tableoid not in (
    with recursive heirs (id) as (
      select unnest('{${tables.map(({ id }) => id)}}'::oid[])
      union select inhrelid from pg_inherits join heirs on inhparent = id)
    table heirs)`;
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
