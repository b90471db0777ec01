/** Finds the target key of a table: the record parts that identify a row. */
import { isOutage } from "../shared/sink/unknown_fault.ts";
import type { ClickHouseOptions } from "./definition.ts";
import type { ClickHouse } from "./server.ts";
import type { Column, Table } from "./table.ts";
import { quoted, type TableName, targetName, viewsOf } from "./views.ts";

/** The last row of a key wins there. */
const replacing =
  /(Replacing|Coalescing)MergeTree$|^(EmbeddedRocksDB|KeeperMap|Redis)$/;
/** These keep each row, or add it to a sum. A repair would count a row twice. */
const adding = /MergeTree$|Log$|^(Memory|Null|Set|File|S3|Kafka)$/;

interface Engine {
  readonly engine: string;
  /** With its arguments and clauses. */
  readonly full: string;
  /** The columns of the sorting key, or else of the primary key. */
  readonly key: readonly string[];
  readonly hasViews: number;
}

/** The columns that identify a row. Undefined if the key is unknown. */
type Key = readonly string[] | undefined;

/** None if a late insert replaces nothing. Undefined if the server does not show that. */
export async function targetKeyOf(
  server: ClickHouse,
  options: ClickHouseOptions,
  { columns }: Table,
): Promise<readonly string[] | undefined> {
  const { database, table: name, columns: fields, id_column } = options;
  const partOf = (column: string): string | undefined =>
    column === id_column
      ? "idempotency_key"
      : fields
      ? fields.get(column)?.part
      : `json.${column}`;
  // A default, such as now(), gives a late row the highest version.
  const isGiven = (version: string): boolean =>
    fields?.has(version) ??
      columns.some(({ name, defaultSql }) => name === version && !defaultSql);
  const key = await keyOf(server, { database, name }, isGiven, []).catch(
    (error) => isOutage(error) ? Promise.reject(error) : undefined,
  );
  if (!key?.length) return key;
  const parts = key.flatMap((name) => inputsOf(name, columns))
    .flatMap((name) => partOf(name) ?? []);
  // Only a repeat of the same record has that key.
  if (parts.includes("idempotency_key")) return [];
  return parts.length > 0 ? [...new Set(parts)] : undefined;
}

/** `path` has the tables that the rows have passed. */
async function keyOf(
  server: ClickHouse,
  table: TableName,
  isGiven: (column: string) => boolean,
  path: readonly string[],
): Promise<Key> {
  const [database, name] = [table.database, table.name].map((each) =>
    quoted(each, "'")
  );
  const here = `${database}.${name}`;
  if (path.includes(here)) return undefined;
  const [found] = await server.select<Engine>(
    "SELECT engine, engine_full AS full, notEmpty(dependencies_table) AS hasViews, " +
      `(SELECT groupArray(name) FROM system.columns WHERE database = ${database} AND table = ${name} ` +
      "AND (is_in_sorting_key OR is_in_primary_key)) AS key " +
      `FROM system.tables WHERE database = ${database} AND name = ${name}`,
  );
  if (found === undefined) return undefined;
  const next = destinationOf(found, table.database), passed = [...path, here];
  const key = next
    ? await keyOf(server, next, isGiven, passed)
    : ownKey(found, isGiven);
  if (key?.length !== 0 || !found.hasViews) return key;
  // A view can rename columns, so only its engine counts.
  for (const view of await viewsOf(server, table)) {
    const target = targetName(view);
    const isHarmless = target
      ? (await keyOf(server, target, () => false, passed))?.length === 0
      : !replacing.test(/ ENGINE = (\w+)/.exec(view.creation)?.[1] ?? "");
    if (!isHarmless) return undefined;
  }
  return key;
}

function ownKey(found: Engine, isGiven: (column: string) => boolean): Key {
  const { engine, key } = found;
  if (!replacing.test(engine)) return adding.test(engine) ? [] : undefined;
  // A replicated engine has two texts before its columns.
  const version = engine.includes("Replacing") &&
    argumentsOf(found).find((each) => !each.startsWith("'"));
  if (version && isGiven(unquoted(version))) return [];
  return key.length > 0 ? key : undefined;
}

/** The table to which this engine passes its rows. */
function destinationOf(found: Engine, own: string): TableName | undefined {
  const at = ["Buffer", "Distributed"].indexOf(found.engine);
  if (at < 0) return undefined;
  const [database, name = ""] = argumentsOf(found).slice(at).map(unquoted);
  return { database: database || own, name };
}

function argumentsOf({ engine, full }: Engine): readonly string[] {
  const next = /(?:^\(|, )('(?:\\.|[^'\\])*'|`(?:\\.|[^`\\])*`|\w+)/gy;
  return Array.from(full.slice(engine.length).matchAll(next), (it) => it[1]!);
}

function unquoted(text: string): string {
  return /^\w/.test(text) ? text : text.slice(1, -1).replace(/\\(.)/g, "$1");
}

/** A column, and those from which the server can compute it. */
function inputsOf(name: string, columns: readonly Column[]): string[] {
  const words = columns.find((each) => each.name === name)?.defaultSql
    .match(/`[^`]+`|\w+/g)?.map(unquoted);
  return [
    name,
    ...columns.map((each) => each.name).filter((each) => words?.includes(each)),
  ];
}
