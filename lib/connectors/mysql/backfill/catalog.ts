/** Reads the tables that the source stands for, as they are now. */
import { quote } from "../../../base/errors.ts";
import { tableLabel } from "../../shared/mirror/stops.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { cascadeWords, readEdges } from "../changes/cascades.ts";
import { schemasOf } from "../changes/selection.ts";
import type { Connection } from "../connection.ts";
import type { Shape } from "./admission.ts";
import { CascadeGraph } from "./cascade_graph.ts";
import { type CatalogColumn, columnOf, type ColumnRow } from "./columns.ts";
import { withRowNumbers } from "./keyless.ts";
import type { CascadeRule, ServerRules } from "./rules.ts";

export interface CatalogTable extends Shape {
  readonly columns: readonly CatalogColumn[];
  /** The server's estimates. */
  readonly rows: number;
  readonly bytes: number;
}

export interface Catalog {
  /** By `nameKey`, in the order of their first copies. */
  readonly tables: ReadonlyMap<string, CatalogTable>;
  /** Also has the ancestors that are not mirrored. */
  readonly graph: CascadeGraph;
  readonly rule: CascadeRule;
}

/** The names of a row of `information_schema`. */
type Of = { readonly schema: string; readonly table: string };
const of = "table_schema as `schema`, table_name as `table`";

export async function readCatalog(
  db: Connection,
  { isSelected, takesKeyless, cascadeRule }: ServerRules,
): Promise<Catalog> {
  const rule = await cascadeRule(), schemas = await schemasOf(db, isSelected);
  const found = (await tablesIn(db, [...schemas])).filter(isSelected);
  const { edges, hidden } = await readEdges(db, rule === "ignore" ? [] : found);
  const graph = new CascadeGraph(edges), obstacles = new Map<string, string>();
  for (const parent of hidden) {
    for (const key of graph.below(graph.edgesOf(parent)).keys()) {
      obstacles.set(
        key,
        `the user needs SELECT on ${
          tableLabel(parent)
        }, whose changes cascade into it`,
      );
    }
  }
  for (const key of rule ? [] : graph.below().keys()) {
    obstacles.set(key, `a foreign key ${cascadeWords("it", true)}`);
  }
  const tables = graph.parentsFirst(found).map((it): CatalogTable => ({
    ...takesKeyless ? withRowNumbers(it) : it,
    obstacle: it.obstacle ?? obstacles.get(nameKey(it)),
    hasCascade: graph.edgesInto(it).length > 0 || undefined,
    textKeys: rule === "run" ? textKeysOf(graph, it) : [],
  }));
  return {
    tables: new Map(tables.map((it) => [nameKey(it), it])),
    graph,
    rule,
  };
}

/** The first parent of a cascade is not read at the target. */
function textKeysOf(graph: CascadeGraph, table: CatalogTable): string[] {
  const own = graph.edgesInto(table).flatMap((it) => it.columns);
  const referenced = graph.edgesOf(table).flatMap((it) => it.referenced);
  const compared = own[0] ? [...own, ...referenced] : [];
  return table.columns.filter(({ form }) => form === "text")
    .map(({ name }) => name.toLowerCase()).filter((it) =>
      compared.includes(it)
    );
}

async function tablesIn(
  db: Connection,
  schemas: readonly string[],
): Promise<CatalogTable[]> {
  if (schemas.length === 0) return [];
  const read = async <Row>(
    names: string,
    view: string,
    rest: string,
  ): Promise<Map<string, (Row & Of)[]>> =>
    Map.groupBy(
      await db.query<Row & Of>(
        `select ${of}, ${names} from information_schema.${view} where table_schema in (?) ${rest}`,
        [schemas],
      ),
      ({ schema, table: name }) => nameKey({ schema, name }),
    );
  const tables = await read<{ kind: string; count: string; bytes: string }>(
    "table_type as kind, table_rows as count, data_length as bytes",
    "tables",
    "and table_type in ('BASE TABLE', 'SYSTEM VERSIONED') order by table_schema, table_name",
  );
  const columns = await read<ColumnRow & { isKey: string }>(
    `column_name as name, column_type as definition, character_set_name as charset,
      collation_name as \`collation\`, column_key = 'PRI' as isKey`,
    "columns",
    "order by ordinal_position",
  );
  const indexes = await read<{ index: string; name: string }>(
    "index_name as `index`, column_name as name",
    "statistics",
    "and non_unique = 0 order by index_name <> 'PRIMARY', seq_in_index",
  );
  return [...tables].flatMap(([id, [table]]) => {
    const { schema, table: name, kind, count, bytes } = table!,
      rows = columns.get(id);
    // The table was dropped meanwhile, or the server has ignored the case of the name.
    if (!rows || !schemas.includes(schema)) return [];
    const own = rows.map(columnOf), unknown = rows[own.indexOf(undefined)];
    // Without a primary key, the server marks the columns of the unique key that takes its place.
    const marked = rows.flatMap((it) => Number(it.isKey) ? it.name : []);
    const key =
      Map.groupBy(indexes.get(id) ?? [], ({ index }) => index).values()
        .map((parts) => parts.map(({ name }) => name))
        .find((names) =>
          names.length === marked.length &&
          names.every((it) => marked.includes(it))
        ) ?? [];
    return {
      ...{ schema, name, key, rows: Number(count), bytes: Number(bytes) },
      columns: own.filter((it) => it !== undefined),
      obstacle: kind !== "BASE TABLE"
        ? 'its binlog also has the history of its rows. Name it in "exclude"'
        : unknown &&
          `its column ${quote(unknown.name)} has the unknown type ${
            quote(unknown.definition)
          }. Name it in "exclude"`,
    };
  });
}
