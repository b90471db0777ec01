/** Reads the tables and rows in version 1 of PostgreSQL's logical replication messages. */
import { Buffer } from "node:buffer";
import { sameRange } from "../../../base/same_bytes.ts";
import { sharedFields } from "../../../core/records/batch_builder.ts";
import { constant, viewOf } from "../../../core/records/byte_writer.ts";

export type Operation = "insert" | "update" | "delete" | "truncate";

/** The columns of each table's primary key, by the id of the table. */
export type PrimaryKeys = ReadonlyMap<number, readonly string[]>;

/** A table, with the bytes that its records repeat. */
export interface Relation extends Record<Operation, RecordHead> {
  readonly id: number;
  readonly schema: string;
  readonly name: string;
  readonly hasFullIdentity: boolean;
  readonly columns: readonly Column[];
  readonly keyColumns: readonly Column[];
  /** The rows of the current change. Only the replica identity has values in `before`. */
  readonly before: Tuple;
  readonly after: Tuple;
}

export interface RecordHead {
  /** The serialized type of the record. */
  readonly type: DataView;
  /** The payload, up to the value of `before`. */
  readonly payload: DataView;
}

export interface Column {
  readonly index: number;
  readonly name: string;
  /** `,"name":` */
  readonly label: DataView;
  /** To ask a DataView for its length is a call of the runtime. */
  readonly labelBytes: number;
  readonly type: number;
  readonly modifier: number;
  readonly inIdentity: boolean;
}

/** For each column, the position of its value: a length of 4 bytes, and the server's text. */
export type Tuple = Int32Array;
/** The entries of a tuple that are no positions. */
export const notSent = 0;
export const sqlNull = -1;

/** PostgreSQL counts time from the year 2000. */
export const epochMicros = 946_684_800_000_000;

const letter = { fullIdentity: 102, text: 116, null: 110 };

/** Reads the description of a table, which starts with its id. */
export function readRelation(
  view: DataView,
  start: number,
  primaryKeys: PrimaryKeys,
): Relation {
  const bytes = Buffer.from(view.buffer, view.byteOffset, view.byteLength);
  let at = start;
  const uint = (size: number): number =>
    bytes.readUIntBE((at += size) - size, size);
  const text = (): string =>
    bytes.toString("utf8", at, (at = bytes.indexOf(0, at) + 1) - 1);

  const id = uint(4);
  const primaryKey = primaryKeys.get(id);
  const [schema, name] = [text(), text()];
  const table = `${schema}.${name}`;
  const hasFullIdentity = uint(1) === letter.fullIdentity;
  const columns = Array.from({ length: uint(2) }, (_, index) => {
    const [inIdentity, name, type] = [uint(1) === 1, text(), uint(4)];
    return columnOf(index, { name, type, modifier: uint(4) | 0 }, inIdentity);
  });
  const head = (op: Operation): RecordHead => ({
    type: viewOf(sharedFields({ recordType: `${table}.${op}` })),
    payload: constant(
      `{"op":"${op}","table":${JSON.stringify(table)},"before":`,
    ),
  });
  return {
    id,
    schema,
    name,
    hasFullIdentity,
    columns,
    // A full identity changes with every update, so it would not keep the changes of a row in order.
    keyColumns: columns.filter(({ name, inIdentity }) =>
      hasFullIdentity ? primaryKey?.includes(name) : inIdentity
    ),
    before: new Int32Array(columns.length),
    after: new Int32Array(columns.length),
    insert: head("insert"),
    update: head("update"),
    delete: head("delete"),
    truncate: head("truncate"),
  };
}

export function columnOf(
  index: number,
  { name, type, modifier }: Pick<Column, "name" | "type" | "modifier">,
  inIdentity = false,
): Column {
  const label = constant(`,${JSON.stringify(name)}:`);
  return {
    index,
    name,
    label,
    labelBytes: label.byteLength,
    type,
    modifier,
    inIdentity,
  };
}

/** Fills the tuple, and returns the end of the row. */
export function readTuple(view: DataView, start: number, tuple: Tuple): number {
  let at = start + 2; // the number of columns
  for (let i = 0; i < tuple.length; i++) {
    const form = view.getUint8(at++);
    if (form === letter.text) {
      tuple[i] = at;
      at += 4 + view.getInt32(at);
    } else tuple[i] = form === letter.null ? sqlNull : notSent;
  }
  return at;
}

export function lacksValues(
  { columns }: Pick<Relation, "columns">,
  row: Tuple,
): boolean {
  for (let i = 0; i < columns.length; i++) {
    if (row[columns[i]!.index] === notSent) return true;
  }
  return false;
}

/** True if one of the columns has a value in both rows, and the values differ. */
export function hasChanged(
  view: DataView,
  columns: readonly Column[],
  before: Tuple,
  after: Tuple,
): boolean {
  for (let i = 0; i < columns.length; i++) {
    const { index } = columns[i]!, old = before[index]!, at = after[index]!;
    if (old <= 0 || at <= 0) continue;
    const size = view.getInt32(at);
    if (
      size !== view.getInt32(old) ||
      !sameRange(view, old + 4, view, at + 4, size)
    ) return true;
  }
  return false;
}
