/**
 * Turns the messages of a slot into records. A transaction is never held in memory: each change has
 * its own position, and after a restart the changes up to the cursor are skipped.
 */
import {
  BatchBuilder,
  metadataName,
} from "../../../core/records/batch_builder.ts";
import {
  append,
  ByteWriter,
  constant,
  viewOf,
} from "../../../core/records/byte_writer.ts";
import type {
  ReadEvent,
  ReadRecords,
  StageContext,
} from "../../shared/contract/contract.ts";
import { keyUpdateFields } from "../../shared/source/key_updates.ts";
import { sourceKey } from "../../shared/source/source_key.ts";
import { hasValues, PartitionIdentities } from "./partition_identities.ts";
import {
  type Column,
  epochMicros,
  hasChanged,
  notSent,
  type PrimaryKeys,
  readRelation,
  readTuple,
  type RecordHead,
  type Relation,
  type Tuple,
} from "../wire/pgoutput.ts";
import {
  advance,
  commitLsnOf,
  commitLsnText,
  cursorOf,
  firstPosition,
  moveBetween,
  moveToChange,
  type Position,
  positionBytes,
  writeCommitLsn,
  writePosition,
} from "./position.ts";
import { writeRow } from "./row_json.ts";

/** Records and payload bytes that a source yields at a time. More go into its next event. */
const postgresEventRecords = 2_500;
const postgresEventBytes = 1024 * 1024;

/** The letters that start messages and their parts. */
const tag = {
  walData: 119,
  begin: 66,
  commit: 67,
  relation: 82,
  insert: 73,
  update: 85,
  delete: 68,
  truncate: 84,
  message: 77,
  newRow: 78,
} as const;
/** A message of pgoutput follows a tag, two LSNs and a time. */
const walHeadBytes = 25;
const lsnName = viewOf(metadataName("postgres.lsn"));
const afterLabel = constant(',"after":');
const unchangedLabel = constant(',"unchanged":[');

interface Table extends Relation {
  /** Set if the table is partitioned. */
  readonly partitions?: PartitionIdentities;
}

/** Sees the stream of a source that also copies rows. */
export interface ChangeObserver {
  /** True if no further message may be read until the records so far are taken. */
  readonly mustPause: boolean;
  begin(view: DataView, at: number): void;
  /** Called for each change and message of a transaction, even if it is before the cursor. */
  count(): void;
  relation(relation: Relation): void;
  /** The next change of the table is one of this partition. */
  partition(table: number, partition: number): void;
  message(view: DataView, at: number): void;
  /** Returns false if the change makes no record. */
  admits(
    view: DataView,
    relation: Relation,
    before?: Tuple,
    after?: Tuple,
  ): boolean;
  /** Adds to the record of that change. */
  finish(batch: BatchBuilder, view: DataView, after?: Tuple): void;
}

/** Sees the open record of each insert and update, if the source copies no rows. */
export interface RowObserver {
  note(
    batch: BatchBuilder,
    view: DataView,
    relation: Relation,
    after: Tuple,
    xid: number,
  ): void;
}

export class ChangeRecords {
  rows: RowObserver | undefined;
  /** Without an observer, the tables that the server has described. The reader removes them. */
  readonly newTables: Relation[] = [];
  readonly #observer: ChangeObserver | undefined;
  readonly #origin: string;
  readonly #keyHead: DataView;
  readonly #primaryKeys: PrimaryKeys;
  /** The server describes each table before its first change. */
  readonly #relations = new Map<number, Table>();
  /** Outlives the descriptions of a table, which the server repeats for each new partition. */
  readonly #partitions = new Map<number, PartitionIdentities>();
  /** The table that the server has described since the last change. */
  #described: Relation | undefined;
  /** The position of the last record or progress. */
  readonly #returned = firstPosition();
  /** The latest position between transactions. */
  readonly #complete = firstPosition();
  /** The position in the open transaction, and the time of its commit. */
  readonly #position = firstPosition();
  #seconds = 0;
  #nanos = 0;
  #xid = 0;
  #inTransaction = false;
  #batch: BatchBuilder | undefined;
  /** The position of each record in the batch. */
  readonly #positions = new ByteWriter();

