/**
 * Turns the messages of a slot into records. A transaction is never held in memory: each change has
 * its own position, and after a restart the changes up to the cursor are skipped.
 */
import { Buffer } from "node:buffer";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import {
  type Change,
  Pgoutput,
  type Relation,
  type Tuple,
} from "./pgoutput.ts";
import {
  between,
  cursorOf,
  isAfter,
  lsnText,
  type Position,
} from "./position.ts";
import type { WalMessage } from "./wal_stream.ts";

/** The columns of each table's primary key, by the id of the table. */
export type PrimaryKeys = ReadonlyMap<number, readonly string[]>;

interface Transaction {
  readonly lsn: string;
  readonly time: { readonly seconds: bigint; readonly nanos: number };
  position: Position;
}

export class ChangeRecords {
  readonly #pgoutput = new Pgoutput();
  readonly #origin: string;
  readonly #primaryKeys: PrimaryKeys;
  /** The position of the last cursor that was returned. */
  #returned: Position;
  /** The latest position between transactions. */
  #complete = between(0n);
  #open: Transaction | undefined;

  constructor(origin: string, start: Position, primaryKeys: PrimaryKeys) {
    this.#origin = origin;
    this.#returned = start;
    this.#primaryKeys = primaryKeys;
  }

  read(messages: readonly WalMessage[]): CursorRecord[] {
    const records: CursorRecord[] = [];
    for (const { lsn, data } of messages) {
      if (!data && !this.#open) this.#complete = between(lsn);
      for (const message of data ? this.#pgoutput.decode(data) : []) {
        if (message.kind === "begin") {
          const { commitLsn, micros } = message;
          const nanos = Number(micros % 1_000_000n) * 1_000;
          this.#open = {
            lsn: lsnText(commitLsn),
            time: { seconds: micros / 1_000_000n, nanos },
            position: between(commitLsn),
          };
        } else if (message.kind === "commit") {
          this.#open = undefined;
          this.#complete = between(message.endLsn);
        } else {
          const record = this.#record(message, lsn, this.#open!);
          if (record) records.push(record);
        }
      }
    }
    return records;
  }

  /** A cursor behind WAL that had no changes. Without it, the slot of an idle table holds all WAL. */
  progress(): readonly CursorRecord[] {
    const cursor = this.#advance(this.#complete);
    return cursor ? [{ cursor, skip: true }] : [];
  }

  #advance(position: Position): string | undefined {
    if (!isAfter(position, this.#returned)) return undefined;
    this.#returned = position;
    return cursorOf(this.#origin, position);
  }

  #record(
    change: Change,
    lsn: bigint,
    transaction: Transaction,
  ): CursorRecord | undefined {
    const { commitLsn, changeLsn, nth } = transaction.position;
    transaction.position = lsn > changeLsn
      ? { commitLsn, changeLsn: lsn, nth: 0 }
      : { commitLsn, changeLsn, nth: nth + 1 };
    const cursor = this.#advance(transaction.position);
    if (!cursor) return undefined;
    const { kind, relation } = change;
    return {
      cursor,
      recordType: `${relation.name}.${kind}`,
      key: Buffer.from(this.#key(change)),
      payload: Buffer.from(payloadOf(change)),
      metadata: { "postgres.lsn": transaction.lsn },
      eventTime: transaction.time,
    };
  }

  /** A full identity changes with every update, so it would not keep the changes of a row in order. */
  #key({ relation, before, after }: Change): string {
    const primaryKey = this.#primaryKeys.get(relation.id);
    const key = relation.columns.map(({ name, inIdentity }, at) =>
      (relation.hasFullIdentity ? primaryKey?.includes(name) : inIdentity)
        ? (after ?? before)?.[at]
        : undefined
    );
    return key.some(Boolean) ? objectOf(relation, key) : "";
  }
}

function payloadOf({ kind, relation, before, after }: Change): string {
  const unchanged = relation.columns.filter((_, at) => after && !after[at]).map(
    ({ name }) => name,
  );
  return `{"op":"${kind}","table":${JSON.stringify(relation.name)}` +
    `,"before":${objectOf(relation, before)}` +
    `,"after":${objectOf(relation, after)}` +
    (unchanged.length > 0 ? `,"unchanged":${JSON.stringify(unchanged)}}` : "}");
}

function objectOf({ columns }: Relation, tuple: Tuple | undefined): string {
  if (!tuple) return "null";
  const members = tuple.map((json, at) =>
    json && `${JSON.stringify(columns[at]!.name)}:${json}`
  );
  return `{${members.filter(Boolean)}}`;
}
