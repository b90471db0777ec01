/**
 * Compares a publication with the tables that a source must read. The source never publishes a table
 * whose updates PostgreSQL would then refuse.
 */
import type { PendingQuery } from "postgres";
import { quote } from "../../../base/errors.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../shared/placeholders/table_patterns.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { misfit, type Sql, textParameter } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { postgresLockTimeoutMs } from "../limits.ts";
import { jsonParameter } from "./catalog_query.ts";
import {
  copyObstacle,
  describeTables,
  publishObstacle,
  type SourceTable,
  type TableTree,
  tableWarnings,
  unloggedPartitions,
  writeHazard,
} from "./source_tables.ts";

/** Warnings about the tables of a source. More are only counted. */
const postgresWarningsMax = 20;

/**
 * Marks the publications that a source has created. It changes and drops no others. Servers have
 * stored this text, so it never changes.
 */
const ownMark = "Created by a Conveyor pipeline";

/** Applies to the statements that follow it in the same query. */
export const lockTimeoutSql =
  `set local lock_timeout = ${postgresLockTimeoutMs}`;
/** The SQLSTATEs of a lock timeout and a statement timeout. */
const timeouts = ["55P03", "57014"];

export interface Publication {
  readonly id: number;
  readonly isOwn: boolean;
  /** The tables that it names. */
  readonly tables: readonly string[];
  /** True if it could send stored generated columns, and does not. */
  readonly omitsGenerated: boolean;
  /** The kinds of changes that its `publish` leaves out. */
  readonly omitted: readonly string[];
}

export interface PublicationPlan {
  /** The statements that make the publication match `tables`. */
  readonly statements: readonly string[];
  /** True if they only add child tables, matching tables or generated columns, so the source can read without them. */
  readonly canWait: boolean;
  /** The tables that are published after the statements. Undefined if a lock hides them. */
  readonly tables: readonly string[] | undefined;
  /** The tables that the statements add. */
  readonly added: readonly string[];
  /** Why matching tables, child tables and partitions are not read, by their names. */
  readonly leftOut?: ReadonlyMap<string, string>;
  /** Why tables of `tables` cannot be published. */
  readonly refusals: readonly string[];
  /** True if each refusal is about a table that a running mirror has lost by a rename or a drop. */
  readonly mayGoOn?: boolean;
  /** Why the application cannot update tables that are published already. */
  readonly hazards: readonly string[];
  readonly warnings: readonly string[];
}

/** Has one row if the publication exists. */
export function publicationNamed(
  sql: Sql,
  name: string,
): PendingQuery<Publication[]> {
  return sql<Publication[]>`
    select p.oid::bigint::float8 as id,
      obj_description(p.oid, 'pg_publication') is not distinct from ${
        textParameter(sql, ownMark)
      } as "isOwn",
      to_json(array(
        select prrelid::regclass::text from pg_publication_rel where prpubid = p.oid
      )) as tables,
      to_jsonb(p) ->> 'pubgencols' is not distinct from 'n' as "omitsGenerated",
      to_json(array(
        select kind from unnest(array['insert', 'update', 'delete', 'truncate']) kind
        where to_jsonb(p) ->> ('pub' || kind) = 'false'
      )) as omitted
    from pg_publication p where pubname = ${textParameter(sql, name)}`;
}

