/**
 * One read of a binlog. It turns events into records, and each change that it cannot read into a gap
 * that stops the source.
 */
import { Code, ConveyorError } from "../../../../base/errors.ts";
import { answerOf } from "../../../connection/session_writer.ts";
import type {
  ReadEvent,
  ReadGap,
  StageContext,
  TableName,
} from "../../../contract.ts";
import { DamagedBinlog, UnknownInBinlog } from "../binlog/bytes.ts";
import { BinlogDecoder } from "../binlog/decoder.ts";
import type { BinlogEvent, Statement } from "../binlog/events.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { Rows } from "../binlog/rows.ts";
import {
  addsCascade,
  changedBy,
  movesRows,
  namesIn,
  truncatedBy,
  verbOf,
} from "../binlog/statement.ts";
import type { TableMap } from "../binlog/table_map.ts";
import { Connection, withConnection } from "../connection.ts";
import { serverOf } from "../faults.ts";
import { mysqlSetupTimeoutMs } from "../limits.ts";
import type { SourceOptions } from "../source_definition.ts";
import { BinlogSocket } from "./binlog_socket.ts";
import { ChangeRecords } from "./change_records.ts";
import { type Cursor, cursorIn, cursorText } from "./cursor.ts";
import { afterReset, firstCursor, resumption } from "./gaps.ts";
import type { ChangeObserver } from "./observer.ts";
import { type Selection, selectionOf } from "./selection.ts";
import { executedOf, serverLogOf } from "./server_log.ts";
import {
  payloadType,
  type StreamTable,
  TableDescriber,
} from "./stream_table.ts";
import { Transactions } from "./transactions.ts";

/** Names the first cursor in the memory of the stage. A crash before the first checkpoint must not move the start. */
export const startName = "start";

/** Why the decoding has paused. */
type Pause =
  | { readonly kind: "empty" | "full" | "observer" | "reset" }
  | { readonly kind: "describe"; readonly table: TableMap }
  | { readonly kind: "unreadable"; readonly what: string };

export class ChangeStream implements Disposable {
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #signal: AbortSignal;
  readonly #records: ChangeRecords;
  readonly #observer: ChangeObserver | undefined;
  #db: Connection | undefined;
  #socket!: BinlogSocket;
  #decoder: BinlogDecoder | undefined;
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
  readonly #close = (): void => this.#db?.close();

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

  /** True if a part of a transaction has been read, also by an earlier read. */
  get isInTransaction(): boolean {
    const { open, cursor } = this.#transactions;
    return open !== undefined || cursor.last?.rows !== undefined;
  }

  /** The observer gets each table again before its next change. */
  describeAgain(): void {
    this.#tables = new WeakMap();
  }

  [Symbol.dispose](): void {
    this.#signal.removeEventListener("abort", this.#close);
    this.#close();
    this.#decoder?.[Symbol.dispose]();
  }