  constructor(
    stage: StageContext,
    origin: string,
    start: Position,
    primaryKeys: PrimaryKeys,
    observer?: ChangeObserver,
  ) {
    this.#observer = observer;
    this.#origin = origin;
    this.#keyHead = viewOf(sourceKey(stage, `0/${origin}@`));
    this.#primaryKeys = primaryKeys;
    advance(this.#returned, start);
  }

  /** Reads the message at `at`. Returns false if the batch is full. */
  readonly add = (view: DataView, at: number): boolean => {
    if (view.getUint8(at) === tag.walData) {
      this.#message(view, at + walHeadBytes, at + 1);
    } else if (!this.#inTransaction) {
      // A keepalive says how far the server has read the WAL.
      moveBetween(this.#complete, view, at + 1);
    }
    return this.#hasRoom;
  };

  get isInTransaction(): boolean {
    return this.#inTransaction;
  }

  /** True if the batch can take more changes of its last transaction. */
  get awaitsCommit(): boolean {
    return this.#inTransaction && this.#batch !== undefined && this.#hasRoom;
  }

  get #hasRoom(): boolean {
    if (this.#observer?.mustPause) return false;
    const batch = this.#batch;
    return !batch ||
      batch.count < postgresEventRecords &&
        batch.payload.length < postgresEventBytes;
  }

  /** The records since the last call, if there are any. */
  take(): ReadRecords | undefined {
    const batch = this.#batch;
    if (!batch) return undefined;
    const { buffer } = this.#positions.written.slice();
    this.#batch = undefined;
    this.#positions.length = 0;
    const origin = this.#origin;
    const cursorAfter = (i: number): string =>
      cursorOf(origin, new DataView(buffer, i * positionBytes));
    return { kind: "records", batch, cursorAfter };
  }

  /** A cursor behind WAL that had no changes. Without it, the slot of an idle table holds all WAL. */
  progress(slotStart: Position): ReadEvent {
    // The server reads WAL from before the slot's position. A cursor there would look like a gap.
    advance(this.#complete, slotStart);
    return advance(this.#returned, this.#complete)
      ? { kind: "progress", cursor: cursorOf(this.#origin, this.#complete) }
      : { kind: "idle" };
  }

  /** True if all transactions that committed before this LSN are read. */
  hasPassed(lsn: bigint): boolean {
    return commitLsnOf(this.#complete) >= lsn;
  }

  /** Each transaction that was read, even in part, committed before this LSN. */
  get readLsn(): bigint {
    return commitLsnOf(this.#position) + 1n;
  }

  /** The cursor after all that was read. */
  cursor(slotStart: Position): string {
    const position = firstPosition();
    advance(position, slotStart);
    advance(position, this.#returned);
    return cursorOf(this.#origin, position);
  }

  /** The commit of the latest transaction. */
  commit(): { lsn: string; eventTime: { seconds: bigint; nanos: number } } {
    const eventTime = { seconds: BigInt(this.#seconds), nanos: this.#nanos };
    return { lsn: commitLsnText(this.#position), eventTime };
  }

  /** Replaces the table that the server has just described. */
  replace(relation: Relation): void {
    this.#relations.set(relation.id | 0, this.#described = relation);
  }

  /** Replaces a table between two transactions or changes. */
  readonly update = (relation: Relation): void => {
    const id = relation.id | 0;
    this.#relations.set(id, { ...this.#relations.get(id), ...relation });
  };

  /** Names of types and origins are not needed. */
  #message(view: DataView, start: number, lsnAt: number): void {
    const type = view.getUint8(start);
    const at = start + 1;
    switch (type) {
      case tag.begin: {
        const micros = view.getInt32(at + 8) * 2 ** 32 +
          view.getUint32(at + 12) + epochMicros;
        this.#seconds = Math.floor(micros / 1e6);
        this.#nanos = (micros - this.#seconds * 1e6) * 1_000;
        this.#xid = view.getUint32(at + 16);
        this.#inTransaction = true;
        this.#observer?.begin(view, at);
        return moveBetween(this.#position, view, at);
      }
      case tag.commit:
        this.#inTransaction = false;
        // Flags and the start of the commit come before its end.
        return moveBetween(this.#complete, view, at + 9);
      case tag.insert:
      case tag.update:
      case tag.delete:
        if (this.#described) this.#notePartition(view.getInt32(at));
        if (this.#nextIsNew(view, lsnAt)) this.#rowChange(type, view, at);
        return;
      case tag.relation:
        this.replace(readRelation(view, at, this.#primaryKeys));
        if (!this.#observer) this.newTables.push(this.#described!);
        return this.#observer?.relation(this.#described!);
      case tag.message:
        if (this.#inTransaction && this.#nextIsNew(view, lsnAt)) {
          this.#observer?.message(view, at);
        }
        return;
      case tag.truncate:
        this.#described = undefined;
        // The ids of the tables follow their number and a byte of options.
        for (let i = 0; i < view.getUint32(at); i++) {
          if (!this.#nextIsNew(view, lsnAt)) continue;
          const relation = this.#relations.get(view.getInt32(at + 5 + 4 * i))!;
          this.#record(view, relation, relation.truncate);
        }
    }
  }

  /** Before the first change of a partition, the server describes its table and then the partition. */
  #notePartition(tableId: number): void {
    const partition = this.#described!;
    const table = this.#relations.get(tableId)!;
    this.#described = undefined;
    if (partition === table) return;
    this.#observer?.partition(table.id, partition.id);
    const partitions = this.#partitions.get(tableId) ??
      new PartitionIdentities();
    this.#partitions.set(tableId, partitions);
    const keyColumns = partitions.add(table, partition);
    this.#relations.set(tableId, { ...table, keyColumns, partitions });
  }

  /** Moves to the next change. Returns false if the cursor covers it. */
  #nextIsNew(view: DataView, lsnAt: number): boolean {
    this.#observer?.count();
    moveToChange(this.#position, view, lsnAt);
    return advance(this.#returned, this.#position);
  }

  #rowChange(type: number, view: DataView, at: number): void {
    const relation = this.#relations.get(view.getInt32(at))!;
    const { columns, keyColumns, partitions, before, after } = relation;
    if (view.getUint8(at + 4) === tag.newRow) {
      readTuple(view, at + 5, after);
      const head = type === tag.insert ? relation.insert : relation.update;
      return this.#record(view, relation, head, undefined, after);
    }
    const end = readTuple(view, at + 5, before);
    let key = keyColumns;
    if (partitions) {
      const identity = partitions.trim(before);
      if (identity && !(key.length > 0 && hasValues(before, key))) {
        key = identity;
      }
    } else {
      for (const { index, inIdentity } of columns) {
        if (!inIdentity) before[index] = notSent;
      }
    }
    if (type === tag.delete) {
      const head = relation.delete;
      return this.#record(view, relation, head, before, undefined, key);
    }
    readTuple(view, end + 1, after);
    // An update omits large values (TOAST) that it did not change. The old row may have them.
    for (let i = 0; i < after.length; i++) {
      if (after[i] === notSent) after[i] = before[i]!;
    }
    this.#record(view, relation, relation.update, before, after);
  }

  #record(
    view: DataView,
    relation: Relation,
    head: RecordHead,
    before?: Tuple,
    after?: Tuple,
    keyColumns: readonly Column[] = relation.keyColumns,
  ): void {
    const observer = this.#observer;
    if (observer && !observer.admits(view, relation, before, after)) return;
    const batch = this.#batch ??= new BatchBuilder();
    const { key, payload, fields } = batch;
    const position = this.#position;
    this.#positions.range(position, 0, positionBytes);
    writePosition(append(batch.idempotencyKey, this.#keyHead), position);

    const row = after ?? before;
    if (row && writeRow(key, view, keyColumns, row) === 0) {
      key.length -= "{}".length;
    }
    writeRows(append(payload, head.payload), view, relation, before, after);

    const entry = append(fields, head.type).open(0x2a);
    const value = append(fields, lsnName).open(0x12);
    writeCommitLsn(fields, position).close(value).close(entry);
    if (before && after && hasChanged(view, keyColumns, before, after)) {
      const write = (out: ByteWriter, row: Tuple) =>
        writeRow(out, view, keyColumns, row);
      fields.raw(keyUpdateFields(before, after, write));
    }
    observer?.finish(batch, view, after);
    if (after) this.rows?.note(batch, view, relation, after, this.#xid);
    batch.eventTime(this.#seconds, this.#nanos);
    batch.end();
  }
}

/** Writes the payload from the value of `before` to its end. */
function writeRows(
  out: ByteWriter,
  view: DataView,
  { columns }: Relation,
  before?: Tuple,
  after?: Tuple,
): void {
  if (before) writeRow(out, view, columns, before);
  else out.text("null");
  writeAfter(append(out, afterLabel), view, columns, after);
}

/** Writes the payload from the value of `after` to its end. */
export function writeAfter(
  out: ByteWriter,
  view: DataView,
  columns: readonly Column[],
  after?: Tuple,
): void {
  if (!after) out.text("null");
  else if (writeRow(out, view, columns, after) < columns.length) {
    const start = append(out, unchangedLabel).length;
    for (const { index, label } of columns) {
      if (after[index] !== notSent) continue;
      out.range(label, out.length === start ? 1 : 0, label.byteLength - 1);
    }
    out.text("]");
  }
  out.text("}");
}