/** Changes nothing. Throws FailedPrecondition if the source has no publication that it can use. */
export async function planPublication(
  sql: Sql,
  options: SourceOptions,
  slot: string,
  hasSlot: boolean,
): Promise<PublicationPlan> {
  const name = options.publication ?? slot;
  const { named: names = [], patterns = [] } = Object.groupBy(
    options.tables ?? [],
    (name) => hasWildcard(name) ? "patterns" : "named",
  );
  const [[publication], [server], found, all] = await sql.batch([
    publicationNamed(sql, name),
    sql`select current_setting('server_version_num')::int >= 180000 as sends_generated`,
    sql<{ name: string; id: number | null }[]>`
      select name, to_regclass(name)::oid::bigint::float8 as id
      from json_array_elements_text(${jsonParameter(sql, names)}::json) name`,
    // Tables of the server, of extensions and of a mirror's own schema never match a pattern.
    sql<{ id: number; schema: string; name: string }[]>`
      select c.oid::bigint::float8 as id, nspname as schema, relname as name
      from pg_class c join pg_namespace n on n.oid = relnamespace
      where ${
        textParameter(sql, `${patterns.length}`)
      } <> '0' and relkind in ('r', 'p') and not relispartition and relpersistence <> 't'
        and nspname not in ('pg_catalog', 'information_schema', 'conveyor')
        and not exists(
          select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'
        )`,
  ]);
  const sendsGenerated: boolean = server!.sends_generated;
  if (!options.tables) {
    if (publication) {
      return await usersPlan(sql, name, publication, sendsGenerated);
    }
    throw misfit(`Cannot read publication ${quote(name)}: it does not exist`);
  }
  if (publication && !publication.isOwn) {
    throw misfit(
      `Cannot publish "tables": publication "${slot}" was not created for them. ` +
        `To read it, replace "tables" with publication: ${slot}`,
    );
  }
  if (!publication && hasSlot) {
    throw misfit(
      `Cannot publish "tables": slot "${slot}" was not created for them, or its publication was dropped. ` +
        'If an older publication has the tables, replace "tables" with "publication". ' +
        'Otherwise PostgreSQL cannot send the changes since then: another "slot" reads on, and reports them as a gap',
    );
  }
  const ids = found.flatMap(({ id }) => id ?? []);
  const matches = matcherOf(patterns), isExcluded = matcherOf(options.exclude);
  const matched = all.filter(({ schema, name }) =>
    matches(schema, name) && !isExcluded(schema, name)
  ).map(({ id }) => id);
  const trees = await describeTables(sql, [...ids, ...matched]);
  const named = new Map(found.map(({ name, id }) => [name, trees.get(id!)]));
  const published = new Set(publication?.tables);
  const { wanted, ...findings } = chooseTables(
    named,
    matched.flatMap((id) => trees.get(id) ?? []),
    published,
    { sendsGenerated, copies: options.existing_rows, isExcluded },
  );
  // A table that is missing may have been renamed, and its changes still arrive.
  const tables = findings.refusals.length > 0
    ? wanted.union(published)
    : wanted;
  return {
    ...findings,
    mayGoOn: options.existing_rows && hasSlot &&
      findings.refusals.length ===
        [...named.values()].filter((table) => !table).length,
    statements: statementsFor(name, publication, tables, sendsGenerated),
    canWait: publication !== undefined && published.isSubsetOf(tables) &&
      named.values().every((table) => !table || published.has(table.name)),
    tables: [...tables],
    added: [...tables.difference(published)],
  };
}

interface Choice {
  readonly sendsGenerated: boolean;
  readonly copies: boolean;
  readonly isExcluded: (schema: string, name: string) => boolean;
}

function chooseTables(
  named: ReadonlyMap<string, TableTree | undefined>,
  matched: readonly TableTree[],
  published: ReadonlySet<string>,
  { sendsGenerated, copies, isExcluded }: Choice,
): Pick<PublicationPlan, "leftOut" | "refusals" | "hazards" | "warnings"> & {
  readonly wanted: ReadonlySet<string>;
} {
  const wanted = new Set<string>();
  const refusals: string[] = [];
  const hazards: string[] = [];
  const warnings: string[] = [];
  const leftOut = new Map<string, string>();
  const leave = ({ name, parts }: SourceTable, reason: string | undefined) => {
    if (!reason || isExcluded(...parts)) return;
    leftOut.set(name, reason);
    warnings.push(
      `Table ${name} is left out: ${reason}. To end this warning, name it in "exclude"`,
    );
  };
  /** Returns the reason if the table stays out. */
  const choose = (table: TableTree, mayLeave = false): string | undefined => {
    const hazard = hazardOf(table);
    // If the table gets its key back, it is copied again, so no change is lost.
    const noCopy = copies && (copyObstacle(table) ?? hazard);
    if (noCopy && (mayLeave || !published.has(table.name))) return noCopy;
    const reason = publishObstacle(table) ?? hazard;
    if (reason && !published.has(table.name)) return reason;
    if (hazard) hazards.push(`Table ${table.name} is published, but ${hazard}`);
    wanted.add(table.name);
    for (const it of unloggedPartitions(table)) leave(it, publishObstacle(it));
    warnings.push(...tableWarnings(table, sendsGenerated ? table.stored : []));
    if (!table.hasRows && table.primaryKey.length === 0) {
      warnings.push(
        `Table ${table.name} has no primary key for new partitions to inherit. Give each new partition ` +
          "a primary key or REPLICA IDENTITY FULL, or PostgreSQL refuses its updates and deletes",
      );
    }
    return undefined;
  };
  for (const [name, table] of named) {
    const reason = table
      ? choose(table)
      : `it does not exist${
        copies ? '. If it was renamed or dropped, correct "tables"' : ""
      }`;
    if (!table || reason) {
      refusals.push(`Cannot read changes of table ${quote(name)}: ${reason}`);
      continue;
    }
    for (const child of table.children) {
      leave(child, choose({ ...child, partitions: [], children: [] }));
    }
  }
  for (const table of matched) {
    if (!wanted.has(table.name)) leave(table, choose(table, true));
  }
  warnings.push(
    ...partitionWarnings([...named.values(), ...matched], wanted),
  );
  if (named.size + matched.length === 0) {
    warnings.push('No table matches "tables" yet');
  }
  return { wanted, leftOut, refusals, hazards, warnings: bounded(warnings) };
}

