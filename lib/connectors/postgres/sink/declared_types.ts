/** The types of a copied table. A type that the source has defined is created as a mirror would create it. */
import { identifier } from "../../shared/sql/clauses.ts";
import type { Declared } from "../../shared/sql/definitions/copied_table.ts";
import type { PlannedTable } from "../../shared/sql/definitions/plan.ts";
import { isRefusal, postgresFamily, type Sql } from "../database.ts";
import { missingTypes } from "../mirror/target_types.ts";
import { literal } from "../mirror/sql_names.ts";
import { typeCreation } from "../mirror/type_plan.ts";
import type { SourceType } from "../../../core/records/table_change.ts";

export function declaredTypes(
  sql: Sql,
  { family, columns }: PlannedTable,
): Promise<readonly Declared[]> {
  return Array.fromAsync(
    columns,
    async ({ own, types = [], type, isLoose }) =>
      family !== postgresFamily
        ? { sql: type, isLoose }
        : await provide(sql, types)
        ? { sql: own }
        : { sql: type, isLoose: true },
  );
}

/** False if the user may not create a type, or if the target has another type of that name. */
async function provide(
  sql: Sql,
  types: readonly SourceType[],
): Promise<boolean> {
  const missing = await missingTypes(sql, types, "hold");
  if (!missing?.length) return missing !== undefined;
  // Even with IF NOT EXISTS, the server asks for the right to create a schema.
  const steps = missing.map((
    type,
  ) => `if to_regnamespace(${literal(identifier(type.schema))}) is null then
      create schema ${identifier(type.schema)}; end if; ${
        typeCreation(type)
      };`
  );
  return await sql.unsafe(`do ${literal(`begin ${steps.join(" ")} end`)}`)
    .simple().then(
      () => true,
      // Another table can have made the type meanwhile.
      async (error) =>
        isRefusal(error)
          ? (await missingTypes(sql, types, "hold"))?.length === 0
          : Promise.reject(error),
    );
}
