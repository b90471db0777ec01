/** Asks a running source for a new copy. The request is in the WAL, so it outlives any restart. */
import { namedTables } from "../../shared/mirror/backfill/operator.ts";
import { againKeysMax } from "../../shared/mirror/limits.ts";
import type { Recopy, StageName } from "../../shared/contract/contract.ts";
import { withDatabase } from "../database.ts";
import { slotOf, type SourceOptions } from "../definition.ts";
import {
  type CatalogTable,
  catalogTables,
  publishedTables,
  withoutPartitions,
} from "./catalog_tables.ts";
import { bytesOf } from "./chunk.ts";
import { writeMessage } from "./messages.ts";

export function requestCopy(
  options: SourceOptions,
  stage: StageName,
  { tables: patterns, table, keys }: Recopy,
): Promise<readonly string[]> {
  const slot = slotOf(options, stage), { publication } = options;
  return withDatabase(options, async (sql) => {
    const published = await publishedTables(
      sql,
      publication ?? slot,
      !publication,
    );
    const all = withoutPartitions(await catalogTables(sql, options, published));
    const chosen = table
      ? all.filter((it) => isTable(it, table))
      : namedTables(all, patterns, stage);
    if (!keys || keys.length > againKeysMax) {
      await writeMessage(sql, { slot, tables: chosen.map(({ id }) => id) });
    } else {
      const bytes = keys.map(bytesOf);
      for (const { id } of chosen) {
        await writeMessage(sql, { slot, table: id, keys: bytes });
      }
    }
    return [...new Set(chosen.map(({ schema, name }) => `${schema}.${name}`))];
  }, { synchronous_commit: "local" });
}

function isTable(
  { id, schema, name }: CatalogTable,
  wanted: NonNullable<Recopy["table"]>,
): boolean {
  return wanted.id
    ? parseInt(wanted.id) === id
    : wanted.schema === schema && wanted.name === name;
}
