/** The transactions of a cutover at the target, and what it stores in the schema "conveyor" there. */
import postgres from "postgres";
import type { StageName } from "../../shared/contract/contract.ts";
import type { Snapshot } from "../../shared/cutover/move.ts";
import {
  connect,
  serverFault,
  type Settings,
  type Sql,
  textParameter,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { showingSql } from "../mirror/activity.ts";
import {
  adoptionOf,
  type SettingsUse,
} from "../mirror/application_settings.ts";
import { hasTable } from "../mirror/ledger_tables.ts";
import { literal } from "../mirror/sql_names.ts";
import { valueSettings } from "./source_side.ts";

/** Attempts of a statement of `cutover` that meets the mirror in a deadlock. Then the step fails. */
const cutoverDeadlocksMax = 5;

export type Transaction = postgres.TransactionSql;

/** An object that a cutover has created. The sums are set if the target prints it in another way. */
export interface Created {
  readonly key: string;
  readonly source_sum: string | null;
  readonly target_sum: string | null;
}

export interface ClaimedTable {
  readonly key: string;
  readonly mirror: string;
}

export interface Tie {
  readonly key: string;
  readonly statement: string;
}

/** The stored form. Later versions must read it. */
const tablesSql = `
  create table if not exists conveyor.cutovers (
    mirror text primary key, snapshot text not null,
    is_final boolean not null default false, sealed_at timestamptz not null default now()
  );
  create table if not exists conveyor.cutover_objects (
    key text primary key, source_sum text, target_sum text
  );
  create table if not exists conveyor.cutover_dropped (
    object text not null, definition text not null, dropped_at timestamptz not null default now()
  );
  create table if not exists conveyor.cutover_late (
    mirror text not null, place int not null, key text not null, undo text, validation text
  )`;

/** The mirror waits for this transaction, and then reads its tables again. */
export const overtakeSql = "UPDATE conveyor.mirrors SET writes = writes + 1";
/** Under these, the server prints each name with its schema. */
export const plainSql = `select ${
  Object.entries({ ...valueSettings, check_function_bodies: "off" })
    .map(([name, value]) =>
      `pg_catalog.set_config('${name}', '${value}', true)`
    )
}`;
export const replicaSql =
  `do $$ begin set local session_replication_role = replica;
  exception when insufficient_privilege then null; end $$`;
/** The guard of a proof knows the router by the lock of `showingSql`. */
const openingSql = `select ${
  showingSql("'cutover'")
}; ${replicaSql}; ${overtakeSql}; ${tablesSql}`;
/** The mirror refuses a table that is claimed under another name. */
export const sealedSuffix = " (cut over)";
const deadlock = "40P01";

export class TargetSide {
  readonly sql: Sql;
  /** The name of the stage in the ledger. */
  readonly mirror: string;
  /** Those of the application at the source. */
  settings: Settings = {};

  constructor(readonly options: SinkOptions, stage: StageName) {
    this.sql = connect(options);
    this.mirror = `${stage.pipelineId}/${stage.stageId}`;
  }

  /** The names under which the mirror claims its tables, before and after the seal. */
  get ownNames(): readonly string[] {
    return [this.mirror, this.mirror + sealedSuffix];
  }

  /** Names this server in the errors of the work. */
  answer<T>(work: Promise<T>): Promise<T> {
    return work.catch((error) => {
      throw serverFault(this.options, error);
    });
  }

  /** Returns the process that has the lock. The server frees it when a killed run's connection closes. */
  async lock(): Promise<number | undefined> {
    const { sql } = this;
    // A timeout of the user would count for all scripts of `runEach` together.
    await sql`set statement_timeout = 0`;
    // Without it, the server would first finish the index of a killed run. Not every system has it.
    await sql`set client_connection_check_interval = 500`.catch(() => {});
    const [row] = await sql`
      select pg_try_advisory_lock(hashtext('conveyor'), hashtext('cutover')) as "isTaken", (
        select max(pid) from pg_locks where locktype = 'advisory' and objid = hashtext('cutover')::oid
          and database = (select oid from pg_database where datname = current_database())
      ) as pid`;
    return row!.isTaken ? undefined : row!.pid ?? 0;
  }

  /** The script that gives a transaction its settings. A view needs the row security of its owner. */
  settingsSql(use: SettingsUse = "rows"): string {
    const more = use === "views"
      ? ["set local row_security = on", "set local lc_monetary to default"]
      : [];
    return [plainSql, ...more, ...adoptionOf(use, this.settings)].join("; ");
  }

  /** Runs each script in a transaction of its own, so none keeps its locks. All take one round trip. */
  async runEach(scripts: readonly string[], lockMs: number): Promise<void> {
    const opening =
      `${this.settingsSql()}; ${replicaSql}; set local lock_timeout = ${lockMs}`;
    const body = `declare script text; begin
      foreach script in array array[${scripts.map(literal)}]::text[] loop
        execute ${literal(opening)}; execute script; commit;
      end loop;
    end`;
    await this.sql.unsafe(`do ${literal(body)}`).simple();
  }

  /** Runs the work while the mirror waits. No trigger fires, if the user may say so. */
  async change<T>(
    work: (sql: Transaction) => Promise<T>,
    use?: SettingsUse,
  ): Promise<T> {
    const opening = `${this.settingsSql(use)}; ${openingSql}`;
    for (let attempt = 1;; attempt++) {
      try {
        return await this.sql.begin(async (sql) => {
          // The work need not wait: if this fails, so does the transaction.
          const opened = sql.unsafe(opening).simple().execute();
          const [, result] = await Promise.allSettled([opened, work(sql)]);
          await opened;
          if (result.status === "rejected") throw result.reason;
          return result.value;
        }) as T;
      } catch (error) {
        const isDeadlock = error instanceof postgres.PostgresError &&
          error.code === deadlock;
        if (!isDeadlock || attempt === cutoverDeadlocksMax) throw error;
      }
    }
  }

  async claims(): Promise<readonly ClaimedTable[]> {
    if (!await this.has("mirror_tables")) return [];
    return await this.sql<ClaimedTable[]>`
      select format('table %s.%s', nspname, relname) as key, mirror from conveyor.mirror_tables
      join pg_class c on c.oid = to_regclass(target) join pg_namespace n on n.oid = relnamespace`;
  }

  /** The keys of the tables that the mirror has set aside in their own schemas. */
  async setAside(): Promise<readonly string[]> {
    if (!await this.has("set_aside")) return [];
    const rows = await this.sql`
      select format('table %s.%s', nspname, relname) as key from conveyor.set_aside
      join pg_class c on c.oid = case kind when 'table' then to_regclass(name) end
      join pg_namespace n on n.oid = relnamespace`;
    return rows.map(({ key }) => key);
  }

  /**
   * No dump shows how the schema "conveyor" acts on the application's tables: by the foreign keys and
   * defaults of tables that were set aside, and by spare partitions. Only an empty partition is dropped.
   */
  async ties(): Promise<readonly Tie[]> {
    return await this.sql<Tie[]>`
      with own as (
        select oid, relispartition, format('conveyor.%I', relname) as name from pg_class
        where relnamespace = to_regnamespace('conveyor') and relkind in ('r', 'p') and relname !~ '^next_'
      )
      select format('fk constraint %s %s', name, conname) as key,
        format('ALTER TABLE %s DROP CONSTRAINT %I', name, conname) as statement
      from own join pg_constraint on conrelid = own.oid and contype = 'f' and conparentid = 0
      union all
      select format('default %s %s', name, attname), format('ALTER TABLE %s ALTER %I DROP DEFAULT', name, attname)
      from own join pg_attrdef on adrelid = own.oid join pg_attribute on attrelid = adrelid and attnum = adnum
      where not relispartition and attgenerated = '' and pg_get_expr(adbin, adrelid) ~ '^nextval'
      union all
      select 'partition ' || name, format('ALTER TABLE %1$s ADD CONSTRAINT is_empty CHECK (false); DROP TABLE %1$s', name)
      from own where relispartition and name ~ '^conveyor."?spare_'`;
  }

  async created(): Promise<readonly Created[]> {
    if (!await this.has("cutover_objects")) return [];
    return await this.sql<Created[]>`select * from conveyor.cutover_objects`;
  }

  async remember(
    sql: Pick<Sql, "unsafe" | "typed">,
    objects: readonly Pick<Created, "key">[],
  ): Promise<void> {
    await sql.unsafe(
      `insert into conveyor.cutover_objects
      select distinct * from json_populate_recordset(null::conveyor.cutover_objects, $1::text::json)
      on conflict (key) do update set source_sum = excluded.source_sum, target_sum = excluded.target_sum`,
      [textParameter(sql, JSON.stringify(objects))],
    );
  }

  /** The names that the schema "conveyor" has. */
  async takenNames(): Promise<Set<string>> {
    const rows = await this.sql`
      select typname from pg_type where typnamespace = to_regnamespace('conveyor')`;
    return new Set(rows.map(({ typname }) => typname));
  }

  /** A seal ends when an operator removes its claims, to mirror into these tables again. */
  async sealed(): Promise<
    { snapshot: Snapshot; isFinal: boolean } | undefined
  > {
    if (!await this.has("cutovers")) return undefined;
    const { mirror } = this;
    const [row] = await this.sql`
      select snapshot, is_final from conveyor.cutovers where mirror = ${mirror}
        and exists(select from conveyor.mirror_tables where mirror = ${
          mirror + sealedSuffix
        })`;
    return row && { snapshot: JSON.parse(row.snapshot), isFinal: row.is_final };
  }

  async seal(sql: Transaction, snapshot: Snapshot): Promise<void> {
    const { mirror } = this;
    await sql`delete from conveyor.cutovers where mirror = ${mirror}`;
    await sql`insert into conveyor.cutovers values (${mirror}, ${
      JSON.stringify(snapshot)
    })`;
    await sql`update conveyor.mirror_tables set mirror = ${
      mirror + sealedSuffix
    } where mirror = ${mirror}`;
  }

  async unseal(sql: Transaction): Promise<void> {
    const { mirror } = this;
    await sql`delete from conveyor.cutovers where mirror = ${mirror}`;
    await sql`update conveyor.mirror_tables set mirror = ${mirror} where mirror = ${
      mirror + sealedSuffix
    }`;
  }

  async finish(): Promise<void> {
    await this
      .sql`update conveyor.cutovers set is_final = true where mirror = ${this.mirror}`;
  }

  has(table: string): Promise<boolean> {
    return hasTable(this.sql, `conveyor.${table}`);
  }
}
