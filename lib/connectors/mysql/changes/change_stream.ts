/**
 * One read of a binlog. It turns events into records, and each change that it cannot read into a gap
 * that stops the source.
 */
import { tableLabel } from "../../shared/mirror/stops.ts";
import type {
  ReadEvent,
  ReadGap,
  StageContext,
} from "../../shared/contract/contract.ts";
import { type Hold, leftBlocked } from "../../shared/source/held.ts";
import { DamagedBinlog, UnknownInBinlog } from "../binlog/bytes.ts";
import { type BinlogEvent, hasReached } from "../binlog/events.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { Rows } from "../binlog/rows.ts";
import { changeOf, movesRows, truncatedBy } from "../binlog/statement.ts";
import type { TableMap } from "../binlog/table_map.ts";
import type { Words } from "../binlog/words.ts";
import { withConnection } from "../connection.ts";
import type { SourceOptions } from "../source_definition.ts";
import { BinlogReader } from "./binlog_reader.ts";
import { ChangeRecords } from "./change_records.ts";
import { checkBinlog } from "./check.ts";
import { type Cursor, cursorIn, cursorText } from "./cursor.ts";
import { DeclaredTypes } from "./declared_types.ts";
import { afterReset, firstCursor, resumption } from "./gaps.ts";
import type { ChangeObserver } from "./observer.ts";
import { type Selection, selectionOf } from "./selection.ts";
import { executedOf, type ServerLog, serverLogOf } from "./server_log.ts";
import {
  payloadType,
  type StreamTable,
  TableDescriber,
} from "./stream_table.ts";
import { type Transaction, Transactions } from "./transactions.ts";
import { UnloggedChanges } from "./unlogged.ts";

/** Names the first cursor in the memory of the stage. A crash before the first checkpoint must not move the start. */
export const startName = "start";

/** Why the decoding has paused. */
type Pause =
  | { readonly kind: "empty" | "full" | "observer" | "reset" }
  | { readonly kind: "describe"; readonly table: TableMap }
  | { readonly kind: "statement"; readonly words: Words }
  | { readonly kind: "unreadable"; readonly what: string };

export class ChangeStream implements Disposable {
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #signal: AbortSignal;
  readonly #records: ChangeRecords;
  readonly #observer: ChangeObserver | undefined;
  #binlog: BinlogReader | undefined;
  /** The binlog at the start of this read, until the stream has reached its end. */
  #expected: ServerLog | undefined;
  #unlogged!: UnloggedChanges;
  #transactions!: Transactions;
  #selection!: Selection;
  #describer!: TableDescriber;
  /** A text says why the table cannot be read, and null that it is not selected. */
  #tables = new WeakMap<TableMap, StreamTable | string | null>();
  /** Events of rows that are not read to their end. The next one is the last. */
  #rows: Rows[] = [];
  #before = new Int32Array(0);
  #after = new Int32Array(0);
  #isEmpty = true;
  #lastCursor: Cursor | undefined;
  /** A gap stands for all transactions with its cause that the server had when the gap was passed. */
  readonly #excused = new Map<string, GtidSet>();
  readonly #close = (): void => this.#binlog?.close();

