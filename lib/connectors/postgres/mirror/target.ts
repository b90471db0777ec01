/** The target of `postgres` with `mirror: true`. It writes by its ledger, which each transaction advances. */
import type postgres from "postgres";
import type {
  Notice,
  TableNotice,
} from "../../../core/records/table_change.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { idOf } from "../../shared/mirror/migrations/descriptions.ts";
import type { MigrationStep } from "../../shared/mirror/migrations/steps.ts";
import { requireOwnable } from "../../shared/mirror/owners.ts";
import type { MirrorSession } from "../../shared/mirror/session.ts";
import {
  mirrorStop,
  tableLabel,
  TableWait,
} from "../../shared/mirror/stops.ts";
import type { MirrorTarget, TableCopy } from "../../shared/mirror/target.ts";
import type {
  SourceTables,
  TableName,
} from "../../shared/contract/contract.ts";
import {
  databaseIdOf,
  disconnect,
  type Queries,
  serverFault,
  serverOf,
  type Sql,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { migrationAdvice, userOf } from "./advice.ts";
import { Alteration, isRefusal, shownWords } from "./alteration.ts";
import { LineWrites } from "./copied_lines.ts";
import { fittingText } from "./fitting.ts";
import { requireSameFitting, requireZone } from "./fitting_check.ts";
import { KnownDestinations } from "./known_destinations.ts";
import { claimOf, Ledger, mayBeReplica, takeClaim } from "./ledger.ts";
import { hasLedger, hasTable, requireLedgerRights } from "./ledger_tables.ts";
import { canLift, liftKeys } from "./lifted_keys.ts";
import { isWriting } from "./activity.ts";
import { triggerWarnings } from "./own_triggers.ts";
import {
  type Destination,
  isClaimedBy,
  readDestinations,
} from "./destination.ts";
import { awaitRebuild } from "./rebuild.ts";
import type { Refusals } from "./refusals.ts";
import { PostgresPendingTransaction } from "./pending_transaction.ts";
import { sqlNameOf, targetOf } from "./sql_names.ts";
import { runStep } from "./steps.ts";
import { PostgresCopy } from "./table_copy.ts";
import { renameTable } from "./table_rename.ts";
import {
  including,
  saveState,
  stateOf,
  type TableState,
} from "./table_state.ts";
import type { TargetTable } from "./target_table.ts";
import { provideTypes } from "./target_types.ts";
import { loopStop, misfitStop, wouldRead } from "./target_stops.ts";
import { Transactions } from "./transactions.ts";
import { typesOf } from "./type_plan.ts";

const doings = {
  table: "migrating",
  copy: "noting the old rows of",
  copied: "removing the old rows of",
  commit: "writing",
};

/** Makes the error for a refusal of the server. `reason` ends with the way out. */
export type Stop = (reason: string, refusal: postgres.PostgresError) => Error;

export class PostgresTarget implements MirrorTarget {
  readonly serverName: string;
  readonly sharedWayOut: string;
  readonly setsRowsAside = true;
  /** Set from the first write on. */
  ledger!: Ledger;
  /** Set only during a write, because it holds the batch. */
  transactions: Transactions | undefined;
  /** Each write begins without knowledge. At `apply`, the tables of the source are ahead. */
  known: KnownDestinations = this.#knownAtRest();
  /** True if writes fire no triggers, so foreign keys are not checked. */
  isReplica = false;
  /** Grows when the tables must be read again. */
  epoch = 0;
  /** The batches that do without COPY, because the last one met an existing row. */
  copyPause = 0;
  readonly pendingTransaction: PostgresPendingTransaction =
    new PostgresPendingTransaction(this);
  readonly lines: LineWrites;
  readonly #client: Sql;
  #hasLedger = true;
  /** Set at `apply`. */
  #source: SourceTables | undefined;

  constructor(
    readonly session: MirrorSession,
    readonly options: SinkOptions,
    client: Sql,
    readonly refusals: Refusals = new Map(),
  ) {
    this.#client = client;
    this.lines = new LineWrites(client, options, session);
    this.serverName = serverOf(options);
    this.sharedWayOut = 'Use {{schema}} and {{table}} in the option "table"' +
      (options.lower_case ? ', or remove "lower_case"' : "");
  }

  readonly nameOf = (source: TableName): TableName =>
    targetOf(this.options, source);

  get sql(): Queries {
    return this.ledger?.sql ?? this.#client;
  }

  get stopsAtMisfit(): boolean {
    return this.options.on_misfit === "stop";
  }

  /** True if a rule that the source has dropped stays until it refuses a row. */
  keepsRules({ isInherited }: TableState): boolean {
    const { dropped_rules } = this.options;
    return dropped_rules ? dropped_rules === "keep" : isInherited;
  }

  labelOf(table: TableName): string {
    return `the target ${sqlNameOf(this.nameOf(table))}`;
  }

  async check(source: SourceTables | undefined): Promise<string[]> {
    const sql = this.#client;
    this.#hasLedger = await hasLedger(sql);
    if (!this.#hasLedger) await requireLedgerRights(sql);
    else if (await hasTable(sql, "conveyor.table_states")) {
      await requireSameFitting(sql, this.session.name, this.options);
    }
    await requireZone(sql, this.options);
    if (!source) return [];
    this.#source = source;
    this.isReplica = await mayBeReplica(sql);
    const isSameDatabase = source.database === await databaseIdOf(sql);
    for (const table of isSameDatabase ? source.tables : []) {
      const target = this.nameOf(table);
      if (wouldRead(source, target)) throw loopStop(table, target);
    }
    return triggerWarnings(sql, source.tables, this.nameOf, this.isReplica);
  }

  find(source: TableName, notice?: Notice): Promise<TableCopy> {
    return this.atNotice(this.#find(source, notice));
  }

  async write(
    changes: ChangeCursor,
    apply: () => Promise<void>,
  ): Promise<void> {
    const { origin } = changes.table, { waits } = this.session;
    const transactions = this.transactions = new Transactions(this, changes);
    this.known = new KnownDestinations(
      this,
      () => changes.tablesAhead().filter((it) => !waits.get(idOf(it))),
    );
    this.copyPause--;
    try {
      await this.openLedger(origin);
      while (!await transactions.attempt(apply));
    } catch (error) {
      throw this.fault(error);
    } finally {
      this.transactions = undefined;
      this.known = this.#knownAtRest();
    }
  }

  async openLedger(origin: string): Promise<void> {
    if (this.ledger?.origin === origin) return;
    const ledger = await Ledger.open(this.#client, this.session, origin);
    await requireSameFitting(ledger.sql, this.session.name, this.options);
    this.ledger = ledger;
    this.isReplica = this.ledger.isReplica;
    this.forgetTables();
  }

  fault(error: unknown): Error {
    return serverFault(this.options, error);
  }

  migrate(
    changes: ChangeCursor,
    step: MigrationStep,
  ): Promise<"done" | "copy"> {
    // A step can reach other tables, by inheritance and by foreign keys.
    this.forgetTables();
    return this.atNotice(this.#migrate(changes, step));
  }

  /** All tables must be read again. */
  forgetTables(): void {
    this.epoch++;
    this.known.clear();
  }

  async placeOf(source: TableName): Promise<Destination> {
    return (await this.placesOf([source]))[0]!;
  }

  /** Reads the destinations as they are now. */
  async placesOf(sources: readonly TableName[]): Promise<Destination[]> {
    await this.transactions?.commitNotices();
    const ledger = this.ledger
      ? "open"
      : this.#hasLedger
      ? "closed"
      : "missing";
    const wanted = sources.map((source) => ({
      source,
      name: this.nameOf(source),
    }));
    return await readDestinations(this.sql, wanted, this.session.name, ledger);
  }

  /**
   * Runs `work` in one transaction, which claims the destination. If the server refuses it, `stop` makes the error.
   * By default only this table then waits.
   */
  async alter<T>(
    destination: Destination,
    position: string,
    work: (alteration: Alteration) => Promise<T>,
    stop: Stop = (reason) => new TableWait(destination.source, reason),
  ): Promise<T> {
    const { source, name } = destination,
      { name: mirror, stage } = this.session;
    let alteration: Alteration | undefined;
    await this.transactions!.commit();
    // The work can reach other tables, such as partitions.
    this.known.clear();
    try {
      const result = await this.ledger.transact(position, async (sql) => {
        const claim = destination.claim ??
          await takeClaim(sql, sqlNameOf(name), sqlNameOf(source), mirror);
        const state = await stateOf(sql, claim);
        alteration = new Alteration(sql, name, claim, state);
        const fitting = fittingText(this.options);
        if (state.fitting !== fitting) alteration.state = { ...state, fitting };
        const result = await work(alteration);
        const isNew = alteration.state.rebuild && !state.rebuild;
        if (isNew && this.stopsAtMisfit) throw misfitStop(source);
        if (alteration.state !== state) {
          await saveState(sql, claim, alteration.state);
        }
        return result;
      });
      alteration!.report(stage.log);
      return result;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const advice = await migrationAdvice(
        this.sql,
        destination.table,
        error,
        alteration?.advice,
      );
      throw stop(`${shownWords(error)}. ${advice}`, error);
    }
  }

  /** Asks for a copy that builds the table again. Until then the table keeps its rows as they are. The `retyped` columns get the source's types. */
  async skipUntilCopy(
    { table }: ChangeCursor,
    reason: string,
    ...retyped: string[]
  ): Promise<void> {
    const { session } = this;
    await this.transactions!.commit();
    await session.requestCopy(table);
    await this.alter(await this.placeOf(table), "", (alteration) => {
      const { state } = alteration;
      alteration.state = {
        ...state,
        retyped: including(state.retyped, ...retyped),
      };
      return awaitRebuild(alteration);
    });
    this.forgetTables();
    session.stage.log.warn(
      `Copying table ${tableLabel(table)} again: the target ${reason}`,
    );
  }

  /** Changes of different tables do not arrive in the order that foreign keys need. */
  async requireNoTriggers(table: TargetTable | undefined): Promise<void> {
    if (this.isReplica || !table?.hasTriggers) return;
    const lifts = await canLift(this.sql, table);
    if (lifts && this.#liftsKeys && !this.ledger) return;
    throw mirrorStop(
      `Table ${table.sqlName} of the target has foreign keys or triggers, which must not act on a copy. ` +
        (lifts ? "For a cutover, set foreign_keys: at_switch. Or run" : "Run") +
        ` there as a superuser: grant set on parameter session_replication_role to ${await userOf(
          this.sql,
        )}`,
    );
  }

  /** At `apply`, the checks that rows of this table break at the source. */
  brokenChecks({ schema, name }: TableName): readonly string[] {
    return this.#source?.tables.find((each) =>
      each.schema === schema && each.name === name
    )?.brokenChecks ?? [];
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

  get position(): string {
    return this.transactions!.position;
  }

  hasPassed(): boolean {
    return this.transactions!.hasPassed();
  }

  isWorking(): Promise<boolean> {
    return isWriting(this.options, this.session.name);
  }

  async close(): Promise<void> {
    await Promise.all([disconnect(this.#client), this.lines.close()]);
  }

  async #find(source: TableName, notice?: Notice): Promise<TableCopy> {
    const { sql } = this, name = this.nameOf(source);
    const sqlName = sqlNameOf(name), sourceName = sqlNameOf(source);
    if (
      notice?.kind === "table" &&
      notice.database === await this.known.databaseId()
    ) {
      const isWritten = sqlName === sourceName ||
        (await claimOf(sql, sourceName))?.mirror === this.session.name;
      if (isWritten) throw loopStop(source, name);
    }
    const destination = await this.known.get(source), { table } = destination;
    if (this.transactions && this.#liftsKeys && table?.hasTriggers) {
      // After a switch, the keys are the application's.
      await requireOwnable(this.session, new PostgresCopy(this, destination));
      await this.transactions.commit();
      await liftKeys(this.ledger, table, this.session);
      this.forgetTables();
    }
    return new PostgresCopy(this, await this.known.get(source));
  }

  get #liftsKeys(): boolean {
    return this.options.foreign_keys === "at_switch" && !this.isReplica;
  }

  #knownAtRest(): KnownDestinations {
    return new KnownDestinations(this, () => this.#source?.tables ?? []);
  }

  async #migrate(
    { table: source, notice: given }: ChangeCursor,
    step: MigrationStep,
  ): Promise<"done" | "copy"> {
    if (step.kind === "rename table") {
      return renameTable(this, step).then(() => "done");
    }
    const destination = await this.placeOf(source),
      notice = given as TableNotice;
    if (!destination.table || !isClaimedBy(destination, this.session.name)) {
      return "done";
    }
    // The refused work has the table's earlier form.
    this.refusals.delete(destination.claim!.id);
    if (step.kind === "drop partition") {
      if (step.keepsRows) return "done";
      await this.requireNoTriggers(destination.table);
    }
    if (step.kind === "empty column") {
      await this.requireNoTriggers(destination.table);
    }
    const isCopied = step.kind === "retype" && !step.keepsValues;
    if (step.kind === "retype" || step.kind === "add column") {
      const types = typesOf(
        step.kind === "retype" ? step.to : step.column,
        notice.types,
      );
      await provideTypes(this, destination, types, isCopied ? "equal" : "hold");
    }
    const { nameOf, options } = this,
      keepsRules = this.keepsRules(destination.state);
    return await this.alter(destination, "", async (alteration) => {
      const table = await alteration.table();
      const scene = { source, notice, table, nameOf, keepsRules, options };
      return runStep(alteration, scene, step);
    });
  }
}
