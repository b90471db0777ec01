/**
 * The entry of a `ResultThread`. It copies each result into a temporary table first. So the file is locked
 * only for that time, however slow the pipeline is, and a sink can write to the same file.
 */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import type { Code, ConveyorError } from "../../../base/errors.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import type { PathLimits } from "../../shared/files/granted_path.ts";
import type { TableDefinition } from "../../shared/contract/table_definition.ts";
import type { ListedTable } from "../../shared/sql/query/dialect.ts";
import { Database, resultColumns, type SqlFunction } from "../database.ts";
import { exactNumber } from "../numbers.ts";
import { definitionOf } from "./definitions.ts";
import { type PageOptions, Pages } from "./pages.ts";
import {
  type CopiedColumn,
  jsonOf,
  numberFunction,
  realFunction,
  realJson,
  typeOf,
} from "./value_sql.ts";

interface Setup extends PageOptions, PathLimits {
  readonly path: string;
  /** The FROM clause with the user's query. */
  readonly from: string;
}

export interface ThreadData {
  /** For calls and answers. */
  readonly port: MessagePort;
  readonly stop: Int32Array;
}

const { port, stop }: ThreadData = workerData;

export interface Call {
  readonly name: keyof Result;
  readonly values: readonly unknown[];
}

export type Answer = { readonly value: unknown } | {
  readonly code: Code;
  readonly message: string;
};

/** Fails when the thread must end. A copy calls it now and then, so that even an endless query stops. */
const pulseFunction = "conveyor_pulse";

const functions = new Map<string, SqlFunction>([
  [realFunction, (value) => realJson(value as number)],
  [numberFunction, (text) => exactNumber(text as string)!],
  [pulseFunction, (_) => {
    if (Atomics.load(stop, 0)) throw new Error("the read has ended");
    return null;
  }],
]);

type Columns = ReturnType<typeof resultColumns>;

const copyName = (n: number): string => `temp.conveyor_result_${n}`;

/** All methods but `open` need an open result. */
export class Result {
  #setup!: Setup;
  #database!: Database;
  #columns: Columns = [];
  #copied: readonly (readonly CopiedColumn[])[] = [];
  #pages: Pages | undefined;

  /** Returns the names of the columns. */
  open(setup: Setup): Promise<readonly string[]> {
    this.#setup = setup;
    this.#database = new Database(
      setup.path,
      setup,
      "read",
      "temp_store = file",
    );
    return this.#read((database) => {
      this.#columns = resultColumns(database, setup.from);
      return this.#columns.map(({ name }) => name);
    });
  }

  close(): void {
    this.#pages = undefined;
    this.#database?.close();
  }

  fault(error: unknown): ConveyorError {
    return this.#database.fault(error);
  }

  async select(clauses: string): Promise<DataType> {
    const from = `${this.#setup.from} ${clauses}`;
    const [type] = await this.#copy([from], () => this.#columns);
    this.start(0);
    return type!;
  }

  define(tables: readonly ListedTable[]): Promise<readonly TableDefinition[]> {
    return this.#read((database) =>
      tables.map((table) => definitionOf(database, table))
    );
  }

  /** Copies the rows of each FROM clause from one state of the file. */
  copyAll(froms: readonly string[]): Promise<readonly DataType[]> {
    return this.#copy(froms, (from) => resultColumns(this.#database, from));
  }

  copiedRows(): number {
    return this.#copied.reduce((sum, _, n) => {
      const [last] = this.#database.all<{ id: bigint | null }>(
        `select max(rowid) as id from ${copyName(n)}`,
      );
      return sum + Number(last!.id);
    }, 0);
  }

  /** Chooses the copy that `fetch` reads. */
  start(n: number): void {
    this.#pages = new Pages(
      this.#database,
      copyName(n),
      this.#copied[n]!,
      this.#setup,
    );
  }

  async #copy(
    froms: readonly string[],
    columnsOf: (from: string) => Columns,
  ): Promise<readonly DataType[]> {
    const database = this.#database;
    const copiesOf = (columns: Columns) => columns.map((_, n) => `c${n}`);
    const results = await this.#read(() => {
      const copied = froms.map((from, n) => {
        const columns = columnsOf(from), table = copyName(n);
        // Columns without a type keep each value as it is.
        database.exec(`drop table if exists ${table};
          create table ${table} (${copiesOf(columns)}, pulse);
          insert into ${table}
            select *, iif(random() & 1023, null, ${pulseFunction}(random() & 1)) ${from}`);
        return columns;
      });
      database.exec("commit");
      return copied;
    });
    this.#copied = results.map((columns, n) => {
      const [found] = database.all<Record<string, string | null>>(
        `select ${
          copiesOf(columns).map((name) =>
            `group_concat(distinct typeof(${name})) as ${name}`
          )
        } from ${copyName(n)}`,
      );
      return copiesOf(columns).map((copy, k) => (
        { ...columns[k]!, copy, classes: found![copy]?.split(",") ?? [] }
      ));
    });
    return this.#copied.map((columns) => {
      const fields = columns.map(({ name, declared, classes }) =>
        [name, typeOf(declared, classes)] as const
      );
      return { kind: "object", name: "query", fields };
    });
  }

  /** The next page. It is no Uint8Array, because the runtime visits each item of one before it calls a listener of `on`. */
  fetch(): ArrayBuffer {
    return this.#pages!.next();
  }

  readAhead(): void {
    this.#pages?.readAhead();
  }

  /** Runs a statement with one column `v`. */
  value(statement: string): Promise<string | undefined> {
    return this.#read((database) =>
      database.all<{ json: string }>(
        `with found as materialized (${statement})
          select ${jsonOf("v")} || '' as json from found where v is not null`,
      )[0]?.json
    );
  }

  /** The steps in which SQLite would run a statement. */
  plan(statement: string): Promise<readonly string[]> {
    return this.#read((database) =>
      database.all<{ detail: string }>(`explain query plan ${statement}`).map((
        { detail },
      ) => detail)
    );
  }

  #read<T>(work: (database: Database) => T): Promise<T> {
    const database = this.#database;
    return database.read(() => {
      for (const [name, call] of functions) database.define(name, call);
      return work(database);
    });
  }
}

const result = new Result();

// The thread would end without a listener.
parentPort!.on("message", () => {});

// `null` asks for the end of the thread, and confirms that no statement runs.
port.on("message", async (call: Call | null) => {
  if (call === null) {
    result.close();
    return parentPort!.postMessage(null);
  }
  try {
    const value = await Reflect.apply(result[call.name], result, call.values);
    const isPage = value instanceof ArrayBuffer;
    port.postMessage({ value } satisfies Answer, isPage ? [value] : []);
    if (isPage) result.readAhead();
  } catch (error) {
    const { code, message } = result.fault(error);
    port.postMessage({ code, message } satisfies Answer);
  }
});
