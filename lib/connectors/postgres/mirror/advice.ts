/** The ways out of a refusal of the target. */
import type postgres from "postgres";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Queries } from "../database.ts";
import { missingRight, shownWords } from "./alteration.ts";
import { sqlNameOf } from "./sql_names.ts";
import type { TargetTable } from "./target_table.ts";

const mending = "The mirror goes on when the target is mended";
/** The SQLSTATEs of a function, table, type or setting that the session does not find. */
const unknownName = /^42(883|P01|704)$/;

/** For a refused migration. `statements` are what a person could run in place of the mirror. */
export async function migrationAdvice(
  sql: Queries,
  table: TargetTable | undefined,
  { code }: postgres.PostgresError,
  statements: readonly string[] | undefined,
): Promise<string> {
  if (statements?.length) {
    return `Mend that, or run at the target: ${statements.join("; ")}`;
  }
  if (code !== missingRight) return mending;
  return table && !table.isOwned
    ? await ownerAdvice(sql, table)
    : `Make ${await userOf(sql)} its owner at the target, or drop it there`;
}

export async function ownerAdvice(
  sql: Queries,
  { sqlName }: TargetTable,
): Promise<string> {
  return `Run at the target: alter table ${sqlName} owner to ${await userOf(
    sql,
  )}`;
}

/** Says why a change was refused, with the way out. */
export function reasonOf(error: postgres.PostgresError): string {
  const { code, schema_name, table_name, column_name } = error;
  const mend = code === "23502" && table_name && column_name
    ? `Run at the target: alter table ${
      sqlNameOf({ schema: schema_name!, name: table_name })
    } alter ${identifier(column_name)} drop not null`
    : unknownName.test(code) && error.where?.includes("function")
    ? `${mending}. If a function there needs the settings of a PostgreSQL source, such as its search path, run "conveyor cutover" with --prepare`
    : mending;
  return `${shownWords(error)}. ${mend}`;
}

export async function userOf(sql: Queries): Promise<string> {
  const [row] = await sql`select current_user as name`;
  return identifier(row!.name);
}
