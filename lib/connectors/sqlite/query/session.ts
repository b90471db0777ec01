/** The passes of a query source in SQLite. Each borrows a thread, which is slow to start. */
import { resolve } from "node:path";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { viewOf } from "../../../core/records/byte_writer.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import type { PathLimits } from "../../shared/files/granted_path.ts";
import type { TableDefinition } from "../../shared/contract/table_definition.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { subquery } from "../../shared/lookup/lookup_query.ts";
import type {
  Described,
  Dialect,
  ListedTable,
  QuerySession,
  RowWriter,
} from "../../shared/sql/query/dialect.ts";
import type { QueryOptions } from "../../shared/sql/query/options.ts";
import { labelOf } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { ResultThread } from "./result_thread.ts";
import { tablesSql } from "./tables.ts";
import { columnOf, literalOf } from "./value_sql.ts";

type Options = SourceOptions & QueryOptions;

export class SqliteDialect implements Dialect {
  readonly letters = "any";
  readonly server: string;
  readonly #options: Options;
  readonly #stage: StageContext;
  /** Undefined after `close`. */
  #idle: ResultThread[] | undefined = [];

  constructor(options: Options, stage: StageContext) {
    this.server = labelOf(options.path);
    this.#options = options;
    this.#stage = stage;
  }

  open(): QuerySession {
    const idle = this.#idle?.pop();
    const thread = idle?.hasEnded === false ? idle : new ResultThread();
    return new Session(this.#options, this.#stage, thread, async () => {
      const isFree = !thread.isBusy &&
        await thread.call("close").then(() => true, () => false);
      if (isFree && this.#idle) this.#idle.push(thread);
      else thread.end();
    });
  }

  close(): void {
    for (const thread of this.#idle ?? []) thread.end();
    this.#idle = undefined;
  }
}

class Session implements QuerySession {
  readonly column = columnOf;
  readonly literal = literalOf;
  readonly #options: Options;
  readonly #limits: PathLimits;
  readonly #from: string;
  readonly #thread: ResultThread;
  readonly #release: () => Promise<void>;
  #closed: Promise<void> | undefined;

  constructor(
    options: Options,
    { dirs, privatePaths }: StageContext,
    thread: ResultThread,
    release: () => Promise<void>,
  ) {
    this.#options = options;
    this.#limits = { dirs, privatePaths };
    this.#from = `from ${subquery(options.query, (n) => `$${n}`)} as q`;
    this.#thread = thread;
    this.#release = release;
  }

  async tables(): Promise<readonly ListedTable[]> {
    await this.describe();
    return JSON.parse(JSON.parse((await this.#own.call("value", tablesSql))!));
  }

  define(tables: readonly ListedTable[]): Promise<readonly TableDefinition[]> {
    return this.#own.call("define", tables);
  }

  beginSnapshot(tables: readonly ListedTable[]): Promise<readonly DataType[]> {
    const froms = tables.map(({ name }) => `from main.${identifier(name)}`);
    return this.#own.call("copyAll", froms);
  }

  snapshotRows(): Promise<number> {
    return this.#own.call("copiedRows");
  }

  selectTable(n: number): Promise<unknown> {
    return this.#own.call("start", n);
  }

  async describe(): Promise<Described> {
    const { path, key, cursor, mark_blobs } = this.#options;
    const setup = {
      path,
      key,
      cursor,
      mark_blobs,
      ...this.#limits,
      from: this.#from,
    };
    return {
      origin: resolve(path),
      names: await this.#own.call("open", setup),
    };
  }

  select(clauses: string): Promise<DataType> {
    return this.#own.call("select", clauses);
  }

  async fetch(out: RowWriter): Promise<boolean> {
    const bytes = new Uint8Array(await this.#own.call("fetch"));
    const { batch, cursors } = out, view = viewOf(bytes);
    const parts = [batch.payload, batch.key, cursors];
    for (let at = 0; at < bytes.length; out.end()) {
      for (const part of parts) {
        const end = lineEnd(view, at);
        part.range(view, at, end);
        at = end + 1;
      }
    }
    const hasRows = bytes.length > 0;
    // A collection would come only after many pages.
    bytes.buffer.transfer(0);
    return hasRows;
  }

  value(expression: string, clauses = ""): Promise<string | undefined> {
    return this.#own.call(
      "value",
      `select ${expression} as v ${this.#from} ${clauses}`,
    );
  }

  async hasIndex(order: string): Promise<boolean> {
    const steps = await this.#own.call(
      "plan",
      `select 1 ${this.#from} where ${
        columnOf(this.#options.cursor!)
      } >= 0 ${order}`,
    );
    return !steps.some((step) => /TEMP B-TREE FOR (ORDER|GROUP) BY/.test(step));
  }

  /** SQLite sorts all numbers before all texts, so a new number would be below the floor. */
  async hasTimes(): Promise<boolean | undefined> {
    const { cursor } = this.#options, column = columnOf(cursor!);
    const kindOf = (extreme: "min" | "max") => {
      const value = `${extreme}(${column})`;
      return this.value(`case
        when typeof(${value}) in ('integer', 'real') then 'numbers'
        when typeof(${value}) = 'text' then iif(${value} glob '[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]*', 'times', 'texts')
        when typeof(${value}) = 'blob' then 'blobs' end`);
    };
    const kinds = [await kindOf("min"), await kindOf("max")];
    const isMixed = kinds[0] === '"numbers"' && kinds[1] !== kinds[0];
    if (!isMixed && kinds[1] !== '"blobs"') {
      return kinds[1] === undefined ? undefined : kinds.includes('"times"');
    }
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The "cursor" column ${JSON.stringify(cursor)} has ${
        [...new Set(kinds)].map((kind) => JSON.parse(kind!)).join(" and ")
      }, but it must have only numbers or only texts. Convert its values in the query`,
    );
  }

  /**
   * Times are compared as texts. The floor has a space, which sorts before the "T" of the same day. It is
   * also below the latest time in its own zone and in UTC. So the usual forms can be mixed.
   */
  timeFloor(
    ms: number,
    floor: string | undefined,
  ): Promise<string | undefined> {
    const column = columnOf(this.#options.cursor!);
    const before = (time: string) =>
      `datetime(${time}, '-${ms / 1_000} seconds')`;
    const lowest = floor ? literalOf(floor) : "''";
    return this.value(
      `nullif(max(${lowest}, min(${column}, ${before(column)}, ${
        before(`substr(${column}, 1, 19)`)
      })), ${lowest})`,
      `where ${column} >= ${lowest} and julianday(${column}) <= julianday('now')
        order by ${column} desc limit 1`,
    );
  }

  lowestSince(time: string): Promise<string | undefined> {
    const column = columnOf(this.#options.cursor!);
    return this.value(
      `min(${column})`,
      `where julianday(${column}) >= julianday(${literalOf(time)})`,
    );
  }

  close(): Promise<void> {
    return this.#closed ??= this.#release();
  }

  /** After `close`, the thread can belong to another session. */
  get #own(): ResultThread {
    if (!this.#closed) return this.#thread;
    throw new ConveyorError(Code.Unavailable, "The read has ended");
  }
}

/** Looks at four bytes at a time, which `indexOf` does not. */
function lineEnd(view: DataView, start: number): number {
  let at = start;
  for (const last = view.byteLength - 4; at <= last; at += 4) {
    const word = view.getInt32(at, true) ^ 0x0a0a0a0a;
    if ((word - 0x01010101 & ~word & 0x80808080) !== 0) break;
  }
  while (view.getUint8(at) !== 10) at++;
  return at;
}
