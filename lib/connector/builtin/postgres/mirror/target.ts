/** The target of `postgres` with `mirror: true`. It writes by its ledger, which each transaction advances. */
import type { Notice } from "../../../../data/table_change.ts";
import type { ChangeCursor } from "../../../../mirror/cursor.ts";
import type { MirrorSession } from "../../../../mirror/session.ts";
import { mirrorStop, tableLabel } from "../../../../mirror/stops.ts";
import type { MirrorTarget, TableCopy } from "../../../../mirror/target.ts";
import type { SourceTables, TableName } from "../../../contract.ts";
import {
  databaseIdOf,
  disconnect,
  serverFault,
  serverOf,
  type Sql,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { matcherOf } from "../table_patterns.ts";
import {
  claimOf,
  hasLedger,
  Ledger,
  mayBeReplica,
  requireLedgerRights,
} from "./ledger.ts";
import { PostgresCopy } from "./table_copy.ts";
import { readTarget, sqlNameOf, targetOf } from "./target_table.ts";
import { Transactions } from "./transactions.ts";

const doings = {
  table: "migrating",
  copy: "noting the old rows of",
  copied: "removing the old rows of",
};

export class PostgresTarget implements MirrorTarget {
  readonly serverName: string;
  readonly sharedWayOut = 'Use {{schema}} and {{table}} in the option "table"';
  /** Set from the first write on. */
  ledger!: Ledger;
  /** Set only during a write, because it holds the batch. */
  transactions: Transactions | undefined;
  /** True if writes fire no triggers, so foreign keys are not checked. */
  isReplica = false;
  /** Grows when the tables must be read again. */
  epoch = 0;
  /** The batches that do without COPY, because the last one met an existing row. */
  copyPause = 0;
  readonly #options: SinkOptions;
  #hasLedger = true;

  constructor(
    readonly session: MirrorSession,
    options: SinkOptions,
    readonly sql: Sql,
  ) {
    this.#options = options;
    this.serverName = serverOf(options);
  }

  labelOf(table: TableName): string {
    return `the target ${sqlNameOf(targetOf(this.#options.table, table))}`;
  }

  async check(source: SourceTables | undefined): Promise<void> {
    const { sql } = this;
    this.#hasLedger = await hasLedger(sql);
    if (!this.#hasLedger) await requireLedgerRights(sql);
    if (!source) return;
    this.isReplica = await mayBeReplica(sql);
    if (source.database !== await databaseIdOf(sql)) return;
    for (const table of source.tables) {
      const target = targetOf(this.#options.table, table);
      if (wouldRead(source, target)) throw loopStop(table, target);
    }
  }

  find(source: TableName, notice?: Notice): Promise<TableCopy> {
    return this.atNotice(this.#find(source, notice));
  }

  async write(
    changes: ChangeCursor,
    apply: () => Promise<void>,
  ): Promise<void> {
    const { origin } = changes.table;
    const transactions = this.transactions = new Transactions(this, changes);
    this.copyPause--;
    try {
      do await this.#openLedger(origin); while (
        !await transactions.attempt(apply)
      );
    } catch (error) {
      throw serverFault(this.#options, error);
    } finally {
      this.transactions = undefined;
    }
  }

  /** Lets the queries of a notice outlive the timeout. They can wait for locks, and a batch can have many. */
  atNotice<T>(work: Promise<T>): Promise<T> {
    const changes = this.transactions?.changes;
    if (!changes?.notice) return work;
    const step = `${doings[changes.notice.kind]} table ${
      tableLabel(changes.table)
    }`;
    return this.session.takeTime(step, work);
  }

  hasPassed(): boolean {
    return this.transactions!.hasPassed();
  }

  close(): Promise<void> {
    return disconnect(this.sql);
  }

  async #find(source: TableName, notice?: Notice): Promise<TableCopy> {
    const { sql } = this, name = targetOf(this.#options.table, source);
    const sqlName = sqlNameOf(name), sourceName = sqlNameOf(source);
    if (notice?.kind === "table") {
      const isWritten = sqlName === sourceName ||
        (await claimOf(sql, sourceName))?.mirror === this.session.name;
      if (isWritten && notice.database === await databaseIdOf(sql)) {
        throw loopStop(source, name);
      }
    }
    const table = await readTarget(sql, sqlName);
    const claim = this.#hasLedger ? await claimOf(sql, sqlName) : undefined;
    return new PostgresCopy(this, source, name, table, claim);
  }

  async #openLedger(origin: string): Promise<void> {
    if (this.ledger?.origin === origin && !this.ledger.isOvertaken) return;
    this.ledger = await Ledger.open(this.sql, this.session, origin);
    this.isReplica = this.ledger.isReplica;
    this.epoch++;
  }
}

function wouldRead(
  { tables, patterns, excluded }: SourceTables,
  { schema, name }: TableName,
): boolean {
  return tables.some((each) => each.schema === schema && each.name === name) ||
    matcherOf(patterns)(schema, name) && !matcherOf(excluded)(schema, name);
}

function loopStop(source: TableName, target: TableName): Error {
  return mirrorStop(
    `Cannot mirror table ${tableLabel(source)} to ${
      tableLabel(target)
    }: the source reads that table of the same database, so each change would come back without end. ` +
      'Choose another database, or a "table" that the source does not read',
  );
}
