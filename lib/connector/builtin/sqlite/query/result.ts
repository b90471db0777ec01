/**
 * The entry of a `ResultThread`. It copies each result into a
 * temporary table first. So the file is locked only for that time, however slow the pipeline is, and a
 * sink can write to the same file.
 */
import type { StatementSync } from "node:sqlite";
import { parentPort, workerData } from "node:worker_threads";
import { asConveyorError, type Code } from "../../../../base/errors.ts";
import { ByteWriter } from "../../../../data/byte_writer.ts";
import type { DataType } from "../../../../table/data_type.ts";
import type { StageContext } from "../../../contract.ts";
import { queryEventBytes, queryEventRows } from "../../../sql/query/limits.ts";
import type { QueryOptions } from "../../../sql/query/options.ts";
import { Database, resultColumns } from "../database.ts";
import { exactNumber } from "../numbers.ts";
import {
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
}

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

/** All methods but `open` need an open result. */
export class Result {
  #setup!: Setup;
  #database!: Database;
  #columns: ReturnType<typeof resultColumns> = [];
  #lines: ReturnType<StatementSync["iterate"]> | undefined;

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
    this.#lines?.return?.();
    this.#lines = undefined;
    this.#database?.close();
  }

  async select(clauses: string): Promise<DataType> {
    const database = this.#database, columns = this.#columns;
    const copies = columns.map((_, n) => `c${n}`);
    await this.#read(() =>
      // Columns without a type keep each value as it is.
      database.exec(`drop table if exists temp.conveyor_result;
        create temp table conveyor_result (${copies}, pulse);
        insert into temp.conveyor_result
          select *, iif(random() & 1023, null, ${pulseFunction}(random() & 1)) ${this.#setup.from} ${clauses};
        commit`)
    );
    try {
      const [found] = database.all<Record<string, string | null>>(
        `select ${
          copies.map((name) =>
            `group_concat(distinct typeof(${name})) as ${name}`
          )
        } from temp.conveyor_result`,
      );
      this.#lines = this.#linesStatement().iterate();
      const fields = columns.map(({ name, declared }, n) =>
        [name, typeOf(declared, found![`c${n}`]?.split(",") ?? [])] as const
      );
      return { kind: "object", name: "query", fields };
    } catch (error) {
      throw database.fault(error);
    }
  }

  /** Three lines for each of the next rows: payload, key and cursor value. Empty at the end. */
  fetch(): Uint8Array {
    const out = new ByteWriter();
    for (
      let count = 0;
      this.#lines && count < queryEventRows && out.length < queryEventBytes;
      count++
    ) {
      const { done, value } = this.#lines.next();
      if (done) this.#lines = undefined;
      else if (typeof value.line === "string") out.text(value.line);
      else out.raw(value.line as Uint8Array);
    }
    return out.written;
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

  /** As a blob, a text that is not UTF-8 keeps its bytes. */
  #linesStatement(): StatementSync {
    const database = this.#database, { key, cursor } = this.#setup;
    const names = this.#columns.map(({ name }) => name);
    const copyOf = (name: string) => `c${names.indexOf(name)}`;
    const object = (names: readonly string[]) =>
      objectOf(names.map((name) => [name, copyOf(name)]));
    const line = [
      object(names),
      key ? object(key) : "''",
      cursor ? jsonOf(copyOf(cursor)) : "''",
    ].map((part) => `${part} || char(10)`).join(" || ");
    const [{ encoding } = {}] = database.all<{ encoding?: string }>(
      "pragma encoding",
    );
    return database.prepared(
      `select cast(${line} as ${
        encoding === "UTF-8" ? "blob" : "text"
      }) as line from temp.conveyor_result order by rowid`,
    );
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
        if (Atomics.load(workerData, 0)) throw new Error("the read has ended");
        return null;
      });
      return work(database);
    }).catch((error) => Promise.reject(database.fault(error)));
  }
}

const result = new Result();

// `null` asks for the end of the thread, and confirms that no statement runs.
parentPort!.on("message", async (call: Call | null) => {
  if (call === null) {
    result.close();
    return parentPort!.postMessage(null);
  }
  try {
    const value = await Reflect.apply(result[call.name], result, call.values);
    parentPort!.postMessage({ value } satisfies Answer);
  } catch (error) {
    const { code, message } = asConveyorError(error);
    parentPort!.postMessage({ code, message } satisfies Answer);
  }
});
