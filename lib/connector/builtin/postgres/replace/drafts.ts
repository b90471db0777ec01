/**
 * The drafts of `replace`. A run keeps one transaction open, which holds an advisory lock and no snapshot,
 * and makes the swap in it. That keeps other runs out, also behind a pooler. It also proves that the server
 * has not restarted, which would empty an unlogged draft.
 */
import postgres from "postgres";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type { Log } from "../../../../base/log.ts";
import { pause } from "../../../../base/pause.ts";
import { answerOf } from "../../../connection/session_writer.ts";
import type { Draft } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";
import {
  draftPrefix,
  type Drafts,
  lostDraft,
  newDraftName,
  type OpenDraft,
  otherRun,
} from "../../../sql/replace/draft_writer.ts";
import { draftOption } from "../../../sql/replace/options.ts";
import {
  reportEmptied,
  swapRows,
  type TableColumns,
} from "../../../sql/replace/swap.ts";
import type { DraftedTable } from "../../../sql/replace/swap_steps.ts";
import { tableMisfit } from "../../../sql/table.ts";
import { printSettings } from "../sink/column_types.ts";
import { copyIn } from "../wire/copy_in.ts";
import {
  connect,
  disconnect,
  serverFault,
  serverOf,
  type Sql,
  textParameter,
  withDatabase,
  wordsOf,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import {
  draftLockBeatMs,
  draftLockIdleMs,
  postgresLockTimeoutMs,
  postgresSetupTimeoutMs,
} from "../limits.ts";
import {
  hasRows,
  locate,
  readRelation,
  type Relation,
  renameStatements,
} from "./catalog.ts";
import { draftedTable, draftStatements, ownColumns } from "./statements.ts";

export const drafts: Drafts<SinkOptions> = {
  hasRows: (options) =>
    withDatabase(options, (sql) => hasRows(sql, options.table)),
  check: (options) => withDatabase(options, (sql) => check(sql, options)),
  async open(options, { log }) {
    const { schema, name } = await withDatabase(
      options,
      (sql) => locate(sql, options.table),
    );
    const draft = new PostgresDraft(options, schema!, name, log);
    await draft.open().catch(async (error) => {
      await draft.close();
      throw serverFault(options, error);
    });
    return draft;
  },
};

async function check(sql: Sql, options: SinkOptions): Promise<void> {
  const table = await readRelation(sql, options.table);
  const { schema, mayCreate } = await locate(sql, options.table);
  const need = table && !table.isTable
    ? "a table, and this is a view or a foreign table"
    : table && !table.mayDelete && options.replace
    ? "the DELETE privilege"
    : table?.hasRowSecurity
    ? "all rows, and row security hides some from the user"
    : !mayCreate &&
      `the CREATE privilege on the schema ${quote(schema)}, for the draft`;
  if (need) {
    throw tableMisfit(options, `"${draftOption(options)}" needs ${need}`);
  }
}

/** The server's own timeouts would end a long load. `transaction_timeout` is new in version 17. */
const lockSql = `begin isolation level read committed;
  set local idle_in_transaction_session_timeout = ${draftLockIdleMs};
  set local lock_timeout = ${postgresLockTimeoutMs};
  select set_config(name, '0', true) from pg_settings
  where name in ('statement_timeout', 'transaction_timeout')`;

/** A scan that joins another one would copy the rows in another order. */
const swapSql = `savepoint swap;
  set local row_security = off;
  set local synchronize_seqscans = off;
  select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off'`;

const readSql = [lockSql, swapSql, ...printSettings].join(";");

class PostgresDraft implements OpenDraft {
  readonly name: string;
  readonly keepsEachRow = true;
  readonly keptTypes: Map<string, string> = new Map();
  readonly #log: Log;
  readonly #options: SinkOptions;
  readonly #schema: string;
  readonly #table: string;
  readonly #bareName: string;
  readonly #client: Sql;
  readonly #beating = new AbortController();
  /** A client that is not reserved could reconnect, and then go on without the lock. */
  #held!: postgres.ReservedSql;
  #lost: ConveyorError | undefined;
  /** True while the transaction has work, which can take any time. */
  #isBusy = false;
  #mayExist = false;

  constructor(options: SinkOptions, schema: string, table: string, log: Log) {
    this.#log = log;
    this.#options = options;
    this.#schema = schema;
    this.#table = table;
    this.#bareName = newDraftName(table);
    this.name = `${identifier(schema)}.${this.#bareName}`;
    this.#client = connect(options);
  }

  async open(): Promise<void> {
    const options = this.#options, schema = identifier(this.#schema);
    const prefix = draftPrefix(this.#table);
    await answerOf(
      serverOf(options),
      postgresSetupTimeoutMs,
      this.#lock(),
    );
    void this.#beat();
    await withDatabase(options, async (sql) => {
      const left = await sql`
        select oid::regclass::text as name from pg_class
        where relnamespace = ${textParameter(sql, schema)}::regnamespace
          and starts_with(relname, ${textParameter(sql, prefix)})
          and relkind = 'r' and pg_has_role(relowner, 'usage')`;
      const table = await readRelation(sql, options.table);
      const untyped: string[] = [];
      for (
        const [name, reason] of table && options.infer_types
          ? ownColumns(table)
          : []
      ) {
        if (reason) this.keptTypes.set(name, reason);
        else untyped.push(name);
      }
      this.#mayExist = true;
      await sql.unsafe([
        `set local lock_timeout = ${postgresLockTimeoutMs}`,
        ...left.map(({ name }) => `drop table if exists ${name} cascade`),
        ...table ? draftStatements(table, schema, this.#bareName, untyped) : [],
      ].join(";")).simple();
    }).catch((error) => {
      if (!isTimeout(error)) throw error;
      throw new ConveyorError(
        error.code,
        `${error.message}. A pooler needs one more connection for each sink with "replace"`,
      );
    });
  }

  requireHeld(): void {
    if (this.#lost) throw this.#lost;
  }

  async count(): Promise<number> {
    this.requireHeld();
    this.#isBusy = true;
    const sql = this.#held;
    try {
      await sql`savepoint count`;
      const [found] = await sql.unsafe(`select count(*) from ${this.name}`);
      // The lock of the draft must end, because the swap may run in the transaction of another sink.
      await sql.unsafe("rollback to count").simple();
      this.#isBusy = false;
      return Number(found!.count);
    } catch (error) {
      throw this.#fault(error);
    }
  }

  readonly swap = async (all: readonly Draft[]): Promise<boolean> => {
    this.requireHeld();
    this.#isBusy = true;
    const sql = this.#held;
    let emptied: TableColumns;
    try {
      await sql.unsafe(swapSql).simple();
      const tables: DraftedTable[] = [];
      for (const draft of all) {
        if (await this.#becameTable(draft)) continue;
        tables.push(await this.#lockedTable(draft));
      }
      emptied = await swapRows(
        tables,
        (text, input) =>
          input
            ? copyIn(sql, text, this.#piecesOf(input)).then(() => [])
            : sql.unsafe(text),
        "overriding system value",
      );
      await sql.unsafe(
        `set constraints all immediate; drop table if exists ${
          all.map(({ name }) => name)
        } cascade`,
      ).simple();
    } catch (error) {
      if (!/^(55P03|40P01)$/.test(Object(error).code)) throw this.#fault(error);
      await sql.unsafe("rollback to swap").simple()
        .catch((error) => Promise.reject(this.#fault(error)));
      this.#isBusy = false;
      return false;
    }
    // The commit frees the lock, which must not look like a loss.
    this.#beating.abort();
    await answerOf(serverOf(this.#options), draftLockIdleMs, sql`commit`).catch(
      (error) => {
        throw error instanceof postgres.PostgresError &&
            error.severity === "ERROR"
          ? this.#fault(error)
          : new ConveyorError(
            Code.Unknown,
            `${serverOf(this.#options)} did not confirm the commit: ${
              wordsOf(error)
            }`,
          );
      },
    );
    this.#mayExist = false;
    reportEmptied(emptied, this.#log);
    return true;
  };

  async close(): Promise<void> {
    this.#beating.abort();
    await disconnect(this.#client);
    if (!this.#mayExist) return;
    // If this fails, the next run drops the draft.
    await withDatabase(
      this.#options,
      (sql) => sql.unsafe(`drop table if exists ${this.name} cascade`),
    ).catch(() => {});
  }

  async #lock(): Promise<void> {
    const sql = this.#held = await this.#client.reserve();
    await sql.unsafe(lockSql).simple();
    if (!await this.#tryLock(sql)) throw otherRun(this.#options.table);
  }

  async #tryLock(sql: Sql | postgres.ReservedSql): Promise<boolean> {
    const key = textParameter(
      sql,
      `${this.#schema}.${draftPrefix(this.#table)}`,
    );
    const [found] =
      await sql`select pg_try_advisory_xact_lock(hashtextextended(${key}, 0)) as held`;
    return found!.held;
  }

  /** Each side learns if the other has gone silent. A simple query also ends the last snapshot. */
  async #beat(): Promise<void> {
    const options = this.#options, { signal } = this.#beating;
    try {
      for (; !signal.aborted; await pause(draftLockBeatMs, signal)) {
        if (this.#isBusy) {
          const isFree = await withDatabase(
            options,
            (sql) => this.#tryLock(sql),
          )
            .catch((error) => isTimeout(error) && Promise.reject(error));
          if (isFree) throw new Error("the server has ended its transaction");
        } else {
          const answer = this.#held.unsafe("select").simple();
          await answerOf(serverOf(options), draftLockIdleMs, answer);
        }
      }
    } catch (error) {
      if (signal.aborted) return;
      this.#lost = this.#broken(error);
      await disconnect(this.#client);
    }
  }

  /** The writer has made the draft of a missing table, so it needs only the name. */
  async #becameTable({ name, table }: Draft): Promise<boolean> {
    const sql = this.#held;
    if (await readRelation(sql, table)) return false;
    if (!(await this.#relation(name)).isLogged) return false;
    await sql.unsafe(await renameStatements(sql, name, table)).simple();
    return true;
  }

  /** Other writers wait from here on, and readers do not. */
  async #lockedTable(draft: Draft): Promise<DraftedTable> {
    const sql = this.#held;
    const { name } = await this.#relation(draft.table);
    await sql.unsafe(`lock table ${name} in share row exclusive mode`);
    return draftedTable(
      await this.#relation(draft.table),
      await this.#relation(draft.name),
      draft,
    );
  }

  /** The rows of a query as COPY writes them. The held connection cannot read while it writes. */
  async *#piecesOf(query: string): AsyncGenerator<Uint8Array> {
    const sql = connect(this.#options);
    const answer = <T>(work: Promise<T>): Promise<T> =>
      answerOf(serverOf(this.#options), draftLockIdleMs, work);
    try {
      const held = await answer(sql.reserve());
      await answer(held.unsafe(readSql).simple());
      const stream = await answer(
        held.unsafe(`copy (${query}) to stdout`).readable(),
      );
      const rows = stream[Symbol.asyncIterator]();
      for (let next; !(next = await answer(rows.next())).done;) {
        yield next.value;
      }
    } finally {
      await disconnect(sql);
    }
  }

  async #relation(name: string): Promise<Relation> {
    const found = await readRelation(this.#held, name);
    if (found) return found;
    throw lostDraft(`the table ${quote(name)} is gone`);
  }

  #fault(error: unknown): ConveyorError {
    if (error instanceof ConveyorError) return error;
    if (
      !(error instanceof postgres.PostgresError) || error.severity !== "ERROR"
    ) {
      return this.#lost ?? this.#broken(error);
    }
    // Values, constraints and triggers: the rows are at fault, as with dead letters.
    return /^(21|22|23|44|P0)/.test(error.code)
      ? new ConveyorError(
        Code.Aborted,
        `PostgreSQL refused the new rows: ${wordsOf(error)}`,
      )
      : serverFault(this.#options, error);
  }

  #broken(error: unknown): ConveyorError {
    return lostDraft(
      `the connection to ${serverOf(this.#options)} broke (${wordsOf(error)})`,
    );
  }
}

/** For an error of `withDatabase`. All others have a cause. */
function isTimeout({ cause }: Error): boolean {
  return cause === undefined;
}
