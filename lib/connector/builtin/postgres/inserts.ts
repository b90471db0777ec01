/**
 * Makes INSERT statements from records. The rows of a statement are one JSON parameter, and the
 * server converts each value to the type of its column. No text of a record becomes SQL.
 */
import type { Record } from "../../../../proto/messages/common.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { payloadJson } from "../record_field.ts";
import { identifier } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import type { Column, Table } from "./table.ts";

export interface Row {
  /** The columns that the row has values for. */
  readonly columns: readonly Column[];
  /** The values, as a JSON object. */
  readonly json: string;
  /** Rows of the same shape can share a statement. */
  readonly shape: string;
  /** The value of the unique key, if the row may update another. */
  readonly key: string | undefined;
}

export interface Insert {
  readonly text: string;
  /** The query within `text` that converts the values. */
  readonly conversion: string;
  readonly parameter: string;
}

/** Throws InvalidArgument if the record has no value for any column. */
export function rowOf(record: Record, table: Table, options: SinkOptions): Row {
  const updates = options.on_conflict === "update";
  const values: { [column: string]: unknown } = Object.create(null);
  const columns: Column[] = [];
  let shape = "";
  for (const column of table.columns) {
    const { name, hasDefault } = column;
    const value = options.columns
      ? options.columns.get(name)!(record)
      : payloadField(record, name);
    // In other columns a missing value is the same as null.
    if (updates || hasDefault) shape += value === undefined ? "-" : "+";
    if (value === undefined) continue;
    values[name] = value;
    columns.push(column);
  }
  if (columns.length === 0) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `The record must have a value for a column of ${table.name}: ${
        table.columns.map(({ name }) => name).join(", ")
      }`,
    );
  }
  const key = updates
    ? JSON.stringify(table.key.map((name) => values[name]))
    : undefined;
  return { columns, json: JSON.stringify(values), shape, key };
}

function payloadField(record: Record, name: string): unknown {
  const json = payloadJson(record);
  const isObject = typeof json === "object" && json && !Array.isArray(json);
  return isObject && Object.hasOwn(json, name)
    ? Reflect.get(json, name)
    : undefined;
}

/** The statements for these rows, in order. One statement cannot update a row twice. */
export function insertsOf(
  rows: readonly Row[],
  table: Table,
  options: SinkOptions,
): readonly Insert[] {
  const runs: Row[][] = [];
  const keys = new Set<string | undefined>();
  for (const row of rows) {
    if (runs.at(-1)?.[0]?.shape !== row.shape || keys.has(row.key)) {
      runs.push([]);
      keys.clear();
    }
    runs.at(-1)!.push(row);
    if (row.key !== undefined) keys.add(row.key);
  }
  return runs.map((run) => {
    const columns = table.columns.filter((column) =>
      run.some((row) => row.columns.includes(column))
    );
    const names = columns.map(({ name }) => name);
    const typed = columns.map(({ name, type }) =>
      `${identifier(name)} ${type}`
    );
    const conversion =
      `select * from json_to_recordset($1::text::json) as r(${typed})`;
    return {
      conversion,
      text:
        `insert into ${table.name} (${names.map(identifier)}) ${conversion} ` +
        conflictClause(names, table, options),
      parameter: `[${run.map(({ json }) => json)}]`,
    };
  });
}

function conflictClause(
  names: readonly string[],
  { key }: Table,
  { on_conflict: action }: SinkOptions,
): string {
  if (action === "error") return "";
  const target = key.length > 0 ? `(${key.map(identifier)})` : "";
  const assignments = names.filter((name) => !key.includes(name))
    .map(identifier).map((name) => `${name} = excluded.${name}`);
  return action === "update" && assignments.length > 0
    ? `on conflict ${target} do update set ${assignments}`
    : `on conflict ${target} do nothing`;
}
