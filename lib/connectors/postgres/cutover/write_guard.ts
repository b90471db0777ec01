/**
 * Notes each write to the proven tables of a target. Its triggers fire once for a statement, and refuse nothing:
 *
 *   the mirror upserts 500 rows of orders     (orders, PID 71, is_own)  statements + 2, rows + 500
 *   a user updates the partition orders_2026  (orders_2026, PID 93)     statements + 1, so orders is verified again
 *
 * A transaction is the router's if it has the lock of `showingSql`. The triggers are
 * ALWAYS, so they see the writes of a replica, and no mirror takes them for the application's.
 */
import { inTime } from "../../../base/pause.ts";
import type { Guard } from "../../shared/cutover/move.ts";
import { wordsOf } from "../database.ts";
import { postgresLockTimeoutMs } from "../limits.ts";
import { literal, shortName } from "../mirror/sql_names.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { rowNumberName } from "../../../core/records/table_change.ts";
import { cutoverLockTimeoutMs } from "./limits.ts";
import { guardTrigger } from "./schema/objects.ts";
import type { TargetSide } from "./target_side.ts";

const events = { insert: "new", update: "new", delete: "old", truncate: "" };
const routersSql =
  `select pid from pg_locks where locktype = 'advisory' and classid = hashtext('conveyor mirror')::oid`;
/** The writes of a logical subscription fire no statement trigger, so its table `m` counts as unguarded. */
const isSubscribed =
  "exists(select from pg_subscription_rel where srrelid = m.oid)";

export class WriteGuard {
  readonly #target: TargetSide;
  /** The function and its table have this name. */
  readonly #name: string;
  /**
   * The relations through which a statement can reach the rows of each mirrored table: itself, its partitions and its
   * parents. `triggers` is empty unless the guard is whole.
   */
  readonly #membersSql: string;

