/**
 * The state of a mirror in its target: the position of its last change, and the tables that it owns.
 * Each transaction of the mirror also updates the position, and fails if another router has written
 * since the state was read. So a late write can neither repeat nor overtake a change.
 */
import postgres from "postgres";
import type { MirrorSession } from "../../shared/mirror/session.ts";
import { Overtaken } from "../../shared/mirror/stops.ts";
import {
  type Queries,
  type Settings,
  type Sql,
  textParameter,
  textsParameter,
} from "../database.ts";
import { showingSql } from "./activity.ts";
import {
  adoptionOf,
  hasNotesSql,
  type SettingsUse,
  storedSettings,
} from "./application_settings.ts";
import { copyIn } from "../wire/copy_in.ts";
import {
  postgresLockTimeoutMs,
  postgresStatementTimeoutMs,
} from "../limits.ts";
import { createLedger } from "./ledger_tables.ts";
import { literal } from "./sql_names.ts";
import { guardOf } from "./table_guard.ts";
import { type Copy, free, type Statement } from "./table_statements.ts";

/** A row of `conveyor.mirror_tables`. */
export interface Claim {
  readonly id: number;
  /** Both names are quoted for SQL. */
  readonly target: string;
  readonly source: string;
  readonly mirror: string;
  /** The origin and the position of the start of the last copy. */
  readonly origin: string | null;
  readonly since: string | null;
  /** The names and types of the columns of `conveyor.old_keys_ID`, as JSON. Null if that table does not exist. */
  readonly old_key: string | null;
  /** True after the target has lost confirmed changes, until the source announces a new copy. */
  readonly lost_changes: boolean;
}

type Query = postgres.PendingQuery<postgres.Row[]>;

interface Work {
  /** If it is empty, the position stays. */
  readonly position: string;
  readonly statements: readonly Statement[];
  /** 0 for a step whose time grows with a table. */
  readonly timeoutMs: number;
}

/** The settings are local, so they also hold behind a pooler. */
const openingSql = `
  select set_config('statement_timeout', $1, true), set_config('lock_timeout', $2, true),
    set_config('idle_in_transaction_session_timeout', $3, true),
    set_config('lc_monetary', 'C', true), set_config('array_nulls', 'on', true),
    set_config('xmloption', 'content', true), set_config('row_security', 'off', true),
    set_config('jit', 'off', true), ${showingSql("$4")},
    case current_setting('synchronous_commit')
      when 'off' then set_config('synchronous_commit', 'on', true) end`;
/** Supabase allows this statement, but not the function. A block takes it outside of a transaction too. */
const roleSql = "do 'begin set local session_replication_role = replica; end'";
const advanceSql = `
  with advanced as (
    update conveyor.mirrors set position = $1, writes = writes + 1
    where mirror = $2 and origin = $3 and writes = $4::bigint returning 1
  ) select 1 / count(*) as "fails if another router has written" from advanced`;
const fenceSql = `
  select 1 / count(*) as "fails if another router has written" from (
    select from conveyor.mirrors where mirror = $1 and origin = $2 and writes = $3::bigint for share
  ) fence`;

export class Ledger {
  readonly origin: string;
  position = "";
  /** True if writes fire no triggers, so foreign keys are not checked. */
  isReplica = false;
  /** False if a transaction keeps its first snapshot. After a wait for a part, it would not see that part's rows. */
  takesParts = false;
  readonly #sql: Sql;
  readonly #session: MirrorSession;
  #writes = 0;
  /** Those of the application. `cutover` overtakes the mirror when it changes them. */
  #settings: Settings = {};
  /** The connection of a transaction that stays open. After an error, only the end of the session ends it. */
  #held: postgres.ReservedSql | undefined;

  private constructor(sql: Sql, session: MirrorSession, origin: string) {
    this.#sql = sql;
    this.#session = session;
    this.origin = origin;
  }

