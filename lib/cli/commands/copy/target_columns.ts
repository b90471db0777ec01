/** Looks at the target before an append, and after a copy. Only Deno can import this file. */
import { worded } from "../../../base/option_words.ts";
import type {
  Address,
  CatalogColumn,
} from "../../../connectors/shared/contract/address.ts";
import type { TableName } from "../../../connectors/shared/contract/contract.ts";
import {
  type DataType,
  typeAt,
} from "../../../connectors/shared/column_types/data_type.ts";
import { typeNamed } from "../../../connectors/shared/column_types/postgres_types.ts";
import { catalogRowsMax } from "../../../../clients/limits.ts";
import { peekRecordsMax } from "../../../connectors/shared/limits.ts";
import { type Look, Sample } from "../peek/sample.ts";
import { firstTables } from "../peek/set_tables.ts";
import type { TargetColumn } from "./copy_result.ts";
import { type Copy, eachSchema, eachTable } from "./copy_pipeline.ts";
import { targetTypes } from "./target_types.ts";

export interface Target {
  readonly to: Address;
  readonly copy: Copy;
  readonly look: Look;
}

/**
 * A database has its own names for types. A file gets those of `peek`. `copied` are the tables of a snapshot.
 * `onTwin` gets a written table, and another table whose name differs only in the case of letters.
 */
export async function targetColumns(
  target: Target,
  copied: readonly TableName[],
  onTwin: (name: string, twin: string) => void,
): Promise<TargetColumn[]> {
  const { to, copy } = target;
  const { database } = to, { table: parts = [], sink } = copy;
  if (!database) {
    if (to.place === "-" || JSON.stringify(sink.options).includes("{{")) {
      return [];
    }
    const { format } = sink.options;
    const isParquet = format
      ? format === "parquet"
      : /\.parquet$/.test(to.place);
    const { fields } = await readTarget(
      target,
      { format, types: "auto", require_files: false },
      isParquet ? 0 : undefined,
    );
    return fields.map(({ field, type }) => ({ column: field, type }));
  }
  const [name, schema] = parts.toReversed(), isOne = name !== eachTable;
  const sample = await readTarget(target, {
    query: database.columnsQuery(isOne ? name : undefined),
  }, catalogRowsMax);
  const keyOf = (parts: readonly string[]) =>
    JSON.stringify(parts.slice(schema ? -2 : -1));
  const keyOfRow = (row: CatalogColumn) => keyOf([row.schema, row.table]);
  const written = new Set(
    (isOne ? [parts] : copied.map((
      it,
    ) => [schema === eachSchema ? it.schema : schema!, it.name])).map(keyOf),
  );
  // A server can fold the case of names, or have a table for each spelling.
  const folded = new Set(written.values().map((key) => key.toLowerCase()));
  const alike = Map.groupBy(
    sample.rows<CatalogColumn>().filter((row) => schema || row.visible),
    (row) => keyOfRow(row).toLowerCase(),
  );
  const nameOf = (row: CatalogColumn) =>
    schema ? `${row.schema}.${row.table}` : row.table;
  return [...alike].filter(([key]) => folded.has(key))
    .flatMap(([, rows]) => {
      const exact = rows.filter((row) => written.has(keyOfRow(row)));
      const twin = rows.find((row) => !written.has(keyOfRow(row)));
      if (exact[0] && twin) onTwin(nameOf(exact[0]), nameOf(twin));
      return exact[0] ? exact : rows;
    })
    .map((row) => ({
      table: nameOf(row),
      column: row.column,
      type: row.type,
    }));
}