  constructor(target: TargetSide) {
    this.#target = target;
    this.#name = `conveyor.${identifier(shortName(`guard ${target.mirror}`))}`;
    this.#membersSql = `
      select array_to_string(parse_ident(source), '.') as name, m.oid, m.relfilenode,
        format('%s.%I', m.relnamespace::regnamespace, m.relname) as "sqlName",
        m.relkind <> 'f' and pg_has_role(m.relowner, 'usage') and not ${isSubscribed} as "mayGuard", coalesce((
          select md5(string_agg(concat_ws(' ', g.oid, g.xmin, f.xmin), ',' order by g.oid))
          from pg_trigger g join pg_proc f on f.oid = tgfoid
          where not ${isSubscribed} and tgrelid = m.oid and tgenabled = 'A' and tgfoid = to_regprocedure(${
            literal(`${this.#name}()`)
          })
          having count(*) = ${Object.keys(events).length}
        ), '') as triggers
      from conveyor.mirror_tables join pg_class t on t.oid = to_regclass(target), lateral (
        with recursive parents(id) as (select t.oid union select inhparent from parents join pg_inherits on inhrelid = id)
        table parents union select relid from pg_partition_tree(t.oid)
      ) family join pg_class m on m.oid = family.id
      where mirror in (${target.ownNames.map(literal)})
        and not exists(select from pg_attribute where attrelid = t.oid and attname = '${rowNumberName}')`;
  }

  /** Each table waits for its open writers. A table that the user does not own stays without a guard. */
  async create(): Promise<void> {
    const target = this.#target, name = this.#name;
    const bare = await target.sql.unsafe(`
      select distinct "sqlName" from (
        select *, bool_and("mayGuard") over (partition by name) as "isWhole" from (${this.#membersSql}) m
      ) m where triggers = '' and "isWhole"`);
    const triggersOf = (table: string) =>
      Object.entries(events).map(([event, rows]) => {
        const trigger = `${guardTrigger}${event}`;
        return `drop trigger if exists ${trigger} on ${table};
          create trigger ${trigger} after ${event} on ${table} ${
            rows && `referencing ${rows} table as written`
          }
            for each statement execute function ${name}();
          alter table ${table} enable always trigger ${trigger}`;
      }).join(";");
    // In a transaction of the mirror, a trigger of the target's own is another writer.
    const body = `declare written_rows bigint = 0; begin
      if tg_op <> 'TRUNCATE' then select count(*) into written_rows from written; end if;
      insert into ${name} as noted values (tg_relid, pg_backend_pid(),
        pg_trigger_depth() = 1 and pg_backend_pid() in (${routersSql}), 1, written_rows)
      on conflict (relation, pid, is_own) do update set statements = noted.statements + 1, rows = noted.rows + written_rows;
      return null;
    end`;
    await target.runEach([
      `create table if not exists ${name} (
        relation oid, pid int, is_own boolean, statements bigint, rows bigint, primary key (relation, pid, is_own));
      create or replace function ${name}() returns trigger language plpgsql
        security definer set search_path = pg_catalog, pg_temp as ${
          literal(body)
        }`,
      ...bare.map(({ sqlName }) => triggersOf(sqlName)),
    ], cutoverLockTimeoutMs);
  }

  async read(): Promise<Guard> {
    const { sql } = this.#target;
    const noted = await this.#exists()
      ? this.#name
      : "(select 0::oid relation, true is_own, 0 statements, 0 as rows)";
    // A transaction that ends between the two looks is in the notes.
    const [locks] = await sql.unsafe(`
      select array(select relation from pg_locks where mode = 'RowExclusiveLock' and relation is not null
        and database = (select oid from pg_database where datname = current_database())
        and coalesce(pid, 0) not in (${routersSql} and pid is not null))::text as held`);
    const [guard] = await sql.unsafe<Guard[]>(`
      select (select coalesce(sum(rows), 0)::float8 from ${noted} n where is_own) as "changedRows",
        coalesce(json_object_agg(name, to_jsonb(t) - 'name'), '{}') as tables
      from (
        select name, json_object_agg(oid, triggers) as triggers, bool_or(oid = any(${
          literal(locks!.held)
        }::oid[])) as "isHeld",
          md5(string_agg(concat_ws(' ', oid, relfilenode, (
            select sum(statements) from ${noted} n where relation = m.oid and not is_own
          )), ',' order by oid)) as writes
        from (${this.#membersSql}) m group by name
      ) t`);
    return guard!;
  }

  /** It waits only briefly for a reader, because the application may run already. */
  async remove(
    isExpected: boolean,
    answerMs = cutoverLockTimeoutMs,
  ): Promise<string[]> {
    const target = this.#target, name = this.#name;
    const rest =
      `DROP FUNCTION IF EXISTS ${name} CASCADE; DROP TABLE IF EXISTS ${name};`;
    const exists = await inTime(answerMs, this.#exists()).catch(() => {});
    if (!(exists ?? isExpected)) return [];
    if (!exists) {
      return [
        `The target does not answer, so the triggers of "cutover --prepare --verify before" may stay. They refuse no write. Run at the target: ${rest}`,
      ];
    }
    try {
      const tables = await target.sql.unsafe(`
        select string_agg(format('drop trigger %I on %s.%I', tgname, relnamespace::regnamespace, relname), ';') as script
        from pg_trigger join pg_class c on c.oid = tgrelid
        where tgfoid = to_regprocedure(${
          literal(`${name}()`)
        }) and pg_has_role(relowner, 'usage') group by c.oid`);
      await target.runEach(
        [...tables.map(({ script }) => script), rest],
        postgresLockTimeoutMs,
      );
      return [];
    } catch (error) {
      return [
        `Cannot remove the triggers of the proof: ${
          wordsOf(error)
        }. They refuse no write. Run at the target: ${rest}`,
      ];
    }
  }

  #exists(): Promise<boolean> {
    return this.#target.has(this.#name.slice("conveyor.".length));
  }
}
