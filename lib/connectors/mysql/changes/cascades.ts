/** Finds the foreign keys that change rows without events in the binlog. */
import type { TableName } from "../../shared/contract/contract.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { type Cascade, cascadesIn } from "../binlog/statement.ts";
import { Words } from "../binlog/words.ts";
import { type Connection, quoted } from "../connection.ts";
import { isServerError, isTemporary } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";

const missing = { database: 1049, table: 1146 };

/** The option `cascades`. It is `ignore` for a server that logs such changes. */
export async function cascadeRule(
  db: Connection,
  { cascades }: SourceOptions,
): Promise<SourceOptions["cascades"]> {
  const [row] = await db.lists<[string, string]>(
    "show global variables like 'innodb_native_foreign_keys'",
  );
  return row?.[1] === "OFF" ? "ignore" : cascades;
}

export interface Edge extends Cascade {
  readonly child: TableName;
  /** True if a generated column depends on one of its columns. */
  readonly feedsGenerated: boolean;
}

/** The keys of these tables and of their ancestors. The user may not read the `hidden` tables. */
export async function readEdges(
  db: Connection,
  tables: readonly TableName[],
): Promise<{ edges: Edge[]; hidden: TableName[] }> {
  const edges: Edge[] = [], hidden: TableName[] = [];
  const due = new Map(tables.map((it) => [nameKey(it), it]));
  const atOnce = await definitionsOf(db, tables);
  for (const [n, table] of due.values().map((it, n) => [n, it] as const)) {
    const own = atOnce[n]
      ? edgesIn(atOnce[n], table)
      : await cascadesOf(db, table);
    if (!own) hidden.push(table);
    for (const edge of own ?? []) {
      edges.push(edge);
      due.set(nameKey(edge.parent), edge.parent);
    }
  }
  return { edges, hidden };
}

/** Undefined if the user may not read the table. */
export async function cascadesOf(
  db: Connection,
  table: TableName,
): Promise<Edge[] | undefined> {
  try {
    const [row] = await db.lists<[string, string]>(showCreate(table));
    return edgesIn(row![1], table);
  } catch (error) {
    if (!isServerError(error) || isTemporary(error)) throw error;
    return Object.values(missing).includes(error.errno) ? [] : undefined;
  }
}

/** Takes one round trip. Empty if that is not possible. */
async function definitionsOf(
  db: Connection,
  tables: readonly TableName[],
): Promise<string[]> {
  if (!db.takesScripts || tables.length < 2) return [];
  const answers = await db.lists<[[string, string]]>(
    tables.map(showCreate).join(";"),
  )
    .catch((error) => isServerError(error) ? [] : Promise.reject(error));
  return answers.map(([[, text]]) => text);
}

/** The catalog of MariaDB hides foreign keys from a user who may only read. */
function showCreate({ schema, name }: TableName): string {
  return `show create table ${quoted(schema, name)}`;
}

function edgesIn(definition: string, { schema, name }: TableName): Edge[] {
  if (!definition.includes("FOREIGN KEY")) return [];
  const generated = `${definition.match(/ GENERATED ALWAYS AS .*/g)}`
    .toLowerCase();
  return cascadesIn(new Words(definition, schema)).map((it) => ({
    ...it,
    child: { schema, name },
    feedsGenerated: it.columns.some((it) => generated.includes(quoted(it))),
  }));
}

/** Continues "a foreign key". */
export function cascadeWords(tables: string, isMirror: boolean): string {
  const copy = isMirror
    ? '"cascades: copy" to copy such a table again after each of them, or '
    : "";
  return `deletes or updates rows of ${tables}, and the server does not log these changes. ` +
    `Set ${copy}"cascades: ignore" to read only the other changes, or name the table in "exclude"`;
}
