/**
 * The rules that `cutover --prepare` has given a table of MySQL. No notice tells of them, so the mirror knows them
 * by their ids in `conveyor.cutover_objects`. Targets store these ids, so they never change.
 */
import type { Queries } from "../database.ts";
import { hasTable } from "./ledger_tables.ts";

/** `table` is an oid, and a column is named by its number. Both outlive a rename. */
export function ruleId(
  kind: "not null" | "default" | "index" | "type" | "comment",
  table: string | number,
  name: string | number,
): string {
  return `${kind} ${table} ${name}`;
}

/** The id has the type, so a type that a user has chosen is never taken for a cutover's. */
export function typeId(
  table: string | number,
  column: number,
  type: string,
): string {
  return ruleId("type", table, `${column} ${type}`);
}

export async function isOfCutover(
  sql: Queries,
  table: number,
  kind: "not null" | "index" | "type",
  name: string,
): Promise<boolean> {
  if (!await hasTable(sql, "conveyor.cutover_objects")) return false;
  const [column] = kind === "index" ? [] : await sql`
    select attnum, format_type(atttypid, atttypmod) as type from pg_attribute where attrelid = ${table}::bigint::oid and attname = ${name}`;
  const id = kind === "type"
    ? typeId(table, column?.attnum, column?.type)
    : ruleId(kind, table, column?.attnum ?? name);
  return (await sql`select from conveyor.cutover_objects where key = ${id}`)
    .length > 0;
}
