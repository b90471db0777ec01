/** Finds what `apply` must say about a source with `existing_rows`. */
import { quote } from "../../../../base/errors.ts";
import type { StageMemory } from "../../../contract.ts";
import { misfit, type Sql, textParameter } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { matcherOf } from "../table_patterns.ts";
import { catalogTables, keyObstacle } from "./catalog_tables.ts";
import { type Exclusions, exclusionsName } from "./exclusions.ts";

/** `names` are the tables that will be published. Returns warnings, or throws FailedPrecondition. */
export async function checkCopy(
  sql: Sql,
  options: SourceOptions,
  names: readonly string[],
  memory: StageMemory | undefined,
): Promise<string[]> {
  const server = (await sql`
    select current_setting('server_version_num')::int as version, pg_is_in_recovery() as "isStandby",
      exists(
        select from pg_publication where pubname = ${options.publication ?? ""}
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
  const ids = await sql<{ id: number }[]>`
    select to_regclass(name)::oid::bigint::float8 as id
    from json_array_elements_text(${
    textParameter(sql, JSON.stringify(names))
  }::json) name`;
  const sendsGenerated = server.version >= 180_000;
  const published = ids.map(({ id }) => ({ id, sendsGenerated }));
  const whole = { ...options, exclude_columns: undefined };
  const unused = new Set(options.exclude_columns);
  for (const table of await catalogTables(sql, whole, published)) {
    for (const pattern of unused) {
      const matches = matcherOf([pattern]);
      if (
        table.columns.some((it) => matches(table.schema, table.name, it.name))
      ) {
        unused.delete(pattern);
      }
    }
  }
  const warnings: string[] = [];
  const stored = unused.size > 0 && await memory?.load(exclusionsName);
  const exclusions: Exclusions = JSON.parse(stored || "{}");
  for (const pattern of unused) {
    const { name, column, isGone } = exclusions[pattern]?.held.at(-1) ?? {};
    if (column) {
      warnings.push(
        `"exclude_columns" has ${quote(pattern)}, whose column ${
          isGone
            ? "was dropped"
            : `is now ${quote(`${name}.${column.name}`)}. It stays excluded`
        }`,
      );
      continue;
    }
    // A misspelt name would let a secret column through.
    throw misfit(
      `"exclude_columns" has ${
        quote(pattern)
      }, which matches no column of the tables. Correct or remove it`,
    );
  }
  for (const table of await catalogTables(sql, options, published)) {
    const name = `${table.schema}.${table.name}`;
    if (!table.isReadable) {
      throw misfit(
        `Cannot copy table ${name}: the user needs SELECT on it, and BYPASSRLS if it has row security`,
      );
    }
    const reason = keyObstacle(table);
    if (reason) warnings.push(`Table ${name} is left out: ${reason}`);
  }
  return warnings;
}