/** Names the partitions that are published together with their table. */
function partitionWarnings(
  tables: readonly (TableTree | undefined)[],
  wanted: ReadonlySet<string>,
): string[] {
  return [...new Set(tables)].flatMap((table) => {
    if (!table || !wanted.has(table.name)) return [];
    return table.partitions.filter(({ name }) => wanted.has(name)).map((it) =>
      `Rows of ${it.name} arrive only as rows of ${table.name}, because it is a partition of that table. ` +
      'To end this warning, remove the partition from "tables"'
    );
  });
}

function hazardOf(table: TableTree): string | undefined {
  for (const each of [table, ...table.partitions]) {
    const hazard = writeHazard(each);
    if (!hazard) continue;
    return `${each === table ? "it" : `its partition ${each.name}`} ${hazard}`;
  }
  return undefined;
}

function statementsFor(
  name: string,
  publication: Publication | undefined,
  tables: ReadonlySet<string>,
  sendsGenerated: boolean,
): string[] {
  const target = `publication ${identifier(name)}`;
  const only = (names: ReadonlySet<string>): string =>
    Array.from(names, (table) => `only ${table}`).join(", ");
  // Without it, PostgreSQL 18 refuses updates if the replica identity has a generated column.
  const generated = "publish_generated_columns = stored";
  if (!publication) {
    return [
      `create ${target} ${tables.size > 0 ? `for table ${only(tables)}` : ""}
        with (publish_via_partition_root${
          sendsGenerated ? `, ${generated}` : ""
        })`,
      `comment on ${target} is '${ownMark}'`,
    ];
  }
  const published = new Set(publication.tables);
  const added = tables.difference(published);
  const dropped = published.difference(tables);
  return [
    publication.omitsGenerated && `set (${generated})`,
    added.size > 0 && `add table ${only(added)}`,
    dropped.size > 0 && `drop table ${only(dropped)}`,
  ].flatMap((change) => change ? `alter ${target} ${change}` : []);
}

/** The source does not change a publication of the user. It only names what is missing there. */
async function usersPlan(
  sql: Sql,
  name: string,
  { id: publicationId, omitted }: Publication,
  sendsGenerated: boolean,
): Promise<PublicationPlan> {
  const unchanged = {
    statements: [],
    canWait: true,
    added: [],
    refusals: [],
    hazards: [],
  };
  const found = await publishedTables(sql, publicationId);
  if (!found) return { ...unchanged, tables: undefined, warnings: [] };
  const trees = await describeTables(sql, found.map(({ id }) => id));
  const tables = new Set(trees.values().map(({ name }) => name));
  const warnings = found.flatMap(({ id, columns }) => {
    const table = trees.get(id);
    if (!table) return [];
    return table.children.filter(({ name }) => !tables.has(name)).map((child) =>
      `Changes of ${child.name}, a child table of ${table.name}, are not read: ` +
      `add it to publication ${quote(name)}`
    ).concat(
      unloggedPartitions(table).map(({ name }) =>
        `Changes of partition ${name} are not read: it is unlogged or foreign`
      ),
      tableWarnings(table, sendsGenerated && columns || []),
    );
  });
  if (omitted.length > 0) {
    warnings.unshift(
      `Publication ${quote(name)} does not send ${
        omitted.join(", ")
      }. If you need these changes, set its "publish"`,
    );
  }
  if (tables.size === 0) {
    warnings.push(`Publication ${quote(name)} has no tables: add them to it`);
  }
  return { ...unchanged, tables: [...tables], warnings: bounded(warnings) };
}

interface PublishedTable {
  readonly id: number;
  readonly columns: readonly string[] | null;
}

/** Returns undefined after a timeout. From PostgreSQL 16 on, the view waits for a locked table. */
function publishedTables(
  sql: Sql,
  publicationId: number,
): Promise<readonly PublishedTable[] | undefined> {
  return sql.unsafe<PublishedTable[][]>(`${lockTimeoutSql};
    select c.oid::bigint::float8 as id, to_jsonb(t) -> 'attnames' as columns
    from pg_publication_tables t
    join pg_namespace n on nspname = schemaname
    join pg_class c on relnamespace = n.oid and relname = tablename
    where pubname = (select pubname from pg_publication where oid = ${publicationId})`)
    .then((results) => results[1], (error) => {
      if (timeouts.includes(error.code)) return undefined;
      throw error;
    });
}

function bounded(warnings: readonly string[]): readonly string[] {
  const all = [...new Set(warnings)];
  const more = all.splice(postgresWarningsMax).length;
  return more === 0 ? all : [...all, `${more} more warnings about tables`];
}