  static async open(
    sql: Sql,
    session: MirrorSession,
    origin: string,
  ): Promise<Ledger> {
    const { name: mirror, history } = session;
    // A restored target has a lower position than the mirror's last known write.
    const committed = await history.load(origin);
    await createLedger(sql);
    const ledger = new Ledger(sql, session, origin);
    const [row] = await ledger.#query(
      `insert into conveyor.mirrors as m (mirror, origin) values ($1, $2)
      on conflict (mirror, origin) do update set writes = m.writes
      returning position, writes, current_setting('transaction_isolation') as isolation,
        ${hasNotesSql} as "hasNotes"`,
      mirror,
      origin,
    );
    if (row!.position < committed) {
      await sql`update conveyor.mirror_tables set lost_changes = true where mirror = ${mirror}`;
    }
    if (row!.hasNotes) ledger.#settings = await storedSettings(sql, mirror);
    ledger.position = row!.position;
    ledger.#writes = Number(row!.writes);
    ledger.takesParts = row!.isolation === "read committed";
    ledger.isReplica = await mayBeReplica(sql);
    history.wrote(ledger.position);
    return ledger;
  }

  /** The client for all queries. It has only one connection. */
  get sql(): Queries {
    return this.#held ?? this.#sql;
  }

  /** Until `release`, the transactions of the other methods are savepoints of one transaction. */
  async hold(): Promise<void> {
    if (this.#held) return;
    const sql = this.#held = await this.#sql.reserve();
    // A refusal at the commit could not be traced to its change.
    await sql.batch([sql`begin`, sql`set constraints all immediate`]);
  }

  async release(): Promise<void> {
    using sql = this.#held;
    if (!sql) return;
    this.#held = undefined;
    // After a failed query, a commit alone would roll back without an error.
    await sql.batch([sql`select`, sql`commit`]);
    this.#session.history.wrote(this.position);
  }

  /** Runs the work in one transaction, with one round trip. */
  async commit({ position, statements, timeoutMs }: Work): Promise<void> {
    const opening = this.#opening(timeoutMs);
    const queries = queriesOf(this.#sql, statements);
    await (this.#held
      ? this.#transaction((sql, begin, end) =>
        this.#advance(sql, position, [begin, ...opening], [...queries, end])
      )
      : this.#advance(this.#sql, position, opening, queries));
    for (const { arrays } of statements) arrays?.forEach(free);
  }

  /** Runs a COPY in one transaction. `reached` gives the position after the last piece. */
  commitCopy(
    copy: Copy,
    reached: () => string,
    timeoutMs: number,
  ): Promise<void> {
    return this.#transaction((sql, begin, end) =>
      this.#copy(
        sql,
        [begin, ...this.#opening(timeoutMs)],
        copy,
        () => this.#advance(sql, reached(), [], [end]),
      )
    );
  }

  /**
   * Writes more copied rows of the present position, on any connection. Such parts commit in any order, so they do not
   * count as writes. They share a lock at their end, for which the next write of any router waits.
   */
  async commitPart(
    client: Sql,
    work: Copy | readonly Statement[],
    timeoutMs: number,
  ): Promise<void> {
    using sql = await client.reserve();
    const opening = [sql`begin`, ...this.#opening(timeoutMs)];
    const commit = (before: readonly Query[] = []) =>
      this.#fenced(sql, before, [fenceSql], [sql`commit`]);
    try {
      await ("pieces" in work
        ? this.#copy(sql, opening, work, commit)
        : commit([...opening, ...queriesOf(this.#sql, work)]));
    } catch (error) {
      await sql`rollback`.catch(() => {});
      throw error;
    }
  }

  /** Runs `work` in one transaction without a timeout. `work` must use only the client that it gets. */
  transact<T>(
    position: string,
    work: (sql: Queries) => Promise<T>,
  ): Promise<T> {
    return this.#transaction(async (sql, begin, end) => {
      // With this lock, no other router writes between the reads of `work` and its commit.
      const results = await sql.batch([
        begin,
        // The bound of a partition can lack the zone that the target's column has. `cutover` mends such a column.
        sql`set local time zone 'UTC'`,
        ...this.#opening(0, "casts"),
        this.#query(
          "select writes from conveyor.mirrors where mirror = $1 and origin = $2 for update",
          this.#session.name,
          this.origin,
        ),
      ]);
      const [row] = results.at(-1) as postgres.Row[];
      if (Number(row?.writes) !== this.#writes) throw new Overtaken();
      const result = await work(sql);
      await this.#advance(sql, position, [], [end]);
      return result;
    });
  }

  /** `work` sends `begin` and `end` together with its own queries. */
  async #transaction<T>(
    work: (sql: postgres.ReservedSql, begin: Query, end: Query) => Promise<T>,
  ): Promise<T> {
    // A client that is not reserved could reconnect, and then commit nothing without an error.
    using own = this.#held ? undefined : await this.#sql.reserve();
    const sql = own ?? this.#held!;
    try {
      return await (own
        ? work(sql, sql`begin`, sql`commit`)
        : work(sql, sql`savepoint step`, sql`release step`));
    } catch (error) {
      const undo = own ? "rollback" : "rollback to step; release step";
      await sql.unsafe(undo).simple().catch(() => {});
      throw error;
    }
  }

  async #copy(
    sql: postgres.ReservedSql,
    opening: readonly Query[],
    { text, pieces, statements }: Copy,
    commit: () => Promise<void>,
  ): Promise<void> {
    const opened = sql.batch([...opening, ...queriesOf(this.#sql, statements)])
      .then(() => {});
    // The server stores the rows meanwhile. Only an open transaction gets their end.
    const data = async function* () {
      yield* pieces;
      await opened;
    };
    const copied = copyIn(sql, text, data(), commit);
    await Promise.allSettled([opened, copied]);
    await opened;
    await copied;
  }

  #opening(timeoutMs: number, use: SettingsUse = "rows"): Query[] {
    const opening = this.#query(
      openingSql,
      timeoutMs,
      // A migration that waits for its lock makes all readers of the table wait.
      timeoutMs === 0 ? postgresLockTimeoutMs : 0,
      timeoutMs || postgresStatementTimeoutMs,
      this.#session.name,
    );
    const more = [
      ...this.isReplica ? [roleSql] : [],
      ...adoptionOf(use, this.#settings),
    ];
    return [opening, ...more.map((text) => this.#query(text))];
  }

  /** Sends the update of the position between other queries. */
  async #advance(
    sql: Pick<Sql, "batch">,
    reached: string,
    before: readonly Query[],
    after: readonly Query[],
  ): Promise<void> {
    const position = reached > this.position ? reached : this.position;
    await this.#fenced(sql, before, [advanceSql, position], after);
    this.position = position;
    this.#writes++;
    if (!this.#held) this.#session.history.wrote(position);
  }

  /** The last three parameters of the fence name the ledger's row, as this router knows it. */
  async #fenced(
    sql: Pick<Sql, "batch">,
    before: readonly Query[],
    fence: readonly [text: string, ...values: string[]],
    after: readonly Query[],
  ): Promise<void> {
    const { name } = this.#session;
    const query = this.#query(...fence, name, this.origin, this.#writes);
    await sql.batch([...before, query, ...after]).catch((error) => {
      const isOvertaken = error.code === "22012" &&
        error.index === before.length;
      throw isOvertaken ? new Overtaken() : error;
    });
  }

  #query(text: string, ...values: readonly unknown[]): Query {
    const sql = this.#sql;
    return sql.unsafe(
      text,
      values.map((each) => textParameter(sql, `${each}`)),
    );
  }
}

export function queriesOf(
  sql: Queries,
  statements: readonly Statement[],
): Query[] {
  return [...statements, ...guardOf(statements)].map(({ text, arrays }) =>
    sql.unsafe<postgres.Row[]>(
      text,
      arrays?.map((array) => textsParameter(sql, array)),
    )
  );
}

export async function claimOf(
  sql: Queries,
  target: string,
): Promise<Claim | undefined> {
  const [claim] = await sql<Claim[]>`
    select * from conveyor.mirror_tables where target = ${
      textParameter(sql, target)
    }`;
  return claim;
}

export async function takeClaim(
  sql: Queries,
  target: string,
  source: string,
  mirror: string,
): Promise<Claim> {
  const [claim] = await sql.unsafe<Claim[]>(
    `insert into conveyor.mirror_tables as t (target, source, mirror) values ($1, $2, $3)
    on conflict (target) do update set mirror = t.mirror returning *`,
    [target, source, mirror].map((each) => textParameter(sql, each)),
  );
  return claim!;
}

/** The statement that gives a claim these values. */
export function claimUpdate(
  { target }: Claim,
  change: Partial<Claim>,
): string {
  const settings = Object.entries(change).map(([name, value]) =>
    `${name} = ${typeof value === "string" ? literal(value) : value}`
  );
  return `update conveyor.mirror_tables set ${settings} where target = ${
    literal(target)
  }`;
}

/** An earlier target of the table gets no more changes, also if the option "table" names it again. */
export function twinsUpdate({ id, mirror, source }: Claim): string {
  return `update conveyor.mirror_tables set lost_changes = true
    where mirror = ${literal(mirror)} and source = ${
      literal(source)
    } and id <> ${id}`;
}

export function oldKeysOf({ id }: Claim): string {
  return `conveyor.old_keys_${id}`;
}

/** The table that is built to replace the rows of the claimed one. */
export function nextTableOf({ id }: Claim): string {
  return `conveyor.next_${id}`;
}

/** Providers grant the setting in their own ways, so only a trial tells. */
export function mayBeReplica(sql: Sql): Promise<boolean> {
  return sql.unsafe(roleSql).then(() => true, (error) => {
    if (error instanceof postgres.PostgresError && error.code === "42501") {
      return false;
    }
    throw error;
  });
}
