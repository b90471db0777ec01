/** The parts of an INSERT that PostgreSQL and SQLite write alike. The statement calls its table `target`. */
import type { Column, StoredColumn, Table } from "./table.ts";

/** Quotes a name for places where SQL takes no parameter. */
export function identifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function namesOf(
  columns: readonly { readonly name: string }[],
): string[] {
  return columns.map(({ name }) => identifier(name));
}

/** The ON CONFLICT clause for a statement with the columns `given`. */
export function conflictClause(
  given: readonly Column[],
  { key, versionColumn }: Table,
  onConflict: Table["onConflict"],
): string {
  if (onConflict === "error") return "";
  const conflict = `on conflict ${
    key.length > 0 ? `(${key.map(identifier)})` : ""
  }`;
  // PostgreSQL allows no update of a column that is GENERATED ALWAYS.
  const assignments = namesOf(
    given.filter((each) => !key.includes(each.name) && !each.isAlwaysIdentity),
  ).map((name) => `${name} = excluded.${name}`);
  if (onConflict === "nothing" || assignments.length === 0) {
    return `${conflict} do nothing`;
  }
  const update = `${conflict} do update set ${assignments}`;
  if (!versionColumn) return update;
  const version = identifier(versionColumn.name);
  return `${update} where target.${version} is null or target.${version} <= excluded.${version}`;
}

/**
 * A database checks NOT NULL before it looks for a conflict. So a partial update must take the
 * values of these columns from the stored row.
 */
export function keptColumns(
  given: readonly Column[],
  { requiredColumns, keyColumns, onConflict }: Table,
): readonly StoredColumn[] {
  return onConflict === "update" &&
      keyColumns.every((column) => given.includes(column))
    ? requiredColumns.filter(({ name }) =>
      !given.some((each) => each.name === name)
    )
    : [];
}
