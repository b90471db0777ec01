/** Reads the definitions of tables for a copy. */
import type {
  LeftOutKind,
  TableDefinition,
} from "../../shared/contract/table_definition.ts";
import type { ListedTable } from "../../shared/sql/query/dialect.ts";
import { columnOf } from "../backfill/columns.ts";
import type { Connection } from "../connection.ts";
import { definedTable, isCheckedJson } from "../defined_table.ts";
import { type Definition, definitionOf, shownTables } from "../shown_table.ts";
import { entriesIn } from "./tables.ts";

/** The connection must take scripts. */
export async function readDefinitions(
  db: Connection,
  all: readonly ListedTable[],
): Promise<readonly TableDefinition[]> {
  const schemas = all.map(({ schema }) => db.client.escape(schema));
  const isNear = `table_schema in (${[...new Set(schemas)]})`;
  const columnsOf = await entriesIn(
    db,
    "column_name, column_type, collation_name from information_schema.columns",
    `${isNear} order by ordinal_position`,
  );
  // Without the privilege TRIGGER, the server shows none.
  const triggersOf = await entriesIn(
    db,
    `trigger_name from (select event_object_schema as table_schema, event_object_table as table_name, trigger_name
      from information_schema.triggers) as t`,
    isNear,
  );
  const tables = all.filter(({ kind }) => kind === "table");
  const texts = tables.length > 0 ? await shownTables(db, tables) : [];
  return all.map((table) => {
    const { schema, name } = table, text = texts[tables.indexOf(table)] ?? ")";
    const shown = definitionOf(table, text, db.isMariaDb);
    const typed = columnsOf(schema, name)
      .map(([name, type, collation]) => typesOf(shown, name, type, collation));
    const defined = definedTable(shown, typed);
    const of = (kind: LeftOutKind, parts: readonly { name: string }[]) =>
      parts.map(({ name }) => [kind, name] as const);
    return {
      ...defined,
      leftOut: [
        ...defined.leftOut,
        ...of("trigger", triggersOf(schema, name).map(([name]) => ({ name }))),
        ...of(
          "partitioning",
          /^(\/\*!\d+)? ?PARTITION BY/m.test(text) ? [{ name: "" }] : [],
        ),
      ],
    };
  });
}

function typesOf(
  table: Definition,
  name: string,
  shown: string,
  collation: string | undefined,
) {
  const { type, size, form } =
    columnOf({ name, definition: shown, charset: null, collation: null }) ?? {};
  // The catalog of MariaDB has a question mark for an emoji in a label.
  const own = shown.includes("?")
    ? undefined
    : shown + (collation ? ` collate ${collation}` : "");
  return {
    name,
    shown,
    own: isCheckedJson(table, name) ? "json" : own,
    type,
    size,
    isLoose: form === "enum" || form === "set" ||
      /geom|point|line|polygon|vector/.test(shown),
  };
}
