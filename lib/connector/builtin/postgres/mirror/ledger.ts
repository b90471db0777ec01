/**
 * The state of a mirror in its target: the position of its last change, and the tables that it owns.
 * Each transaction of the mirror also updates the position, and fails if another router has written
 * since the state was read. So a late write can neither repeat nor overtake a change.
 */
import postgres from "postgres";
import type { MirrorSession } from "../../../../mirror/session.ts";
import { mirrorStop } from "../../../../mirror/stops.ts";
import {
  type Queries,
  type Sql,
  textParameter,
  textsParameter,
} from "../database.ts";
import { copyIn } from "../sink/copied_rows.ts";
import {
  postgresLockTimeoutMs,
  postgresStatementTimeoutMs,
} from "../limits.ts";
import { literal } from "./sql_names.ts";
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

/** Another router has written. Nothing was committed, and the state must be read again. */
export class Overtaken extends Error {}

/** The stored form. Later versions must read it. */
const tablesSql = `
  create table conveyor.mirrors (
    mirror text, origin text, position text not null default '',
    writes bigint not null default 0,
    primary key (mirror, origin)
  );
  create table conveyor.mirror_tables (
    target text primary key, source text not null, mirror text not null,
    id integer generated always as identity, origin text, since text, old_key text,
    lost_changes boolean not null default false
  );
  create function conveyor.set_sequences(out sequence regclass, out value bigint)
  returns setof record language plpgsql as $$
  declare used record;
  begin
    for used in
      select distinct target, attname, seqrelid, seqincrement > 0 as rises
      from conveyor.mirror_tables
      join pg_attribute on attrelid = to_regclass(target) and not attisdropped
        and atttypid::regtype in ('int2', 'int4', 'int8', 'numeric')
      join lateral (
        select objid from pg_depend
        where classid = 'pg_class'::regclass and refobjid = attrelid and refobjsubid = attnum
        union select refobjid from pg_attrdef d
        join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
        where adrelid = attrelid and adnum = attnum
      ) related(id) on true
      join pg_sequence on seqrelid = related.id
      order by 1, 2
    loop
      sequence := used.seqrelid;
      execute format(
        'select setval($1, %s(%s(%I)::bigint, (select last_value from %s))) from %s having count(*) > 0',
        case when used.rises then 'greatest' else 'least' end,
        case when used.rises then 'max' else 'min' end, used.attname, sequence, used.target
      ) into value using sequence;
      return next;
    end loop;
  end $$`;

/** A ledger of d4ace07 lacks these tables. Each user of the ledger gets the rights for them. */
const migrationTablesSql = `
  create table conveyor.table_states (id integer primary key, state jsonb not null);
  create table conveyor.set_aside (
    id integer generated always as identity primary key, at timestamptz not null default now(),
    table_id integer not null, kind text not null, name text not null, reason text not null,
    definition text
  );
  do $$ declare role oid; begin
    for role in
      select grantee from pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner)))
      where oid = 'conveyor.mirror_tables'::regclass and privilege_type = 'UPDATE'
    loop
      execute format('grant all on conveyor.table_states, conveyor.set_aside to %s',
        case role when 0 then 'public' else role::regrole::text end);
    end loop;
  end $$`;

/** The settings are local, so they also hold behind a pooler. */
const openingSql = `
  select set_config('statement_timeout', $1, true), set_config('lock_timeout', $2, true),
    set_config('idle_in_transaction_session_timeout', $3, true),
    set_config('lc_monetary', 'C', true), set_config('array_nulls', 'on', true),
    set_config('xmloption', 'content', true), set_config('row_security', 'off', true),
    set_config('jit', 'off', true),
    case current_setting('synchronous_commit')
      when 'off' then set_config('synchronous_commit', 'on', true) end`;
const roleSql = "set_config('session_replication_role', 'replica', true)";
const advanceSql = `
  with advanced as (
    update conveyor.mirrors set position = $1, writes = writes + 1
    where mirror = $2 and origin = $3 and writes = $4::bigint returning 1
  ) select 1 / count(*) as "fails if another router has written" from advanced`;

