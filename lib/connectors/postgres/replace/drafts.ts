/**
 * The drafts of `replace`. A run keeps one transaction open, which holds an advisory lock and no snapshot,
 * and makes the swap in it. That keeps other runs out, also behind a pooler. It also proves that the server
 * has not restarted, which would empty an unlogged draft.
 */
import postgres from "postgres";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import { answerOf } from "../../shared/connection/session_writer.ts";
import type { Draft } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import {
  type Drafts,
  lostDraft,
  type OpenDrafts,
  otherRun,
} from "../../shared/sql/replace/draft_writer.ts";
import {
  reportEmptied,
  swapRows,
  type TableColumns,
} from "../../shared/sql/replace/swap.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import type { DraftedTable } from "../../shared/sql/replace/swap_steps.ts";
import { printSettings } from "../sink/column_types.ts";
import { type Move, moveForDraft, moveSequences } from "../sink/sequences.ts";
import { copyIn } from "../wire/copy_in.ts";
import {
  connect,
  disconnect,
  serverFault,
  serverOf,
  type Sql,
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
import { copiedKeys, readRelation, type Relation } from "./catalog.ts";
import {
  checkTables,
  firstTaken,
  firstWithRows,
  makeDrafts,
  planDrafts,
  type PlannedDraft,
  renameForMissing,
} from "./draft_tables.ts";
import { addLateKeys } from "./late_key.ts";
import { draftedTable } from "./statements.ts";

export const drafts: Drafts<SinkOptions> = {
  withRows: (tables) =>
    withDatabase(tables[0]!, (sql) => firstWithRows(sql, tables)),
  check: (tables) =>
    withDatabase(tables[0]!, (sql) => checkTables(sql, tables)),
  async open(tables, { log, feed }, prepare) {
    const isDirect = await feed?.isDirect() ?? false;
    const options = tables[0]!;
    const planned = await withDatabase(
      options,
      (sql) => planDrafts(sql, tables, isDirect),
    );
    const drafts = new PostgresDrafts(options, planned, log);
    await drafts.open(prepare).catch(async (error) => {
      await drafts.close();
      throw serverFault(options, error);
    });
    return drafts;
  },
};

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

class PostgresDrafts implements OpenDrafts {
  readonly drafts: readonly PlannedDraft[];
  readonly #log: Log;
  readonly #options: SinkOptions & TableOptions;
  readonly #client: Sql;
  #beating = new AbortController();
  /** A client that is not reserved could reconnect, and then go on without the lock. */
  #held!: postgres.ReservedSql;
  #lost: ConveyorError | undefined;
  /** True while the transaction has work, which can take any time. */
  #isBusy = false;
  #mayExist = false;

  constructor(options: SinkOptions, drafts: readonly PlannedDraft[], log: Log) {
    this.#log = log;
    this.#options = options;
    this.drafts = drafts;
    this.#client = connect(options);
  }

  async open(prepare?: () => Promise<void>): Promise<void> {
    const options = this.#options;
    await answerOf(
      serverOf(options),
      postgresSetupTimeoutMs,
      this.#lock(),
    );
    void this.#beat();
    await prepare?.();
    this.#mayExist = true;
    await withDatabase(
      options,
      (sql) => makeDrafts(sql, this.drafts, this.#log),
    ).catch(
      (error) => {
        if (!isTimeout(error)) throw error;
        throw new ConveyorError(
          error.code,
          `${error.message}. A pooler needs one more connection for each sink with "replace"`,
        );
      },
    );
  }

  requireHeld(): void {
    if (this.#lost) throw this.#lost;
  }

  async count(): Promise<readonly number[]> {
    this.requireHeld();
    this.#isBusy = true;
    const sql = this.#held;
    try {
      await sql`savepoint count`;
      const [found] = await sql.unsafe(
        `select to_json(array[${
          this.drafts.map(({ name }) => `(select count(*) from ${name})`)
        }]) as counts`,
      );
      // The lock of the draft must end, because the swap may run in the transaction of another sink.
      await sql.unsafe("rollback to count").simple();
      this.#isBusy = false;
      return found!.counts;
    } catch (error) {
      throw this.#fault(error);
    }
  }

  addKeys(): Promise<void> {
    return addLateKeys(this.drafts, this.#beating.signal);
  }

  readonly swap = async (all: readonly Draft[]): Promise<boolean> => {
    this.requireHeld();
    this.#isBusy = true;
    const sql = this.#held;
    let emptied: TableColumns;
    try {
      await sql.unsafe(swapSql).simple();
      const others = await renameForMissing(sql, all);
      const keys = others.length === 0
        ? []
        : await copiedKeys(sql, others.map(({ table }) => table));
      if (keys.length > 0) {
        await sql.unsafe(keys.map(({ drop }) => drop).join(";")).simple();
      }
      const { tables, moves } = await this.#lockedTables(others);
      emptied = await swapRows(
        tables,
        (text, input) =>
          input
            ? copyIn(sql, text, this.#piecesOf(input)).then(() => [])
            : sql.unsafe(text),
        "overriding system value",
      );
      await moveSequences(sql, moves);
      await sql.unsafe(
        [
          "set constraints all immediate",
          ...keys.map(({ add }) => add),
          `drop table if exists ${all.map(({ name }) => name)} cascade`,
        ].join(";"),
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
    if (this.#options.copied) await this.#lockAgain();
    return true;
  };

  async close(): Promise<void> {
    this.#beating.abort();
    await disconnect(this.#client);
    if (!this.#mayExist) return;
    // If this fails, the next run drops the draft.
    await withDatabase(
      this.#options,
      (sql) =>
        sql.unsafe(
          `drop table if exists ${this.drafts.map(({ name }) => name)} cascade`,
        ),
    ).catch(() => {});
  }

  async #lock(): Promise<void> {
    const sql = this.#held ??= await this.#client.reserve();
    await sql.unsafe(lockSql).simple();
    const taken = await firstTaken(sql, this.drafts);
    if (taken) throw otherRun(taken.options.table);
  }

  /** A copy changes its tables after the swap too. Its rows have arrived, so it goes on even without the lock. */
  async #lockAgain(): Promise<void> {
    this.#beating = new AbortController();
    this.#isBusy = false;
    await answerOf(
      serverOf(this.#options),
      postgresSetupTimeoutMs,
      this.#lock(),
    )
      .then(() => void this.#beat(), () => {});
  }

  /** Each side learns if the other has gone silent. A simple query also ends the last snapshot. */
  async #beat(): Promise<void> {
    const options = this.#options, { signal } = this.#beating;
    try {
      for (; !signal.aborted; await pause(draftLockBeatMs, signal)) {
        if (this.#isBusy) {
          const isFree = await withDatabase(
            options,
            async (sql) => !await firstTaken(sql, this.drafts.slice(0, 1)),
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
      this.#beating.abort(this.#lost);
      await disconnect(this.#client);
    }
  }

  /** Other writers wait from here on, and readers do not. */
  async #lockedTables(
    all: readonly Draft[],
  ): Promise<{ tables: DraftedTable[]; moves: Move[] }> {
    if (all.length === 0) return { tables: [], moves: [] };
    const relations = (part: "table" | "name") =>
      Promise.all(all.map((draft) => this.#relation(draft[part])));
    const names = (await relations("table")).map(({ name }) => name);
    await this.#held.unsafe(`lock table ${names} in share row exclusive mode`);
    const tables = await relations("table"), drafts = await relations("name");
    return {
      tables: all.map((draft, n) =>
        draftedTable(tables[n]!, drafts[n]!, draft)
      ),
      moves: tables.flatMap(({ name: table, columns }, n) =>
        columns.flatMap(({ name, sequence }) =>
          sequence
            ? moveForDraft(sequence, identifier(name), table, drafts[n]!.name)
            : []
        )
      ),
    };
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
