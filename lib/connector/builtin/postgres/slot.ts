/** Checks, creates and removes the replication slot and the publication of a source. */
import { abortable } from "../../../base/abortable.ts";
import { quote } from "../../../base/errors.ts";
import { postgresSetupTimeoutMs } from "../../limits.ts";
import type { PrimaryKeys } from "./pgoutput.ts";
import { identifier, misfit, type Sql, withDatabase } from "./database.ts";
import type { SourceOptions } from "./definition.ts";

/** Marks the publications that a source has created. It changes and drops no others. */
const ownMark = "Created by a Conveyor pipeline";

interface Inspection {
  readonly hasSlot: boolean;
  /** The statement that makes the publication match `tables`, if it does not. */
  readonly publish: string | undefined;
}

/** Throws FailedPrecondition if the source cannot work. Changes nothing. */
export async function inspect(
  sql: Sql,
  options: SourceOptions,
  slot: string,
): Promise<Inspection> {
  const [server] = await sql`select current_setting('wal_level') as level`;
  if (server!.level !== "logical") {
    throw misfit(
      `Cannot read changes: wal_level must be "logical", found ${
        quote(server!.level)
      }`,
    );
  }
  const [found] = await sql`
    select database = current_database() and plugin = 'pgoutput' as fits, wal_status
    from pg_replication_slots where slot_name = ${slot}`;
  if (found && !found.fits) {
    throw misfit(
      `Cannot use replication slot "${slot}": it belongs to another database or plugin. Set another "slot"`,
    );
  }
  if (found?.wal_status === "lost") {
    throw misfit(
      `Cannot use replication slot "${slot}": the server has removed its WAL, so changes are lost. ` +
        `To continue with new changes, run: select pg_drop_replication_slot('${slot}')`,
    );
  }
  const hasSlot = found !== undefined;
  const name = options.publication ?? slot;
  const publication = await publicationNamed(sql, name);
  if (!options.tables) {
    if (publication) return { hasSlot, publish: undefined };
    throw misfit(`Cannot read publication ${quote(name)}: it does not exist`);
  }
  if (publication ? !publication.isOwn : hasSlot) {
    throw misfit(
      `Cannot publish "tables": the slot or publication "${slot}" was not created for them. ` +
        'Set another "slot", or use "publication"',
    );
  }
  const tables = new Set<string>();
  for (const table of options.tables) tables.add(await publishable(sql, table));
  const list = Array.from(tables, (table) => `only ${table}`);
  if (!publication) {
    const publish = `create publication ${identifier(name)} for table ${list}
      with (publish_via_partition_root);
      comment on publication ${identifier(name)} is '${ownMark}'`;
    return { hasSlot, publish };
  }
  const differs =
    tables.symmetricDifference(new Set(publication.tables)).size > 0;
  const alter = `alter publication ${identifier(name)} set table ${list}`;
  return { hasSlot, publish: differs ? alter : undefined };
}

async function publicationNamed(
  sql: Sql,
  name: string,
): Promise<{ isOwn: boolean; tables: string[] } | undefined> {
  const [publication] = await sql<{ isOwn: boolean; tables: string[] }[]>`
    select obj_description(p.oid, 'pg_publication') is not distinct from ${ownMark} as "isOwn",
      to_json(array(
        select prrelid::regclass::text from pg_publication_rel where prpubid = p.oid
      )) as tables
    from pg_publication p where pubname = ${name}`;
  return publication;
}

/** The name of a table that is safe to publish, quoted for SQL by the server. */
async function publishable(sql: Sql, table: string): Promise<string> {
  const [found] = await sql`
    select t.oid::regclass::text as name,
      pg_has_role(relowner, 'usage') as is_owner,
      exists(
        select from pg_class c
        where c.oid in (select t.oid union select relid from pg_partition_tree(t.oid))
          and c.relkind = 'r' and c.relreplident <> 'f'
          and pg_get_replica_identity_index(c.oid) is null
      ) as lacks_identity
    from pg_class t
    where t.oid = to_regclass(${table}) and relkind in ('r', 'p')`;
  const refuse = (reason: string): Error =>
    misfit(`Cannot read changes of table ${quote(table)}: ${reason}`);
  if (!found) throw refuse("it does not exist");
  if (!found.is_owner) {
    throw refuse('only its owner can publish it. Use "publication" instead');
  }
  if (found.lacks_identity) {
    throw refuse(
      "it needs a primary key or REPLICA IDENTITY FULL. " +
        "Without one, PostgreSQL refuses all updates and deletes of a published table",
    );
  }
  return found.name;
}

/** Creates what is missing. The publication comes first, because it must be older than the slot. */
export function prepareSlot(
  options: SourceOptions,
  slot: string,
  signal: AbortSignal,
): Promise<{ readonly isNew: boolean; readonly primaryKeys: PrimaryKeys }> {
  const prepare = async (sql: Sql) => {
    const { hasSlot, publish } = await inspect(sql, options, slot);
    const keys = await sql<{ id: number; columns: string[] }[]>`
      select c.oid::bigint::float8 as id, json_agg(attname) as columns
      from pg_class c
      join pg_constraint on conrelid = c.oid and contype = 'p'
      join pg_attribute on attrelid = c.oid and attnum = any(conkey)
      group by c.oid`;
    if (publish) await sql.unsafe(publish);
    if (!hasSlot) {
      await sql`select pg_create_logical_replication_slot(${slot}, 'pgoutput')`
        .catch((error) => {
          throw error.code !== queryCanceled ? error : misfit(
            `Cannot create replication slot "${slot}" until the open transactions of the server have ended`,
          );
        });
    }
    const primaryKeys = new Map(keys.map(({ id, columns }) => [id, columns]));
    return { isNew: !hasSlot, primaryKeys };
  };
  return withDatabase(options, (sql) => abortable(prepare(sql), signal), {
    statement_timeout: `${postgresSetupTimeoutMs * 0.75}`,
  });
}

const queryCanceled = "57014";

/**
 * Drops the slot if the source named or created it, and returns a warning if the slot stays. Waits
 * until no router reads the slot. If a reader were cut off, it would create the slot again.
 */
export function removeSlot(
  options: SourceOptions,
  slot: string,
): Promise<string | undefined> {
  return withDatabase(options, async (sql) => {
    const [found] = await sql`
      select from pg_replication_slots
      where slot_name = ${slot} and database = current_database() and plugin = 'pgoutput'`;
    // A slot cannot have a mark. But a source creates its publication only if there is no slot yet.
    const isMarked = (await publicationNamed(sql, slot))?.isOwn;
    if (found && options.slot !== undefined && !isMarked) {
      return `Replication slot "${slot}" stays, because "slot" names it. It keeps all WAL. ` +
        `If nothing needs it, run: select pg_drop_replication_slot('${slot}')`;
    }
    if (found) {
      await withDatabase(
        options,
        (sender) =>
          sender.unsafe(`DROP_REPLICATION_SLOT ${identifier(slot)} WAIT`),
        { replication: "database" },
      );
    }
    if (isMarked) {
      await sql.unsafe(`drop publication if exists ${identifier(slot)}`);
    }
  });
}
