/** Reads the definitions of tables, with the types that a mirror would give their columns. */
import type {
  DefinedColumn,
  LeftOutKind,
  TableDefinition,
} from "../../../connector/table_definition.ts";
import type { ListedTable } from "../../../sql/query/dialect.ts";
import { columnOf } from "../backfill/columns.ts";
import type { Connection } from "../connection.ts";
import {
  type Column,
  definitionOf,
  hasZeroDefault,
  shownTables,
} from "../shown_table.ts";
import { declaredType, mysqlFamily, typeNames } from "../type_names.ts";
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
    const { columns, indexes, keys, checks, next } = definitionOf(
      table,
      text,
      db.isMariaDb,
    );
    const of = (kind: LeftOutKind, parts: readonly { name: string }[]) =>
      parts.map(({ name }) => [kind, name] as const);
    return {
      family: mysqlFamily,
      columns: columnsOf(schema, name).map(([name, shown, collation]) => {
        const column = columns.find((each) => each.name === name);
        const isJson = checks.some((it) => it.isJson && it.name === name);
        const typed = typesOf(name, shown, collation);
        return {
          ...typed,
          ...isJson && { own: "json" },
          isRequired: !!column?.isRequired && !hasZeroDefault(column),
          ignoresCase: !!column?.ignoresCase,
          next: column?.isCounter ? next : undefined,
          default: column && plainDefault(column, typed.type),
        };
      }),
      indexes: indexes.filter((it) => it.isPlain && it.name !== "PRIMARY"),
      keys,
      leftOut: [
        ...of("check", checks.filter((it) => !it.isJson)),
        ...of("index", indexes.filter((it) => !it.isPlain)),
        ...of("generated", columns.filter((it) => it.isGenerated)),
        ...of("default", columns.filter((it) => it.default === "unknown")),
        ...of("update time", columns.filter((it) => it.hasUpdateTime)),
        ...of("trigger", triggersOf(schema, name).map(([name]) => ({ name }))),
        ...of(
          "partitioning",
          /^(\/\*!\d+)? ?PARTITION BY/m.test(text) ? [{ name: "" }] : [],
        ),
      ],
    };
  });
}

function typesOf(name: string, shown: string, collation: string | undefined) {
  const { type, size, form } =
    columnOf({ name, definition: shown, charset: null, collation: null }) ?? {};
  // The catalog of MariaDB has a question mark for an emoji in a label.
  const own = shown.includes("?")
    ? undefined
    : shown + (collation ? ` collate ${collation}` : "");
  return {
    ...{ name, shown, own },
    type: type && (declaredType(type, size) ?? type),
    isLoose: form === "enum" || form === "set" ||
      /geom|point|line|polygon|vector/.test(shown),
  };
}

function plainDefault(
  column: Column,
  type: string | undefined,
): DefinedColumn["default"] {
  const given = column.default;
  if (!given || given === "unknown" || hasZeroDefault(column)) return undefined;
  if (given === "now") return given;
  const bytes = "text" in given ? new TextEncoder().encode(given.text) : given;
  if (type === typeNames.bytes) return { text: `\\x${bytes.toHex()}` };
  // The session has the time zone UTC.
  const zone = column.type === "timestamp" ? "+00" : "";
  return { text: new TextDecoder().decode(bytes) + zone };
}
