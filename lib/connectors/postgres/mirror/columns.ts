/** Changes the columns of a target's table in place, without a copy. */
import { columnHolds } from "../../shared/column_types/column_changes.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { retypeClause } from "../retype_sql.ts";
import type { Alteration } from "./alteration.ts";
import { type NewTypes, retypeSql, withoutDependents } from "./dependents.ts";
import { including } from "./table_state.ts";
import { columnOf, type TargetTable } from "./target_table.ts";
import { dropUnusedTypes } from "./target_types.ts";
import { typeSql } from "./type_plan.ts";

/** Gives a column a type that holds its values. False if the server cannot do that. */
export async function widenColumn(
  alteration: Alteration,
  name: string,
  type: string,
): Promise<boolean> {
  const table = await alteration.table(), types = new Map([[name, type]]);
  const text = columnHolds(type, columnOf(table, name)!.type)
    ? `alter table ${table.sqlName} ${retypeClause(name, typeSql(type))}`
    : retypeSql(table, types);
  if (await attemptRetype(alteration, table, types, text)) return false;
  await dropUnusedTypes(alteration);
  return true;
}

/** Lets a column tell all texts apart. */
export async function resetCollation(
  alteration: Alteration,
  name: string,
): Promise<void> {
  const table = await alteration.table(), { type } = columnOf(table, name)!;
  const clause = retypeClause(name, `${type} collate "default"`);
  const refusal = await attemptRetype(
    alteration,
    table,
    new Map([[name, type]]),
    `alter table ${table.sqlName} ${clause}`,
  );
  if (refusal) throw refusal;
}

/** Drops the dependents only if the server asks for that. */
async function attemptRetype(
  alteration: Alteration,
  table: TargetTable,
  types: NewTypes,
  text: string,
): Promise<Error | undefined> {
  return await alteration.attempt(text) &&
    await alteration.attempt(() =>
      withoutDependents(
        alteration,
        table,
        { types },
        () => alteration.run(text),
      )
    );
}

export function allowNullSql(table: string, column: string): string {
  const name = identifier(column);
  return `alter table ${table} alter ${name} drop identity if exists, alter ${name} drop not null`;
}

/** Lets new rows have no value in a column that the source no longer sends. */
export async function releaseColumn(
  alteration: Alteration,
  name: string,
): Promise<void> {
  const { sqlName, state } = alteration;
  const alter = `alter table ${sqlName} alter ${identifier(name)}`;
  await alteration.attempt(`${alter} drop expression if exists`);
  await alteration.attempt(`${alter} drop default`);
  // A column of the old key stays required until the new key is there.
  if (await alteration.attempt(allowNullSql(sqlName, name))) {
    alteration.state = { ...state, required: including(state.required, name) };
  }
}
