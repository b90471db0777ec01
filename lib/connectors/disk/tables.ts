/**
 * The tables in a buffer's SQLite file. `batches` has one row for each message, with a checksum, because SQLite
 * has none. The id of a row has its log in the high bits, and the offset after its last record in the low ones.
 */
import {
  DatabaseSync,
  type SQLInputValue,
  type StatementSync,
} from "node:sqlite";
import { crc32 } from "node:zlib";
import { openDatabaseFile } from "../../base/database_file.ts";
import { type Head, sealHead, unsealHead } from "./head.ts";
import { diskPageBytes } from "./limits.ts";

/** SQLite copies its write-ahead log into the file when the log has this size. */
const diskLogBytes = 4 * 1024 * 1024;

/** What a row says about its batch. */
export interface BatchFacts {
  /** The offset after its last record. */
  readonly end: number;
  readonly count: number;
  readonly storedMs: number;
  /** The bytes of all earlier batches of its log. */
  readonly before: number;
}

export interface Batch extends BatchFacts {
  readonly message: Uint8Array;
}

export interface FoundBatch extends Batch {
  /** False if the checksum is wrong. */
  readonly isSound: boolean;
}

export interface Sizes {
  readonly usedBytes: number;
  /** Pages that later rows can take. */
  readonly unusedBytes: number;
}

/** The structure of the file is broken. */
export class DamageError extends Error {}

/** SQLite's result codes. With these fixed statements, a general error means a changed schema. */
const generalError = 1;
const corrupt = 11;
const notADatabase = 26;

/** A byte of the header. SQLite knows the versions up to 2. */
const writeVersionAt = 18;
const writeVersionMax = 2;

const schema = `
  create table head (sealed text);
  insert into head values ('');
  create table batches (id integer primary key, count, stored_ms, before, checksum, message);
  create table settlements (log, at_ms, end, primary key (log, at_ms)) without rowid`;

/** The first parameter is a log, and the second an offset. */
const rowId = "(?1 << 48 | ?2)";
const after = `id > ${rowId} and id < (?1 + 1 << 48)`;
const upTo = `id > (?1 << 48) and id <= ${rowId}`;
const end = "id - (?1 << 48) as end";
const facts = `${end}, count, stored_ms as storedMs, before`;

function pragmasFor(isNew: boolean, readOnly: boolean): string[] {
  if (readOnly) return ["writable_schema = on", "cell_size_check = on"];
  return [
    ...isNew
      ? [`page_size = ${diskPageBytes}`, "auto_vacuum = incremental"]
      : [],
    "journal_mode = wal",
    "synchronous = full",
    // Without this, macOS leaves a commit in the cache of the drive.
    "fullfsync = on",
    "secure_delete = on",
    "cell_size_check = on",
    `wal_autocheckpoint = ${diskLogBytes / diskPageBytes}`,
    `journal_size_limit = ${2 * diskLogBytes}`,
  ];
}

export function isDamage(error: unknown): boolean {
  const { errcode = 0 } = error as { errcode?: number };
  return error instanceof DamageError ||
    [generalError, corrupt, notADatabase].includes(errcode & 0xff);
}

/** With a later version, SQLite refuses each write with the same error as on a read-only disk. */
function requireWriteVersion(path: string): void {
  using file = Deno.openSync(path);
  const header = new Uint8Array(writeVersionAt + 1);
  file.readSync(header);
  if (header[writeVersionAt]! > writeVersionMax) {
    throw new DamageError("its header has a wrong version");
  }
}

