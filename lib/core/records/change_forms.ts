// Pure: no I/O, no clock, no randomness.
/** Turns a change on the way to a mirror into an insert or a delete of its row. Values keep their JSON text. */
import type { Record } from "../../../proto/messages/common.ts";
import { viewOf } from "./byte_writer.ts";
import { JsonFlag, JsonParts, scanJson } from "./json/json_scan.ts";
import { changeEntry, type SourceTable } from "./table_change.ts";

/** The JSON text of each member of an object. */
type Members = ReadonlyMap<string, string>;

export interface RowChange {
  readonly op: "update" | "delete";
  readonly record: Record;
  readonly members: Members;
  /** The new row of an update, or the old row of a delete. */
  readonly row: string;
  /** The key under which the target has the row. */
  readonly oldKey: string;
  readonly hasNewKey: boolean;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const parts = new JsonParts();

/** Undefined unless the record is an update or a delete that has its key. */
export function rowChangeOf(record: Record): RowChange | undefined {
  const members = membersOf(record.payload);
  const op = JSON.parse(members.get("op") ?? "null");
  if (op !== "update" && op !== "delete") return undefined;
  const key = keyColumnsOf(record);
  if (key.length === 0) return undefined;
  const before = members.get("before") ?? "null";
  const after = members.get("after") ?? "null";
  const newKey = keyIn(after, key);
  const oldKey = keyIn(before, key) ?? newKey;
  if (!oldKey) return undefined;
  const row = newKey ? after : before;
  const hasNewKey = newKey !== undefined && newKey !== oldKey;
  return { op, record, members, row, oldKey, hasNewKey };
}

/** If the key has changed, `before` keeps the old one, so that a mirror still moves the row. */
export function asInsert(change: RowChange): Record {
  const members = new Map(change.members)
    .set("before", change.hasNewKey ? change.oldKey : "null")
    .set("after", change.row);
  return withOperation(change.record, "insert", members);
}

/** For a delete: the insert of a row that has only the key. */
export function asKeyInsert(change: RowChange): Record {
  return asInsert({ ...change, row: change.oldKey });
}

/** For a delete: the same with its old row in `after` too. */
export function asFilledDelete({ record, members, row }: RowChange): Record {
  return withOperation(record, "delete", new Map(members).set("after", row));
}

/** It has only the key, because a function may hide the other columns. */
export function asDelete({ record, members, oldKey }: RowChange): Record {
  const kept = new Map([...members].filter(([name]) => name === "table"))
    .set("before", oldKey)
    .set("after", "null");
  const removal = withOperation(record, "delete", kept);
  return { ...removal, key: encoder.encode(oldKey) };
}

function withOperation(record: Record, op: string, members: Members): Record {
  const others = [...members].filter(([name]) => name !== "op");
  return {
    ...record,
    recordType: record.recordType.replace(/\.(update|delete)$/, `.${op}`),
    payload: encoder.encode(objectOf([["op", `"${op}"`], ...others])),
  };
}

/** In the order of the table, as in the key of a record. An earlier stage can have damaged the entry. */
function keyColumnsOf({ metadata }: Record): readonly string[] {
  try {
    const table: SourceTable = JSON.parse(metadata[changeEntry.table]!);
    return table.columns.map(([name]) => name)
      .filter((name) => table.key.includes(name));
  } catch {
    return [];
  }
}

function keyIn(row: string, columns: readonly string[]): string | undefined {
  const values = membersOf(encoder.encode(row));
  const key = columns.map((name): [string, string] => [
    name,
    values.get(name) ?? "null",
  ]);
  return key.some(([, value]) => value === "null") ? undefined : objectOf(key);
}

/** Empty unless the bytes are a JSON object. */
function membersOf(bytes: Uint8Array): Members {
  const members = new Map<string, string>();
  const flags = scanJson(viewOf(bytes), 0, bytes.length, parts);
  if (!(flags & JsonFlag.Object)) return members;
  const text = (start: number, end: number): string =>
    decoder.decode(bytes.subarray(start, end));
  for (let n = 0; n < parts.count; n++) {
    const name = text(parts.nameStarts[n]! - 1, parts.nameEnds[n]! + 1);
    const value = text(parts.valueStarts[n]!, parts.valueEnds[n]!);
    members.set(JSON.parse(name), value);
  }
  return members;
}

function objectOf(members: readonly (readonly [string, string])[]): string {
  const texts = members.map(([name, value]) =>
    `${JSON.stringify(name)}:${value}`
  );
  return `{${texts.join(",")}}`;
}
