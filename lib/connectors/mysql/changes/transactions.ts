/**
 * Follows the transactions of a stream, and gives each change its cursor. Only the rows of an XA
 * transaction are held in memory. After a restart, the rows up to the cursor are skipped.
 */
import type { Begin } from "../binlog/events.ts";
import { type GtidSet, gtidText } from "../binlog/gtid_set.ts";
import type { Rows } from "../binlog/rows.ts";
import { mysqlHeldBytesMax } from "../limits.ts";
import { type Cursor, cursorText } from "./cursor.ts";

export class Transaction {
  /** Counts the rows of all tables, so it does not depend on the options. */
  rows = 0;
  /** The number of the last row that became a record. */
  lastRecord = 0;
  /** Set at the commit. */
  after: Cursor | undefined;

  /** `skips` is the number of its rows that were read before. */
  constructor(
    readonly gtid: string,
    readonly micros: number,
    readonly skips: number,
    readonly start: Cursor,
  ) {}

  cursorAfter(rows: number): string {
    if (this.after && rows === this.lastRecord) return cursorText(this.after);
    return cursorText({ ...this.start, last: { ...this.start.last!, rows } });
  }
}

interface Held {
  readonly from: GtidSet;
  /** Undefined if they did not fit. */
  rows: Rows[] | undefined;
  bytes: number;
}

export class Transactions {
  /** The place after the last complete transaction. It never lies before the cursor at the start. */
  cursor: Cursor;
  /** All that this read has passed, or has not asked for. */
  passed: GtidSet;
  open: Transaction | undefined;
  readonly #start: Cursor;
  readonly #server: number;
  #begin: Begin | undefined;
  #isCatchingUp: boolean;
  #holding: Held | undefined;
  #heldBytes = 0;
  readonly #prepared = new Map<string, Held>();

  constructor(start: Cursor, server: number) {
    this.cursor = this.#start = start;
    this.passed = start.from;
    this.#server = server;
    this.#isCatchingUp = start.last !== undefined;
  }

  get isHolding(): boolean {
    return this.#holding !== undefined;
  }

  /** Returns false if an earlier read has started in a later file, or in another one with this number. */
  enterFile(number: number, seconds: number): boolean {
    const { last, file, server } = this.cursor;
    if (last || this.cursor !== this.#start) return true;
    const isReset = file && server === this.#server &&
      (number === file[0] ? seconds !== file[1] : number < file[0]);
    if (isReset) return false;
    this.cursor = {
      ...this.cursor,
      server: this.#server,
      file: [number, seconds],
    };
    return true;
  }

  /** Returns false if another transaction with this GTID was read before. */
  begin(begin: Begin): boolean {
    const { gtid, micros, stamp } = this.#begin = begin, text = gtidText(gtid);
    const { last } = this.#start, server = this.#server;
    const isMariaDb = gtid.server !== undefined,
      isSameServer = server === this.#start.server;
    const isLast = this.#isCatchingUp && text === last!.gtid;
    if (!isMariaDb && this.passed.has(gtid)) return false;
    if (
      isLast && last!.stamp && last!.stamp !== stamp &&
      (isSameServer || !isMariaDb)
    ) return false;
    const isDone = this.#isCatchingUp && this.#start.done.has(gtid);
    // Another server can have logged other rows, so the transaction is read again.
    const skips = isDone
      ? Infinity
      : isLast && isSameServer
      ? last!.rows ?? 0
      : 0;
    if (isLast) this.#isCatchingUp = false;
    // Another server can have logged a later transaction first. A mirror would skip rows that share its number.
    const isResumed = isLast && this.cursor.number === this.#start.number;
    const [oldest] = this.#prepared.values();
    this.open = new Transaction(text, micros, skips, {
      done: this.cursor.done,
      from: oldest?.from ?? this.passed,
      server,
      number: this.cursor.number + (isResumed || isDone ? 0 : 1),
      last: { gtid: text, stamp },
    });
    return true;
  }

  commit(): void {
    const open = this.open!, { gtid } = this.#begin!, { start } = open;
    const isDone = open.skips === Infinity;
    const before = this.passed;
    this.passed = before.with(gtid);
    if (!isDone || !this.#isCatchingUp) {
      let done = this.passed;
      // When the read has caught up, one set serves as both.
      if (start.done !== before) {
        done = isDone ? start.done : start.done.with(gtid);
        if (`${done}` === `${this.passed}`) this.passed = done;
      }
      this.cursor = open.after = { ...start, done };
    }
    this.abandon();
  }

  abandon(): void {
    this.#heldBytes -= this.#holding?.bytes ?? 0;
    this.open = this.#holding = undefined;
  }

  startXa(): void {
    this.#holding = { from: this.passed, rows: [], bytes: 0 };
  }

  hold(rows: Rows): void {
    const held = this.#holding!;
    if (this.#heldBytes + rows.byteLength > mysqlHeldBytesMax) {
      held.rows = undefined;
    }
    if (!held.rows) return;
    held.rows.push(rows.copy());
    held.bytes += rows.byteLength;
    this.#heldBytes += rows.byteLength;
  }

  prepareXa(xid: string): void {
    if (this.#holding) this.#prepared.set(xid, this.#holding);
    this.#holding = undefined;
  }

  /** The rows of an XA transaction that ends. Undefined if they are not held. */
  endXa(xid: string): Rows[] | undefined {
    this.prepareXa(xid);
    const held = this.#prepared.get(xid);
    this.#prepared.delete(xid);
    this.#heldBytes -= held?.bytes ?? 0;
    return held?.rows;
  }
}