/** JSON announces no types, so its first records are read again. A stream comes only once. */
export async function sourceType(
  { to, copy: { source, flattens }, look }: Target,
  from: Address,
  announced: DataType,
  columns: readonly TargetColumn[],
): Promise<DataType> {
  const isOpen = (name: string) =>
    /^(null|mixed)$/.test(typeAt(announced, [name]).kind);
  const mayBeLost = columns.some(({ column, type }) =>
    isOpen(column) && (!to.database || /text|datetime|tinyint/i.test(type))
  );
  if (
    !mayBeLost || !from.hasFiles || from.isStream || flattens ||
    source.options.tables
  ) return announced;
  const options = JSON.stringify(source.options);
  const connector = { name: source.name, role: "source", options } as const;
  const sample = await Sample.of(connector, look, () => {}).catch(
    () => {},
  );
  const fields = sample?.fields.map(({ field, type }) =>
    [
      field,
      isOpen(field) ? typeNamed(type) : typeAt(announced, [field]),
    ] as const
  );
  return fields ? { kind: "object", fields } : announced;
}

/** Fewer rows than were written show a key that is not unique, as that of an order is among its lines. */
export async function mergeWarning(
  target: Target,
  written: number,
): Promise<string | undefined> {
  const { to: { database }, copy: { table, sink } } = target;
  if (!database || !sink.options.key || table!.includes(eachTable)) return;
  const name = table!.map(database.quoted).join(".");
  const sample = await readTarget(target, {
    query:
      `select count(*) as n from (select 1 from ${name} limit ${written}) t`,
  });
  const { n } = sample.rows<{ n: number }>()[0]!;
  if (n >= written) return;
  return `Rows of the input have the same key, so ${written} rows became ${n}. If they are different rows, give ${
    worded("--key")
  } more columns, and use a new table`;
}

/**
 * Gives an append the types of its target. With `text` in `--types`, the user asks for a column of text. A stream is
 * not asked for its tables, because it comes only once.
 */
export async function withTargetTypes(
  target: Target,
  from: Address,
): Promise<Copy> {
  const { to: { database }, copy } = target, { source, sink, table } = copy;
  const types: Record<string, string> = {}, hints: typeof types = {};
  let hasRows = false;
  const isSet = table?.includes(eachTable) && source.options.tables &&
    !from.isStream;
  if (!isSet && JSON.stringify(sink.options).includes("{{")) return copy;
  const tables = isSet
    ? await firstTables(source, target.look, catalogRowsMax)
    : [{ table: "" }];
  for (const { table: own } of tables) {
    const name = table?.map((part) =>
      database!.quoted(part === eachTable ? own : part)
    ).join(".");
    const sample = await readTarget(
      target,
      database
        ? { query: `select * from ${name} limit ${peekRecordsMax}` }
        : { format: sink.options.format, types: "auto", keep_values: true },
    ).catch(() => {});
    const rows = sample?.records.filter(({ recordType }) => !recordType) ?? [];
    const found = targetTypes(rows.map(({ payload }) => payload), sample?.type);
    hasRows ||= rows.length > 0;
    for (const [column, type] of Object.entries(found)) {
      types[column] = hints[own ? `${own}.${column}` : column] = type;
    }
  }
  const rules = source.options.types;
  const asksForText = rules === "text" || Object.entries(Object(rules))
    .some(([name, rule]) =>
      (Object(rule).type ?? rule) === "text" &&
      (name === "*" || (types[name] ?? "text") !== "text")
    );
  const given = hasRows && "format" in source.options &&
    { target_types: hints };
  return {
    ...copy,
    source: { ...source, options: { ...given, ...source.options } },
    sink: { ...sink, options: { ...sink.options, keep_types: !asksForText } },
  };
}

export function readTarget(
  { to, copy: { sink }, look }: Target,
  more: object,
  recordsMax?: number,
): Promise<Sample> {
  const source: Record<string, unknown> = { ...to.source };
  // The sink has the references to secrets, and the options of `--write`.
  const shared = Object.keys(source).filter((name) =>
    to.database || name !== "path"
  );
  for (const name of [...shared, "tls"]) {
    source[name] = sink.options[name] ?? source[name];
  }
  const options = JSON.stringify({ ...source, ...more });
  const connector = { name: to.connector, role: "source", options } as const;
  return Sample.of(connector, look, () => {}, recordsMax);
}
