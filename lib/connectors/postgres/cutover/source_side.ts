/** What a cutover reads at the source. It changes nothing there. */
import type { Activity, Snapshot } from "../../shared/cutover/move.ts";
import { connect, serverFault, type Sql } from "../database.ts";
import { type SequenceValue, unionOf } from "../counters.ts";
import type { SourceOptions } from "../definition.ts";
import { cutoverLockTimeoutMs, cutoverPieceBytes } from "./limits.ts";

/** A table that is no partition. */
export interface SourceRelation {
  /** Both are without quotes. */
  readonly schema: string;
  readonly name: string;
  readonly sqlName: string;
  /** Follows FROM in a query. */
  readonly from: string;
  /** The columns that are not generated, without quotes. */
  readonly columns: readonly string[];
  /** True if the user's own publication has the table. */
  readonly isPublished: boolean;
  readonly hasFilter: boolean;
  readonly hasColumnList: boolean;
}

/** These make the text of a value mean the same on both servers. */
export const valueSettings = {
  search_path: "",
  DateStyle: "ISO",
  IntervalStyle: "postgres",
  TimeZone: "UTC",
  extra_float_digits: "3",
  lc_monetary: "C",
  xmloption: "content",
  array_nulls: "on",
  standard_conforming_strings: "on",
  statement_timeout: "0",
  lock_timeout: `${cutoverLockTimeoutMs}`,
  idle_in_transaction_session_timeout: "0",
  row_security: "off",
  // The server would compile a query of a large catalog for seconds.
  jit: "off",
} as const;

const skipped = "conveyor.left_out";
const isSeen = (schema: string, name: string) => `
  not (select coalesce(current_setting('${skipped}', true), '[]')::jsonb) ?| array[${schema}, ${schema} || '.' || ${name}]`;
/** The relations `c` of the application, with their schemas `n`. */
export const ownRelations = `
  pg_class c join pg_namespace n on n.oid = relnamespace
  where nspname !~ '^(pg_|(information_schema|conveyor)$)' and ${
    isSeen("nspname", "relname")
  } and not exists(
    select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')`;
const sqlName = "format('%I.%I', nspname, relname)";

export class SourceSide {
  readonly sql: Sql;

  constructor(readonly options: SourceOptions) {
    this.sql = connect(options, valueSettings);
  }

  /** Names this server in the errors of the work. */
  answer<T>(work: Promise<T>): Promise<T> {
    return work.catch((error) => {
      throw serverFault(this.options, error);
    });
  }

  async tables(): Promise<readonly SourceRelation[]> {
    return await this.sql.unsafe<SourceRelation[]>(
      `with published as materialized (
        select schemaname, tablename, to_jsonb(t) ->> 'rowfilter' as filter, to_jsonb(t) -> 'attnames' as names
        from pg_publication_tables t where pubname = $1
      ), own as (
        select nspname as schema, relname as name, ${sqlName} as "sqlName",
          case relkind when 'r' then 'only ' else '' end || ${sqlName} as "from",
          to_json(array(
            select attname from pg_attribute
            where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '' order by attnum
          )) as columns
        from ${ownRelations} and relkind in ('r', 'p') and not relispartition
      )
      select own.*, tablename is not null as "isPublished", filter is not null as "hasFilter",
        coalesce(not names @> columns::jsonb, false) as "hasColumnList"
      from own left join published on schemaname = schema and tablename = name order by 1, 2`,
      [this.options.publication ?? ""],
    );
  }

  /** Also true if row security, or a missing right, could hide rows. */
  hasRows({ from }: Pick<SourceRelation, "from">): Promise<boolean> {
    return this.sql.unsafe(`select from ${from} limit 1`).then(
      ({ length }) => length > 0,
      (error) => error.code === "42501" || Promise.reject(error),
    );
  }

  /** The names in SQL of the materialized views that have rows. */
  async filledViews(): Promise<Set<string>> {
    const rows = await this.sql.unsafe(
      `select ${sqlName} as name from ${ownRelations} and relkind = 'm' and relispopulated`,
    );
    return new Set(rows.map(({ name }) => name));
  }

  /** From now on, this connection does not see these schemas and relations: "auth", "public.logs". */
  async skip(names: readonly string[]): Promise<void> {
    await this.sql`select set_config(${skipped}, ${
      JSON.stringify(names)
    }, false)`;
  }

  /** What pg_dump would bring, and a cutover does not. */
  async warnings(): Promise<string[]> {
    const rows = await this.sql`
      select format('The target does not get the subscription %I', subname) as text from pg_subscription
      where subdbid = (select oid from pg_database where datname = current_database())
      union all
      select format('The target does not get the rows that were added to these tables of the extension %I: %s',
        extname, array_to_string(extconfig::regclass[], ', '))
      from pg_extension where extconfig is not null`;
    return rows.map(({ text }) => text);
  }