  /** Yields a gap between the cursor and the binlog. Returns the transactions that the server has now. */
  async *open(stored: string | undefined): AsyncGenerator<ReadGap, GtidSet> {
    const options = this.#options, { memory } = this.#stage;
    const log = await withConnection(options, async (db) => {
      this.#selection = await selectionOf(db, options);
      this.#describer = new TableDescriber(options, db.isMariaDb);
      return await serverLogOf(db);
    });
    const first = await memory?.load(startName);
    const known = cursorIn(stored) ??
      // A copy brings the earlier changes.
      (this.#observer ? undefined : cursorIn(first)) ?? firstCursor(log);
    if (!first) await memory?.save(startName, cursorText(known));
    const { cursor, gap } = resumption(known, log);
    if (gap) yield gap;
    await this.#connect(cursor, log.server);
    return log.executed;
  }

  /** Waits for the server, and yields at most one batch of records. An idle server sends heartbeats. */
  async *step(): AsyncGenerator<ReadEvent> {
    if (this.#isEmpty) await this.#socket.receive();
    const pause = this.#decodeOrExplain();
    this.#isEmpty = pause.kind === "empty";
    const records = this.#records.take();
    if (records) yield records;
    if (pause.kind === "describe") await this.#describe(pause.table);
    else if (pause.kind === "unreadable") yield* this.#unreadable(pause.what);
    else if (pause.kind === "reset") {
      const log = await withConnection(this.#options, serverLogOf);
      const { cursor, gap } = afterReset(this.#transactions.cursor, log);
      yield gap;
      await this.#connect(cursor, log.server);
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

  async #connect(cursor: Cursor, server: number): Promise<void> {
    this.#close();
    this.#signal.throwIfAborted();
    const db = this.#db = new Connection(this.#options);
    await db.ready();
    const started = async (): Promise<void> => {
      const [row] = await db.lists<[string]>("select @@server_id");
      if (Number(row![0]) !== server) {
        throw new Error("another server has its address now");
      }
      await (this.#socket = new BinlogSocket()).start(db, cursor.from);
    };
    await answerOf(serverOf(this.#options), mysqlSetupTimeoutMs, started());
    this.#decoder?.[Symbol.dispose]();
    this.#decoder = new BinlogDecoder(db.isMariaDb);
    this.#transactions = new Transactions(cursor, server);
    this.#isEmpty = true;
  }

  #decodeOrExplain(): Pause {
    try {
      return this.#decode();
    } catch (error) {
      const isUnknown = error instanceof UnknownInBinlog;
      if (!isUnknown && !(error instanceof DamagedBinlog)) throw error;
      const { fileName, place } = this.#decoder!;
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot read the binlog "${fileName}" near offset ${place.offset}: ${
          isUnknown ? "this version does not know" : "it is damaged:"
        } ${error.message}. ` +
          "If you purge that file, the source reports a gap and reads on",
      );
    }
  }

  #decode(): Pause {
    const decoder = this.#decoder!;
    for (;;) {
      const rows = this.#rows.at(-1);
      let event = rows ? undefined : decoder.more();
      if (!rows && !event) {
        const bytes = this.#socket.next();
        if (!bytes) return { kind: "empty" };
        event = decoder.decode(bytes.view, bytes.at, bytes.end);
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
        return this.#selection(event.table)
          ? transactions.hold(event)
          : undefined;
      case "statement":
        return isNew ? this.#statement(event) : undefined;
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
    while (map.columns.length > 0 && rows.next(this.#before, this.#after)) {
      if (++open.rows <= open.skips || !readable) continue;
      records.row(open, readable, rows, this.#before, this.#after);
      if (records.isFull) return { kind: "full" };
    }
    this.#rows.pop();
    if (readable || table === null) return undefined;
    const reason = typeof table === "string"
      ? table
      : "a session logged only some columns, because its binlog_row_image was not FULL";
    return {
      kind: "unreadable",
      what: `Changes of ${nameOf(map)} cannot be read: ${reason}`,
    };
  }

  #statement(statement: Statement): Pause | void {
    const open = this.#transactions.open!, { log } = this.#stage;
    const truncated = truncatedBy(statement), changed = changedBy(statement);
    if (changed && !changed.some(this.#selection)) return;
    if (
      !this.#options.cascades && addsCascade(statement) &&
      namesIn(statement).some(this.#selection)
    ) {
      log.warn(
        'A new foreign key deletes or updates rows, and the server may not log these changes. "apply" names the table',
        { verb: verbOf(statement), gtid: open.gtid },
      );
    }
    if (this.#observer && !changed) {
      this.#observer.statement(statement, open);
      return this.describeAgain();
    }
    if (truncated) {
      if (++open.rows <= open.skips || !this.#selection(truncated)) return;
      return this.#records.truncate(open, truncated);
    }
    if (changed) {
      const what = `A change was logged as the statement ${
        verbOf(statement)
      }, because the binlog_format of its session was not ROW`;
      return { kind: "unreadable", what };
    }
    if (movesRows(statement) && namesIn(statement).some(this.#selection)) {
      log.warn(
        "A statement may have moved or removed rows, and no record says so",
        { verb: verbOf(statement), gtid: open.gtid },
      );
    }
  }

  async #describe(map: TableMap): Promise<void> {
    try {
      const whole = await this.#describer.describe(map);
      const table = this.#observer ? this.#observer.describe(whole) : whole;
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
    yield {
      kind: "gap",
      id: `${what} ${place}`,
      what: `${what} (${place})`,
      onGap: "stop",
    };
    this.#excused.set(what, await withConnection(this.#options, executedOf));
  }
}

function nameOf({ schema, name }: TableName): string {
  return `${schema}.${name}`;
}
