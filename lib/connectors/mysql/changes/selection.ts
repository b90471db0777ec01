/** The tables that a source reads. */
import type { TableName } from "../../shared/contract/contract.ts";
import {
  hasParts,
  type LetterCase,
  matcherOf,
} from "../../shared/placeholders/table_patterns.ts";
import { type Connection, quoted } from "../connection.ts";
import { misfit } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";

export type Selection = (table: TableName) => boolean;

export function isOfServer({ schema }: TableName): boolean {
  return /^(mysql|sys|(information|performance)_schema)$/.test(schema);
}

/** The databases with a selected table. Without sizes in the query, the server opens no table. */
export async function schemasOf(
  db: Connection,
  isSelected: Selection,
): Promise<Set<string>> {
  const tables = await db.query<TableName>(
    "select table_schema `schema`, table_name name from information_schema.tables",
  );
  return new Set(tables.filter(isSelected).map(({ schema }) => schema));
}

/** gh-ost and pt-online-schema-change copy the rows of a table into a table with such a name. */
const shadowName = /^_(.+)_(?:gho|new)$/;

/** Letters match as they do on the server. The server's own databases are never read. */
export async function selectionOf(
  db: Connection,
  { tables, exclude }: Pick<SourceOptions, "tables" | "exclude">,
): Promise<Selection> {
  const [row] = await db.lists<[string | null, string]>(
    "select database(), @@lower_case_table_names",
  );
  const [database, foldsCase] = row!;
  const letters: LetterCase = Number(foldsCase) ? "any" : "exact";
  const includes = matcherOf(
    tables.map((name) => {
      if (hasParts(name, 2, 2, letters)) return name;
      if (database) return `${quoted(database)}.${name}`;
      throw misfit(
        `Cannot find "${name}": the URL has no database. Write "DATABASE.${name}"`,
      );
    }),
    letters,
  );
  const excludes = matcherOf(exclude, letters);
  return ({ schema, name }) =>
    includes(schema, name) && !excludes(schema, name) &&
    !excludes(schema, shadowName.exec(name)?.[1] ?? name) &&
    !isOfServer({ schema, name });
}