  constructor(
    options: SourceOptions,
    stage: StageContext,
    signal: AbortSignal,
    observer?: ChangeObserver,
  ) {
    this.#options = options;
    this.#stage = stage;
    this.#signal = signal;
    this.#records = new ChangeRecords(stage, observer);
    this.#observer = observer;
    signal.addEventListener("abort", this.#close);
  }

  /** The place after the last complete transaction. */
  get cursor(): Cursor {
    return this.#transactions.cursor;
  }

  get transaction(): Transaction | undefined {
    return this.#transactions.open;
  }

  /** True if a part of a transaction has been read, also by an earlier read. */
  get isInTransaction(): boolean {
    const { open, cursor } = this.#transactions;
    return open !== undefined || cursor.last?.rows !== undefined;
  }

  /** The observer gets each table again before its next change. */
  describeAgain(): void {
    this.#tables = new WeakMap();
  }

  /** The server cannot purge a file of the binlog while it sends that file. */
  readonly giveWay = ({ isBlocked }: Hold): void => {
    if (isBlocked) this.#binlog?.close(leftBlocked);
  };

  [Symbol.dispose](): void {
    this.#signal.removeEventListener("abort", this.#close);
    this.#binlog?.[Symbol.dispose]();
  }

  /** Yields a gap between the cursor and the binlog. Returns the transactions that the server has now. */
  async *open(stored: string | undefined): AsyncGenerator<ReadGap, GtidSet> {
    const options = this.#options, { memory } = this.#stage;
    const first = await memory?.load(startName);
    const log = await withConnection(options, async (db) => {
      if (this.#observer) db.requireServer(this.#observer.server);
      this.#selection = await selectionOf(db, options);
      if (!first && !stored) await checkBinlog(db, this.#selection);
      this.#unlogged = new UnloggedChanges(options, this.#selection);
      const declared = db.isMariaDb ? new DeclaredTypes(memory) : undefined;
      await declared?.open(db, this.#selection);
      this.#describer = new TableDescriber(options, declared);
      return await serverLogOf(db);
    });
    const known = cursorIn(stored) ??
      // A copy brings the earlier changes.
      (this.#observer ? undefined : cursorIn(first)) ?? firstCursor(log);
    if (!first) await memory?.save(startName, cursorText(known));
    const { cursor, gap } = resumption(known, log);
    if (gap) yield gap;
    await this.#connect(cursor, log);
    return log.executed;
  }

  /** Waits for the server, and yields at most one batch of records. An idle server sends heartbeats. */
  async *step(): AsyncGenerator<ReadEvent> {
    const binlog = this.#binlog!;
    let pause: Pause;
    try {
      if (this.#isEmpty) await binlog.receive(this.#transactions.passed);
      pause = this.#decode();
    } catch (error) {
      throw binlog.explained(error);
    }
    this.#isEmpty = pause.kind === "empty";
    const records = this.#records.take();
    if (records) yield records;
    if (pause.kind === "describe") await this.#describe(pause.table);
    else if (pause.kind === "unreadable") yield* this.#unreadable(pause.what);
    else if (pause.kind === "statement") {
      const what = await this.#statement(pause.words);
      if (what) yield* this.#unreadable(what);
    } else if (pause.kind === "reset") {
      const log = await withConnection(this.#options, serverLogOf);
      const { cursor, gap } = afterReset(this.#transactions.cursor, log);
      yield gap;
      await this.#connect(cursor, log);
    }
  }

  hasPassed(gtids: GtidSet): boolean {
    const { open, passed } = this.#transactions;
    return !open && passed.covers(gtids);
  }

  /** A cursor behind transactions without records. Without it, the binlog would be purged under idle tables. */
  progress(): ReadEvent {
    const { cursor, open } = this.#transactions;
    const isBehind = open !== undefined &&
      (open.lastRecord > 0 || open.skips > 0);
    if (isBehind || cursor === this.#lastCursor) return { kind: "idle" };
    return { kind: "progress", cursor: cursorText(this.#lastCursor = cursor) };
  }

  async #connect(cursor: Cursor, log: ServerLog): Promise<void> {
    this.#binlog?.[Symbol.dispose]();
    this.#signal.throwIfAborted();
    this.#binlog = new BinlogReader(
      this.#options,
      this.#observer?.server ?? log.server,
    );
    await this.#binlog.start(cursor.from);
    this.#transactions = new Transactions(cursor, log.server);
    this.#expected = log;
    this.#isEmpty = true;
  }

  /** The server skips a transaction whose damaged GTID looks like one that was read. */
  #requireComplete(): void {
    const log = this.#expected;
    if (!log || !hasReached(this.#binlog!.place, log.end)) return;
    const lacking = log.executed.minus(this.#transactions.passed);
    this.#expected = undefined;
    if (lacking.isEmpty) return;
    throw new DamagedBinlog(
      `the server has not sent the transactions ${lacking}`,
    );
  }

  #decode(): Pause {
    for (;;) {
      const rows = this.#rows.at(-1);
      const event = rows ? undefined : this.#binlog!.next();
      if (!rows && !event) {
        this.#requireComplete();
        return { kind: "empty" };
      }
      const pause = rows ? this.#readRows(rows) : event && this.#follow(event);
      if (pause) return pause;
    }
  }

  #follow(event: BinlogEvent): Pause | void {
    const transactions = this.#transactions, { open } = transactions;
    const isNew = open?.skips !== Infinity;
    const unreadable = (what: string): Pause | undefined =>
      isNew ? { kind: "unreadable", what } : undefined;
    switch (event.kind) {
      case "file":
        return transactions.enterFile(event.number, event.seconds)
          ? undefined
          : { kind: "reset" };
      case "begin":
        return transactions.begin(event) ? undefined : { kind: "reset" };
      case "commit":
        transactions.commit();
        return this.#observer?.pausesAt(transactions.cursor.done)
          ? { kind: "observer" }
          : undefined;
      case "rows":
        if (!transactions.isHolding) {
          return void (isNew && this.#rows.push(event));
        }
        return this.#selection(event.table) ||
            this.#observer?.rowWatcher?.(event.table)
          ? transactions.hold(event)
          : undefined;
      case "statement":
        return isNew ? event : undefined;
      case "xaStart":
        return transactions.startXa();
      case "xaPrepare":
        return transactions.prepareXa(event.xid);
      case "xaRollback":
        return void transactions.endXa(event.xid);
      case "xaCommit": {
        const rows = transactions.endXa(event.xid);
        if (rows) return void (isNew && (this.#rows = rows.reverse()));
        return unreadable(
          "An XA transaction is too large, or was prepared before the source began",
        );
      }
      case "rollback":
      case "abandon": {
        const hasRows = open && (open.lastRecord > 0 || open.skips > 0) ||
          transactions.isHolding;
        if (event.kind === "abandon") transactions.abandon();
        return hasRows
          ? unreadable("The server has logged rows that it then rolled back")
          : undefined;
      }
      case "incident":
        return unreadable("The server could not log some changes");
    }
  }

  #readRows(rows: Rows): Pause | undefined {
    const map = rows.table,
      open = this.#transactions.open!,
      records = this.#records;
    const table = this.#tables.get(map);
    if (table === undefined) {
      if (this.#selection(map)) return { kind: "describe", table: map };
      return void this.#tables.set(map, null);
    }
    if (this.#before.length < 2 * map.columns.length) {
      this.#before = new Int32Array(2 * map.columns.length);
      this.#after = new Int32Array(2 * map.columns.length);
    }
    const readable = typeof table === "object" && rows.isWhole ? table : null;
    const watcher = this.#observer?.rowWatcher?.(
      map,
      (of, notice) => records.notice(open, of, notice),
    );
    const filter = readable && this.#observer?.rowFilter?.(readable);
    while (map.columns.length > 0 && rows.next(this.#before, this.#after)) {
      if (++open.rows <= open.skips) continue;
      const isRefused = filter?.(rows, this.#before, this.#after);
      // The cursor of an earlier record must not stand for the whole transaction then.
      if (watcher?.(rows, this.#before, this.#after) || isRefused) {
        open.lastRecord = open.rows;
      }
      if (readable && !isRefused) {
        records.row(open, readable, rows, this.#before, this.#after);
      }
      if (records.isFull) return { kind: "full" };
    }
    // These rows cannot be counted, so the watcher gets their event once.
    if (map.hasOldTimes && watcher?.(rows, this.#before, this.#after)) {
      open.lastRecord = open.rows + 1;
    }
    this.#rows.pop();
    if (readable || table === null) return undefined;
    const reason = typeof table === "string"
      ? table
      : "a session logged only some columns, because its binlog_row_image was not FULL";
    return {
      kind: "unreadable",
      what: `Changes of ${tableLabel(map)} cannot be read: ${reason}`,
    };
  }

  /** Returns the words of a gap, if the statement hides changes. */
  async #statement(words: Words): Promise<string | undefined> {
    const open = this.#transactions.open!, unlogged = this.#unlogged;
    const change = changeOf(words), truncated = truncatedBy(words);
    this.#observer?.statement(words, open);
    if (change) return await unlogged.inChange(words.verb, change);
    await this.#describer.declared?.follow(words);
    const earlier = unlogged.beforeMigration(words, this.#transactions.passed);
    if (this.#observer) {
      this.describeAgain();
      return earlier;
    }
    if (truncated && ++open.rows > open.skips && this.#selection(truncated)) {
      this.#records.truncate(open, truncated);
    }
    if (movesRows(words) && words.tables.some(this.#selection)) {
      this.#stage.log.warn(
        "A statement may have moved or removed rows, and no record says so",
        { verb: words.verb, gtid: open.gtid },
      );
    }
    return earlier ?? await unlogged.afterMigration(words);
  }

  async #describe(map: TableMap): Promise<void> {
    // A mirror leaves the table out, and copies it when it has the new format.
    if (map.hasOldTimes && this.#observer) {
      return void this.#tables.set(map, null);
    }
    try {
      const whole = await this.#describer.describe(map);
      const table = this.#observer ? this.#observer.describe(whole) : whole;
      const { name } = table?.columns.find((it) => it.isAmbiguous) ?? {};
      if (name) {
        throw new UnknownInBinlog(
          `its column ${name} is gone, and the binlog does not tell binary from uuid and inet`,
        );
      }
      if (table) await this.#stage.types?.announce(payloadType(table));
      this.#tables.set(map, table ?? null);
    } catch (error) {
      if (!(error instanceof UnknownInBinlog)) throw error;
      this.#tables.set(map, error.message);
    }
  }

  async *#unreadable(what: string): AsyncGenerator<ReadGap> {
    const { open, passed } = this.#transactions,
      excused = this.#excused.get(what);
    if (excused && !passed.covers(excused)) return;
    const place = open ? `in transaction ${open.gtid}` : `after ${passed}`;
    const cause = /binlog_(format|row_image)/.test(what)
      ? ". An open connection keeps its old setting, so let the application connect again first"
      : "";
    yield {
      kind: "gap",
      id: `${what} ${place}`,
      what: `${what} (${place})${cause}`,
      onGap: "stop",
    };
    this.#excused.set(what, await withConnection(this.#options, executedOf));
  }
}
