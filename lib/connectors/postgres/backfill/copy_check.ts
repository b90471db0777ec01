/** Finds what `apply` must say about a source with `existing_rows`. */
import { quote } from "../../../base/errors.ts";
import { checkExclusions } from "../../shared/mirror/backfill/operator.ts";
import type { StageMemory } from "../../shared/contract/contract.ts";
import { misfit, type Sql, textParameter } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import type { PublicationPlan } from "../changes/publication.ts";
import {
  catalogTables,
  keyObstacle,
  withoutPartitions,
} from "./catalog_tables.ts";
import { partitioningOf } from "./partitioning.ts";

/** Returns warnings, or throws FailedPrecondition. */
export async function checkCopy(
  sql: Sql,
  options: SourceOptions,
  { tables: names = [], leftOut }: Pick<PublicationPlan, "tables" | "leftOut">,
  memory: StageMemory | undefined,
): Promise<string[]> {
  const server = (await sql`
    select current_setting('server_version_num')::int as version, pg_is_in_recovery() as "isStandby",
      exists(
        select from pg_publication where pubname = ${
          textParameter(sql, options.publication ?? "")
        }
          and not (pubinsert and pubupdate and pubdelete and pubtruncate)
      ) as "omitsChanges"`)[0]!;
  if (server.version < 140_000 || server.isStandby) {
    throw misfit(
      '"existing_rows" needs a primary server of PostgreSQL 14 or later',
    );
  }
  if (server.omitsChanges) {
    throw misfit(
      `"existing_rows" needs all changes, but publication ${
        quote(options.publication)
      } omits some. Set its parameter publish to 'insert, update, delete, truncate'`,
    );
  }
  const sendsGenerated = server.version >= 180_000;
  const named = async (names: readonly string[]) =>
    (await sql<{ id: number }[]>`
      select to_regclass(name)::oid::bigint::float8 as id
      from json_array_elements_text(${
        textParameter(sql, JSON.stringify(names))
      }::json) name`)
      .map(({ id }) => ({ id, sendsGenerated }));
  const published = await named(names);
  const warnings: string[] = [];
  if (options.exclude_columns) {
    // A table that is left out is published when it gets a key.
    const matching = [...published, ...await named([...leftOut?.keys() ?? []])];
    const whole = { ...options, exclude_columns: undefined };
    const all = withoutPartitions(await catalogTables(sql, whole, matching));
    warnings.push(...await checkExclusions(all, options, memory));
  }
  const tables = await catalogTables(sql, options, published);
  for (const table of withoutPartitions(tables)) {
    const name = `${table.schema}.${table.name}`;
    if (!table.isReadable) {
      throw misfit(
        `Cannot copy table ${name}: the user needs SELECT on it, and BYPASSRLS if it has row security`,
      );
    }
    const reason = keyObstacle(table);
    if (reason) warnings.push(`Table ${name} is left out: ${reason}`);
    const { partitions = [] } = partitioningOf(table.tree) ?? {};
    const vague = partitions.find(({ rows }) => !rows);
    if (vague && options.old_partitions === "keep") {
      warnings.push(
        `If partition ${
          quote(vague.name)
        } is dropped or detached, a copy of table ${name} cannot tell its rows from deleted ones. ` +
          "A PostgreSQL target then sets both aside, and other targets keep both",
      );
    }
  }
  return warnings;
}
