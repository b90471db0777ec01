/**
 * The entry of a `ResultThread`. It copies each result into a temporary table first. So the file is locked
 * only for that time, however slow the pipeline is, and a sink can write to the same file.
 */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import type { Code, ConveyorError } from "../../../base/errors.ts";
import type { DataType } from "../../../table/data_type.ts";
import type { StageContext } from "../../../connector/contract.ts";
import type { TableDefinition } from "../../../connector/table_definition.ts";
import type { ListedTable } from "../../../sql/query/dialect.ts";
import { queryEventBytes, queryEventRows } from "../../../sql/query/limits.ts";
import type { QueryOptions } from "../../../sql/query/options.ts";
import { markedBlobStart } from "../blob_mark.ts";
import { Database, resultColumns } from "../database.ts";
import { exactNumber } from "../numbers.ts";
import { definitionOf } from "./definitions.ts";
import {
  cellOf,
  chain,
  jsonOf,
  numberFunction,
  objectOf,
  realFunction,
  realJson,
  typeOf,
} from "./value_sql.ts";

interface Setup
  extends Pick<QueryOptions, "key" | "cursor">, Pick<StageContext, "dirs"> {
  readonly path: string;
  /** The FROM clause with the user's query. */
  readonly from: string;
  readonly mark_blobs: boolean | undefined;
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

type Columns = ReturnType<typeof resultColumns>;

const copyName = (n: number): string => `temp.conveyor_result_${n}`;

/** All methods but `open` need an open result. */
export class Result {
  #setup!: Setup;
  #database!: Database;
  #columns: Columns = [];
  #copied: readonly Columns[] = [];
  /** The statements that measure and read the copied rows after one row id, up to another. */
  #page = { size: "", lines: "" };
  #fetched = 0;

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
    this.#page = this.#pageStatements(n);
    this.#fetched = 0;
  }

  async #copy(
    froms: readonly string[],
    columnsOf: (from: string) => Columns,
  ): Promise<readonly DataType[]> {
    const database = this.#database;
    const copiesOf = (columns: Columns) => columns.map((_, n) => `c${n}`);
    this.#copied = await this.#read(() => {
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
    return this.#copied.map((columns, n) => {
      const [found] = database.all<Record<string, string | null>>(
        `select ${
          copiesOf(columns).map((name) =>
            `group_concat(distinct typeof(${name})) as ${name}`
          )
        } from ${copyName(n)}`,
      );
      const fields = columns.map(({ name, declared }, n) =>
        [name, typeOf(declared, found![`c${n}`]?.split(",") ?? [])] as const
      );
      return { kind: "object", name: "query", fields };
    });
  }

  /** Three lines for each of the next rows: payload, key and cursor value. Empty at the end. */
  fetch(): Uint8Array {
    const { size, lines } = this.#page, from = this.#fetched;
    const resultOf = <T>(statement: string, count: number): T =>
      this.#database.all<{ v: T }>(statement, from, from + count)[0]!.v;
    let count = queryEventRows;
    while (count > 1 && resultOf<number>(size, count) > queryEventBytes) {
      count >>= 1;
    }
    this.#fetched += count;
    const text = resultOf<Uint8Array | string | null>(lines, count) ?? "";
    return typeof text === "string" ? new TextEncoder().encode(text) : text;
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

  /** As a blob, a text that is not UTF-8 keeps its bytes. */
  #pageStatements(n: number): { size: string; lines: string } {
    const database = this.#database, { key, cursor } = this.#setup;
    const columns = this.#copied[n]!, names = columns.map(({ name }) => name);
    const copyOf = (name: string) => `c${names.indexOf(name)}`;
    const blobStart = this.#setup.mark_blobs ? markedBlobStart : undefined;
    const cells = new Map(
      columns.map((
        { name, declared },
      ) => [name, cellOf(copyOf(name), declared, blobStart)]),
    );
    const object = (names: readonly string[]) =>
      objectOf(names.map((name) => [name, cells.get(name)!]));
    const line = [
      object(names),
      key ? object(key) : "''",
      cursor ? jsonOf(copyOf(cursor)) : "''",
    ].map((part) => `${part} || char(10)`).join(" || ");
    const [{ encoding } = {}] = database.all<{ encoding?: string }>(
      "pragma encoding",
    );
    const sizes = names.map((name) => `total(octet_length(${copyOf(name)}))`);
    const rows = `from ${copyName(n)} where rowid > ? and rowid <= ?`;
    return {
      size: `select ${chain(sizes, "+")} as v ${rows}`,
      lines: `select cast(group_concat(${line}, '') as ${
        encoding === "UTF-8" ? "blob" : "text"
      }) as v ${rows}`,
    };
  }

  #read<T>(work: (database: Database) => T): Promise<T> {
    const database = this.#database;
    return database.read(() => {
      database.define(realFunction, (value) => realJson(value as number));
      database.define(
        numberFunction,
        (text) => exactNumber(text as string)!,
      );
      database.define(pulseFunction, (_) => {
        if (Atomics.load(stop, 0)) throw new Error("the read has ended");
        return null;
      });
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
    const moved = value instanceof Uint8Array
      ? [value.buffer as ArrayBuffer]
      : [];
    port.postMessage({ value } satisfies Answer, moved);
  } catch (error) {
    const { code, message } = result.fault(error);
    port.postMessage({ code, message } satisfies Answer);
  }
});
