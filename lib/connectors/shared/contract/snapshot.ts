/**
 * The tables that a source with `snapshot` reads. The source saves them before its first record, and each sink of
 * the run loads them. Only `once` has them, and it keeps them in memory.
 */
import type { DataType } from "../column_types/data_type.ts";
import type { StageContext, TableName } from "./contract.ts";
import type { TableDefinition } from "./table_definition.ts";

/** Each of its records has the metadata `schema` and `table`. */
export interface SnapshotTable extends TableName {
  /** The columns of the primary key. It can be empty. */
  readonly key: readonly string[];
  readonly type: DataType;
  /** True for a view, which can sort its rows. */
  readonly isView?: boolean;
  /** True if the source finds the type while it reads, and saves it under `typeName`. */
  readonly findsType?: boolean;
  /** Set if the source has `definitions: true`. */
  readonly definition?: TableDefinition | undefined;
}

export interface TableRows extends TableName {
  readonly rows: number;
}

/** Their name in the memory of each stage. */
export const snapshotName = "snapshot";

export function typeName(table: string): string {
  return `${snapshotName} of ${table}`;
}

/** The type of a table, as far as the source knows it by now. */
export async function typeOf(
  { name, type, findsType }: SnapshotTable,
  { memory }: StageContext,
): Promise<DataType> {
  const text = findsType && await memory?.load(typeName(name));
  return text ? JSON.parse(text) : type;
}

/** Undefined if the pipeline reads no snapshot. Throws Unavailable until the source has saved its tables. */
export async function snapshotOf(
  { memory }: StageContext,
): Promise<readonly SnapshotTable[] | undefined> {
  const text = await memory?.load(snapshotName);
  return text === undefined ? text : JSON.parse(text);
}

/** The name of a table in messages. */
export function labelOf({ schema, name }: TableName): string {
  return JSON.stringify(`${schema}.${name}`);
}
