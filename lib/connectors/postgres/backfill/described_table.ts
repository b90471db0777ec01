/** A table with the bytes that each of its records repeats, for changes and copied rows alike. */
import {
  type ByteWriter,
  constant,
} from "../../../core/records/byte_writer.ts";
import { tableText } from "../../../core/records/table_change.ts";
import type {
  CopiedLines,
  CopiedRows,
} from "../../shared/mirror/backfill/records.ts";
import { chunkEventBytes } from "../../shared/mirror/limits.ts";
import { typeWithId } from "../../shared/column_types/postgres_types.ts";
import { type Column, columnOf, type Tuple } from "../wire/pgoutput.ts";
import { cellFormOf, writeRow } from "../changes/row_json.ts";
import type { Catalog, KnownTable } from "./catalog.ts";
import type { Chunk, Layout } from "./chunk.ts";
import { type CopyState, rulesOf } from "./copy_state.ts";
import { EnumValues } from "./enum_values.ts";

export interface TableShape {
  readonly id: number;
  readonly schema: string;
  readonly name: string;
  readonly columns: readonly Column[];
  /** The number of each column. Undefined if they are not known. */
  readonly numbers: readonly number[] | undefined;
  readonly key: readonly string[];
}

export interface DescribedTable extends Layout, Pick<TableShape, "numbers"> {
  readonly id: number;
  /** As records name it: `schema.table`. */
  readonly name: string;
  /** The value of the metadata entry for the table. */
  readonly text: string;
  /** The columns for payloads and keys, in the order of the table. */
  readonly written: readonly Column[];
  readonly writtenKey: readonly Column[];
  readonly json: readonly Column[];
  readonly types: Catalog["types"];
  readonly enums: EnumValues;
}

const jsonType = 114, jsonbType = 3802, closingBrace = 125;
const jsonNullsLabel = constant(',"json_nulls":[');

export function describeTable(
  { id, schema, name, columns, numbers, key }: TableShape,
  state: CopyState,
  { types, database, options }: Pick<Catalog, "types" | "database" | "options">,
): DescribedTable {
  const text = tableText({
    origin: state.origin,
    // After a gap, the server may be another one, with other ids.
    id: numbers && rulesOf(options, state).followsRenames
      ? `${id}/${state.offset - (state.lifted ?? 0)}`
      : undefined,
    database: database.slice(database.indexOf("/") + 1),
    schema,
    name,
    key,
    columns: columns.map((column) => types.column(column)),
  });
  // A mirror needs the exact text of `json`, so it is copied as that of `jsonb` is.
  const written = columns.map((column) =>
    column.type === jsonType ? { ...column, type: jsonbType } : column
  );
  return {
    id,
    name: `${schema}.${name}`,
    text,
    columns,
    numbers,
    types,
    enums: new EnumValues(columns.flatMap((it) => types.enumOf(it) ?? [])),
    key: key.map((name) => columns.find((column) => column.name === name)!),
    written,
    writtenKey: written.filter(({ name }) => key.includes(name)),
    json: written.filter(({ type }) => type === jsonbType),
  };
}

export function copiedRows(table: DescribedTable, chunk: Chunk): CopiedRows {
  const { written, writtenKey } = table, { row, count } = chunk;
  let view: DataView | undefined;
  return {
    count,
    moveTo: (i) =>
      !(view = chunk.read(i))
        ? "dropped"
        : chunk.isAbsent
        ? "absent"
        : "present",
    writeKey: (out) => writeRow(out, view!, writtenKey, row),
    writeAfter(payload) {
      writeRow(payload, view!, written, row);
      writeJsonNulls(payload.byte(closingBrace), view!, table, row);
    },
    lines: chunk.hasLines ? copiedLines(table, chunk) : undefined,
  };
}

function copiedLines(table: DescribedTable, chunk: Chunk): CopiedLines {
  const { columns, writtenKey, json } = table;
  const exact = columns.filter(({ type }) => type === jsonType);
  // The record of a line would not tell JSON's null from NULL, and would have no line end in a value.
  const isPlain = (i: number): boolean => {
    const view = chunk.read(i), { row } = chunk;
    return view !== undefined &&
      !json.some(({ index }) => isJsonNull(view, row[index]!)) &&
      !exact.some(({ index }) => hasLineEnd(view, row[index]!));
  };
  return {
    columns: columns.map(({ name, type, modifier }) => ({
      name,
      form: cellFormOf(type),
      type: typeWithId(type, modifier),
    })),
    key: writtenKey.map(({ index }) => index),
    take: (i, out) =>
      (json.length === 0 || isPlain(i)) &&
      chunk.takeLine(i, out, chunkEventBytes),
  };
}

function hasLineEnd(view: DataView, at: number): boolean {
  if (at <= 0) return false;
  for (let i = at + 4, end = i + view.getInt32(at); i < end; i++) {
    if (view.getUint8(i) === 10 || view.getUint8(i) === 13) return true;
  }
  return false;
}

/** Adds to a complete payload the columns whose `null` is a JSON value, and not SQL's NULL. */
export function writeJsonNulls(
  payload: ByteWriter,
  view: DataView,
  { json }: Pick<DescribedTable, "json">,
  row: Tuple,
): void {
  let count = 0;
  for (let i = 0; i < json.length; i++) {
    const { index, label } = json[i]!;
    if (!isJsonNull(view, row[index]!)) continue;
    if (count++ === 0) {
      payload.length -= "}".length;
      payload.range(jsonNullsLabel, 0, jsonNullsLabel.byteLength);
    }
    payload.range(label, count === 1 ? 1 : 0, label.byteLength - 1);
  }
  if (count > 0) payload.text("]}");
}

/** No other JSON value starts with `n`. */
function isJsonNull(view: DataView, at: number): boolean {
  if (at <= 0) return false;
  let first = at + 4;
  while (view.getUint8(first) <= 32) first++;
  return view.getUint8(first) === 110;
}

/** Describes a table as the catalog has it. */
export function describeKnown(
  table: KnownTable,
  state: CopyState,
  catalog: Catalog,
): DescribedTable {
  const columns = table.columns.map((column, i) => columnOf(i, column));
  const numbers = table.columns.map(({ number }) => number);
  return describeTable({ ...table, columns, numbers }, state, catalog);
}
