/**
 * The messages that a source and its commands write into the WAL. They need no table, and they reach
 * the reader of the slot on any router, in order with the changes.
 */
import { Buffer } from "node:buffer";
import type { PendingQuery } from "postgres";
import type { Key } from "../../shared/mirror/backfill/progress.ts";
import { type Sql, textParameter } from "../database.ts";

export type Message =
  /** Marks the place of a chunk. With `isAwaited`, a command waits until the cursor has passed it. */
  | { readonly marker: string; readonly isAwaited?: true }
  /** Asks for a new copy of these tables, or of all. */
  | { readonly slot: string; readonly tables?: readonly number[] }
  /** Asks for single rows. An absent row is sent as a delete. Without keys, it asks for the notice of the table. */
  | {
    readonly slot: string;
    readonly table: number;
    readonly keys: readonly Key[];
  };

const prefix = "conveyor";

/** Its row has the LSN of the message. */
export function writeMessage(
  sql: Sql,
  message: Message,
): PendingQuery<{ lsn: string }[]> {
  const content = textParameter(sql, JSON.stringify(message));
  return sql`select pg_logical_emit_message(true, ${
    textParameter(sql, prefix)
  }, ${content})::text as lsn`;
}

/** Reads a message of pgoutput from its flags on. Undefined if it is one of another program. */
export function readMessage(view: DataView, at: number): Message | undefined {
  // An LSN follows the flags, and the length of the content follows the prefix.
  const bytes = Buffer.from(view.buffer, view.byteOffset + at + 9);
  if (bytes.toString("latin1", 0, prefix.length + 1) !== `${prefix}\0`) return;
  const start = prefix.length + 5;
  try {
    const end = start + bytes.readUInt32BE(start - 4);
    const message = JSON.parse(bytes.toString("utf8", start, end));
    if (typeof message !== "object") return undefined;
    const { tables = [], keys = [] } = message;
    const isKey = (key: Key) => key.every((text) => typeof text === "string");
    return tables.every(Number.isInteger) && keys.every(isKey)
      ? message
      : undefined;
  } catch {
    return undefined;
  }
}