export class Ledger {
  readonly origin: string;
  position = "";
  /** True once another router has written. The ledger must then be opened again. */
  isOvertaken = false;
  /** True if writes fire no triggers, so foreign keys are not checked. */
  isReplica = false;
  readonly #sql: Sql;
  readonly #session: MirrorSession;
  #writes = 0;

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
    if (!await hasTable(sql, "conveyor.table_states")) {
      const [schema] =
        await sql`select from pg_namespace where nspname = 'conveyor'`;
      const start = schema ? "" : "create schema conveyor;";
      await createOnce(sql, "conveyor.mirrors", start + tablesSql);
      await createOnce(sql, "conveyor.table_states", migrationTablesSql);
    }
    const [row] = await sql`
      insert into conveyor.mirrors as m (mirror, origin) values (${mirror}, ${origin})
      on conflict (mirror, origin) do update set writes = m.writes returning position, writes`;
    if (row!.position < committed) {
      await sql`update conveyor.mirror_tables set lost_changes = true where mirror = ${mirror}`;
    }
    const ledger = new Ledger(sql, session, origin);
    ledger.position = row!.position;
    ledger.#writes = Number(row!.writes);
    ledger.isReplica = await mayBeReplica(sql);
    history.wrote(ledger.position);
    return ledger;
  }

  /** Runs the work in one transaction, with one round trip. */
  async commit({ position, statements, timeoutMs }: Work): Promise<void> {
    const queries = queriesOf(this.#sql, statements);
    await this.#advance(
      this.#sql,
      position,
      [this.#opening(timeoutMs)],
      queries,
    );
    for (const { arrays } of statements) arrays?.forEach(free);
  }

  /** Runs a COPY in one transaction. `reached` gives the position after the last piece. */
  async commitCopy(
    { text, pieces, statements }: Copy,
    reached: () => string,
    timeoutMs: number,
  ): Promise<void> {
    // A client that is not reserved could reconnect, and then commit nothing without an error.
    using sql = await this.#sql.reserve();
    try {
      await sql.batch([
        sql`begin`,
        this.#opening(timeoutMs),
        ...queriesOf(this.#sql, statements),
      ]);
      await copyIn(sql, text, pieces);
      await this.#advance(
        sql,
        reached(),
        [],
        [sql`commit`],
      );
    } catch (error) {
      await sql`rollback`.catch(() => {});
      throw error;
    }
  }

  /** Runs `work` in one transaction without a timeout. `work` must use only the client that it gets. */
  async transact<T>(
    position: string,
    work: (sql: Queries) => Promise<T>,
  ): Promise<T> {
    using sql = await this.#sql.reserve();
    try {
      // With this lock, no other router writes between the reads of `work` and its commit.
      const [, , [row]] = await sql.batch([
        sql`begin`,
        this.#opening(0),
        sql`select writes from conveyor.mirrors
          where mirror = ${this.#session.name} and origin = ${this.origin} for update`,
      ]);
      this.isOvertaken = Number(row?.writes) !== this.#writes;
      if (this.isOvertaken) throw new Overtaken();
      const result = await work(sql);
      await this.#advance(sql, position, [], [sql`commit`]);
      return result;
    } catch (error) {
      await sql`rollback`.catch(() => {});
      throw error;
    }
  }

  #opening(timeoutMs: number): Query {
    return this.#query(
      this.isReplica ? `${openingSql}, ${roleSql}` : openingSql,
      timeoutMs,
      // A migration that waits for its lock makes all readers of the table wait.
      timeoutMs === 0 ? postgresLockTimeoutMs : 0,
      timeoutMs || postgresStatementTimeoutMs,
    );
  }

  /** Sends the update of the position between other queries. */
  async #advance(
    sql: Pick<Sql, "batch">,
    reached: string,
    before: readonly Query[],
    after: readonly Query[],
  ): Promise<void> {
    const { name, history } = this.#session;
    const position = reached > this.position ? reached : this.position;
    const update = this.#query(
      advanceSql,
      position,
      name,
      this.origin,
      this.#writes,
    );
    await sql.batch([...before, update, ...after]).catch((error) => {
      this.isOvertaken = error.code === "22012" &&
        error.index === before.length;
      throw this.isOvertaken ? new Overtaken() : error;
    });
    this.position = position;
    this.#writes++;
    history.wrote(position);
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
  return statements.map(({ text, arrays }) =>
    sql.unsafe<postgres.Row[]>(
      text,
      arrays?.map((array) => textsParameter(sql, array)),
    )
  );
}

export function hasLedger(sql: Sql): Promise<boolean> {
  return hasTable(sql, "conveyor.mirrors");
}

/** Another mirror may run the same statements at the same time. */
async function createOnce(
  sql: Sql,
  table: string,
  statements: string,
): Promise<void> {
  if (await hasTable(sql, table)) return;
  await sql.unsafe(statements).simple().catch(async (error) => {
    if (!await hasTable(sql, table)) throw error;
  });
}

async function hasTable(sql: Sql, name: string): Promise<boolean> {
  const [row] = await sql`select to_regclass(${name}) is not null as found`;
  return row!.found;
}

export async function requireLedgerRights(sql: Sql): Promise<void> {
  const [row] = await sql`
    select coalesce(
        has_schema_privilege(to_regnamespace('conveyor'), 'create'),
        has_database_privilege(current_database(), 'create')
      ) as "mayCreate",
      format('create schema conveyor authorization %I', current_user) as mend`;
  if (row!.mayCreate) return;
  throw mirrorStop(
    'A mirror keeps its position in the schema "conveyor", and the user may not create it. ' +
      `Grant CREATE on the database, or run there: ${row!.mend}`,
  );
}

export async function claimOf(
  sql: Sql,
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
  const [claim] = await sql<Claim[]>`
    insert into conveyor.mirror_tables as t (target, source, mirror) values (${target}, ${source}, ${mirror})
    on conflict (target) do update set mirror = t.mirror returning *`;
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

export function oldKeysOf({ id }: Claim): string {
  return `conveyor.old_keys_${id}`;
}

/** The table that is built to replace the rows of the claimed one. */
export function nextTableOf({ id }: Claim): string {
  return `conveyor.next_${id}`;
}

/** Providers grant the setting in their own ways, so only a trial tells. */
export function mayBeReplica(sql: Sql): Promise<boolean> {
  return sql.unsafe(`select ${roleSql}`).then(() => true, (error) => {
    if (error instanceof postgres.PostgresError && error.code === "42501") {
      return false;
    }
    throw error;
  });
}