  /** Only the switch reads every row, so the server's statistics do here. */
  async activity(): Promise<Activity> {
    const { sql } = this;
    const counts = await sql.unsafe(`
      select format('table %I.%I', schemaname, relname) as name,
        (n_tup_ins + n_tup_upd + n_tup_del)::text as count
      from pg_stat_user_tables where schemaname !~ '^(pg_|conveyor$)' and ${
        isSeen("schemaname", "relname")
      }
      union all
      select 'large objects', (n_tup_ins + n_tup_upd + n_tup_del)::text
      from pg_stat_sys_tables where relname = 'pg_largeobject'
      union all
      select format('sequence %I.%I', schemaname, sequencename), coalesce(last_value::text, '')
      from pg_sequences where schemaname !~ '^(pg_|conveyor$)' and ${
        isSeen("schemaname", "sequencename")
      }`);
    // A reader of a mirror writes markers, and autovacuum has no user.
    const writers = await sql`
      select format('an open transaction of %s (PID %s)', usename, pid) as text from pg_stat_activity
      where datname = current_database() and backend_xid is not null and usename is not null
        and (application_name <> current_setting('application_name') or exists(
          select from pg_locks l where l.pid = pg_stat_activity.pid and mode = 'RowExclusiveLock'))
      union all
      select format('the prepared transaction %L', gid) from pg_prepared_xacts
      where database = current_database()`;
    const users = await sql`
      select distinct usename from pg_stat_activity where datname = current_database()
        and usename is not null and application_name <> current_setting('application_name') order by 1`;
    return {
      users: users.map(({ usename }) => usename),
      counts: Object.fromEntries(
        counts.map(({ name, count }) => [name, count]),
      ),
      writers: writers.map(({ text }) => text),
    };
  }

  /** `only` has the names in SQL of the tables to read. */
  async snapshot(only?: readonly string[]): Promise<Snapshot> {
    const { sql } = this;
    const tables = (await this.tables())
      .filter(({ sqlName }) => only?.includes(sqlName) ?? true);
    return { ...await tableSums(sql, tables), ...await sequenceSums(sql) };
  }

  /** The bytes of each of these relations with its partitions, and without indexes. */
  async sizes(names: readonly string[]): Promise<number[]> {
    const rows = await this.sql`
      select coalesce((select sum(pg_table_size(relid)) from pg_partition_tree(name::regclass)),
        pg_table_size(name::regclass))::float8 as bytes
      from json_array_elements_text(${
        JSON.stringify(names)
      }::text::json) with ordinality as given (name, n) order by n`;
    return rows.map(({ bytes }) => bytes);
  }

  /** Only a superuser can see the versions of their rows, so this reads their content. */
  async largeObjectSum(): Promise<string> {
    const size = cutoverPieceBytes;
    const [row] = await this.sql.unsafe(`
      with recursive pieces (id, start, size, sum) as (
        select oid, 0::bigint, ${size}, 0 from pg_largeobject_metadata
        union all
        select id, start + size, length(piece), hashtext(id || '/' || start || md5(piece))
        from pieces, lateral (select lo_get(id, start, size) as piece offset 0) next where size = ${size}
      ) select coalesce(sum(sum), 0)::text as sum from pieces`);
    return row!.sum;
  }
}

/** Each write gives a row another `xmin`, or changes the count. */
export async function tableSums(
  sql: Sql,
  tables: readonly Pick<SourceRelation, "sqlName" | "from">[],
): Promise<Snapshot> {
  const sums = await unionOf<{ n: number; sum: string }>(
    sql,
    tables.map(({ from }, n) =>
      `select ${n} as n, count(*) || '/' || coalesce(sum(hashtext(xmin::text)), 0) as sum from ${from}`
    ),
  );
  return Object.fromEntries(
    sums.map(({ n, sum }) => [`table ${tables[n]!.sqlName}`, sum]),
  );
}

export async function sequenceSums(sql: Sql): Promise<Snapshot> {
  return Object.fromEntries((await sequenceValues(sql)).map((
    { name, value, isCalled },
  ) => [`sequence ${name}`, `${value}/${isCalled}`]));
}

export async function sequenceValues(sql: Sql): Promise<SequenceValue[]> {
  const queries = await sql.unsafe(
    `select format('select %L as name, last_value::text as value, is_called as "isCalled" from %s',
      ${sqlName}, ${sqlName}) as text
    from ${ownRelations} and relkind = 'S' order by 1`,
  );
  return await unionOf(sql, queries.map(({ text }) => text));
}
