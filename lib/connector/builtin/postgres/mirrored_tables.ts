/** Lists the tables of a source for the checks of its mirrors at `apply`. */
import type { SourceTables, StageName } from "../../contract.ts";
import { databaseIdOf, withDatabase } from "./database.ts";
import type { SourceOptions } from "./definition.ts";
import { inspect } from "./slot.ts";
import { hasWildcard } from "./table_patterns.ts";

export function mirroredTables(
  options: SourceOptions,
  stage: StageName,
): Promise<SourceTables> {
  return withDatabase(options, async (sql) => {
    const { plan, slot } = await inspect(sql, options, stage);
    const tables = await sql<SourceTables["tables"]>`
      select nspname as schema, relname as name, exists (
        select from pg_class part
        where (part.oid = c.oid or part.oid in (select relid from pg_partition_tree(c.oid)))
          and part.relreplident <> 'f' and pg_relation_size(part.reltoastrelid) > 0
      ) as "mayOmit"
      from json_array_elements_text(${
      JSON.stringify(plan.tables ?? [])
    }::text::json) published
      join pg_class c on c.oid = to_regclass(published)
      join pg_namespace n on n.oid = relnamespace order by 1, 2`;
    return {
      database: await databaseIdOf(sql),
      tables: [...tables],
      patterns: options.tables?.filter(hasWildcard) ?? [],
      excluded: options.exclude ?? [],
      hasRun: Boolean(slot),
    };
  });
}