export class Tables {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  /** With `readOnly`, the file may be damaged, and shorter than its header says. */
  constructor(path: string, readOnly = false) {
    if (!readOnly) requireWriteVersion(path);
    const options = { readOnly, defensive: !readOnly };
    this.#database = openDatabaseFile(
      path,
      (at) => new DatabaseSync(at, options),
    );
    try {
      const isNew = Deno.statSync(path).size === 0;
      for (const pragma of pragmasFor(isNew, readOnly)) this.#pragma(pragma);
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  get isEmpty(): boolean {
    return this.#get("select 1 from sqlite_schema") === undefined;
  }

  /** Returns when the changes of `work` are flushed to the disk. */
  transaction<T>(mode: "deferred" | "immediate", work: () => T): T {
    this.#run(`begin ${mode}`);
    try {
      const result = work();
      this.#run("commit");
      return result;
    } finally {
      if (this.#database.isTransaction) this.#run("rollback");
    }
  }

  create(): void {
    this.#database.exec(schema);
  }

  head(): Head {
    const row = this.#get<{ sealed: unknown }>("select sealed from head");
    const head = unsealHead(`${row?.sealed}`);
    if (!head) throw new DamageError("its head has a wrong checksum");
    return head;
  }

  saveHead(head: Head): void {
    this.#run("update head set sealed = ?", sealHead(head));
  }

  insert(log: number, batch: Batch): void {
    const { end, count, storedMs, before, message } = batch;
    const values = [count, storedMs, before, checksumOf(log, batch), message];
    const sql = `insert into batches values (${rowId}, ?3, ?4, ?5, ?6, ?7)`;
    this.#run(sql, log, end, ...values);
  }

  /** The batch with the record at `offset`, or else the next one. */
  batchAt(log: number, offset: number): FoundBatch | undefined {
    const row = this.#first<Batch & { checksum: number }>(
      `${facts}, checksum, message`,
      log,
      offset,
    );
    return row && {
      ...row,
      isSound: row.message instanceof Uint8Array &&
        row.checksum === checksumOf(log, row),
    };
  }

  /** As `batchAt`, but it neither reads nor checks the message. */
  factsAt(log: number, offset: number): BatchFacts | undefined {
    return this.#first(facts, log, offset);
  }

  /** Deletes the first batches that end by `offset`, until it has `bytes`. Returns the offset that it has reached. */
  delete(
    log: number,
    offset: number,
    bytes: number,
  ): { reached: number; bytes: number } {
    const deleted = { reached: 0, bytes: 0 };
    while (deleted.bytes < bytes && deleted.reached < offset) {
      const row = this.#first<BatchFacts & { size: number }>(
        `${end}, length(message) as size`,
        log,
        deleted.reached,
      );
      deleted.reached = Math.min(row?.end ?? offset, offset);
      if (row && row.end <= offset) deleted.bytes += row.size;
    }
    this.#run(`delete from batches where ${upTo}`, log, deleted.reached);
    return deleted;
  }

  /** Notes that the records before `end` were settled by `atMs`. */
  noteSettled(log: number, atMs: number, end: number): void {
    this.#run(
      "insert into settlements values (?, ?, ?) on conflict do update set end = max(end, excluded.end)",
      log,
      atMs,
      end,
    );
  }

  /** The end of the records that were settled by `atMs`. */
  settledBy(log: number, atMs: number): number {
    return this.#get<{ end: number }>(
      "select end from settlements where log = ? and at_ms <= ? order by at_ms desc limit 1",
      log,
      atMs,
    )?.end ?? 0;
  }

  /** Forgets when the deleted records were settled. */
  forgetSettled(log: number, trimmed: number): void {
    const sql = "delete from settlements where log = ? and end <= ?";
    this.#run(sql, log, trimmed);
  }

  sizes(): Sizes {
    const pragma = (name: string) =>
      this.#get<Record<string, number>>(`pragma ${name}`)![name]!;
    const unusedBytes = pragma("freelist_count") * diskPageBytes;
    const usedBytes = pragma("page_count") * diskPageBytes - unusedBytes;
    if (unusedBytes < 0 || usedBytes <= 0) {
      throw new DamageError("its header has a wrong count of free pages");
    }
    return { usedBytes, unusedBytes };
  }

  /** Gives unused pages back to the disk. */
  shrink(bytes: number): void {
    const pages = Math.ceil(bytes / diskPageBytes);
    this.#pragma(`incremental_vacuum(${pages})`);
  }

  /** The write-ahead log can still have the bytes of deleted rows. False if another program reads the file, so that they stay. */
  emptyLog(): boolean {
    const sql = "pragma wal_checkpoint(truncate)";
    const [result] = this.#database.prepare(sql).all();
    return result?.busy === 0;
  }

  close(): void {
    this.#database.close();
  }

  /** The errors of `exec` have no result code, and `iterate` drops them. */
  #pragma(text: string): void {
    this.#database.prepare(`pragma ${text}`).all();
  }

  #first<Row extends BatchFacts>(
    columns: string,
    log: number,
    offset: number,
  ): Row | undefined {
    const row = this.#get<Row>(
      `select ${columns} from batches where ${after} order by id limit 1`,
      log,
      offset,
    );
    if (row && row.end <= offset) throw new DamageError("its rows are mixed");
    return row;
  }

  #get<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
    try {
      return this.#prepared(sql).get(...values) as Row | undefined;
    } catch (error) {
      // No sound row has a number that JavaScript cannot hold.
      throw error instanceof RangeError
        ? new DamageError(error.message)
        : error;
    }
  }

  #run(sql: string, ...values: SQLInputValue[]): void {
    this.#prepared(sql).run(...values);
  }

  #prepared(sql: string): StatementSync {
    return this.#statements
      .getOrInsertComputed(sql, () => this.#database.prepare(sql));
  }
}

function checksumOf(log: number, batch: Batch): number {
  const { end, count, storedMs, before, message } = batch;
  return crc32(message, crc32(`${log} ${end} ${count} ${storedMs} ${before}`));
}
