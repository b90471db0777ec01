/**
 * Reads the result of a query from any SQL database. Each pass has a session of its own, so an idle source
 * holds no connection and no lock.
 */
import { systemClock } from "../../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { type Log, warningOnce } from "../../../../base/log.ts";
import { type DataType, isSameType } from "../../column_types/data_type.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  StageContext,
} from "../../contract/contract.ts";
import type { Distance, LagMeter } from "../../contract/lag.ts";
import type { RunEnd } from "../../schedule/last_run.ts";
import { RunTimer, type TimedWork } from "../../schedule/run_timer.ts";
import { scheduleOf } from "../../schedule/schedule.ts";
import { ended } from "../../source/ended.ts";
import { type Hold, leftBlocked, whileHeld } from "../../source/held.ts";
import { sourceKey } from "../../source/source_key.ts";
import { JsonNulls } from "../json_nulls.ts";
import { orderOf, sourceOf } from "./check.ts";
import type { Dialect, QuerySession } from "./dialect.ts";
import { fromFloor, overlapOf, raised } from "./floor.ts";
import { querySpansMax } from "./limits.ts";
import { NewColumns } from "./new_columns.ts";
import { type QueryOptions, querySchedule } from "./options.ts";
import { Pass } from "./pass.ts";
import {
  cursorOf,
  firstPosition,
  type Position,
  positionIn,
} from "./position.ts";
import { RowBuffer } from "./row_buffer.ts";
import { rowsIn } from "./spans.ts";
import { checkNamedColumns, TypedResult } from "./typed_result.ts";

/** Spans in which a cursor describes a run of rows without a cursor column. Only an interrupted pass needs them, and a long load stores many cursors. */
const queryResultSpansMax = 512;
/** Time for which a blocked pipeline may hold a query without `cursor`. Then the source ends it, so that vacuum can work. */
const queryBlockedMsMax = 300_000;

type Events = AsyncGenerator<ReadEvent, Position>;

export class QueryReader implements Reader {
  readonly lag?: LagMeter;
  readonly #dialect: Dialect;
  readonly #options: QueryOptions;
  readonly #stage: StageContext;
  readonly #newColumns: NewColumns;
  readonly #warnOfWriter: Log["warn"];
  readonly #warnOfNull: Log["warn"];
  /** The latest pass over a whole result that this reader has started. */
  #ownPass: string | undefined;
  /** Set if a run of `once` has sent a mix of two results. No further read can mend that. */
  #mixed: ConveyorError | undefined;
  #result: TypedResult | undefined;

  constructor(dialect: Dialect, options: QueryOptions, stage: StageContext) {
    this.#dialect = dialect;
    this.#options = options;
    this.#stage = stage;
    this.#newColumns = new NewColumns(options, stage);
    this.#warnOfWriter = warningOnce(stage.log);
    this.#warnOfNull = warningOnce(stage.log);
    if (options.cursor === undefined) return;
    this.lag = {
      unit: "rows",
      doubtsIdle: true,
      measure: (cursors, signal) => this.#distance(cursors.get(0), signal),
    };
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const { signal, until } = start;
    if (this.#mixed) throw this.#mixed;
    const schedule = await scheduleOf(querySchedule(this.#options));
    const stored = positionIn(start.cursor);
    try {
      if (schedule) {
        const work = this.#passes(stored, start);
        return yield* new RunTimer(schedule, work, this.#stage).read(start);
      }
      yield* this.#pass(stored, start, until !== undefined);
      if (until) return yield { kind: "end" };
      yield* ended('it needs "every" or "cursor" to read new rows', signal);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  close(): void {
    this.#dialect.close?.();
  }

  #passes(stored: Position | undefined, start: ReadStart): TimedWork {
    let position = stored;
    const pass = () => this.#pass(position, start, true);
    return {
      earlier: stored && runEndAt(stored),
      async *run() {
        position = yield* pass();
        return runEndAt(position);
      },
      subject: async () => {
        using _ = await this.#dialect.turn?.(start.signal);
        await using session = this.#open(start.signal);
        return (await sourceOf(session, this.#options)).source;
      },
    };
  }

  /** Without `repeats`, a result that was sent whole is not sent again. */
  async *#pass(
    stored: Position | undefined,
    start: ReadStart,
    repeats: boolean,
  ): Events {
    const { signal, until, isReread } = start;
    using _ = await this.#dialect.turn?.(signal);
    await using session = this.#open(signal);
    const { source, names } = await sourceOf(session, this.#options);
    const from = positionFor(source, stored);
    if (stored && from !== stored) {
      this.#stage.log.info(
        "Query, cursor column or database has changed: the source starts at the first row",
      );
    }
    if (from.endedMs !== undefined && !repeats) return from;
    const rows = this.#options.cursor
      ? this.#newRows(
        session,
        await this.#newColumns.follow(session, names, from, start.cursor),
        names,
      )
      : this.#allRows(session, from, until !== undefined && !isReread);
    const end = yield* whileHeld(
      rows,
      start,
      (hold) => this.#giveWay(session, hold),
    );
    // The next event can wait too.
    await session.close();
    const cursor = cursorOf(end);
    if (cursor !== cursorOf(from)) yield { kind: "progress", cursor };
    if (this.#mixed) throw this.#mixed;
    return end;
  }

  /** A query without `cursor` stays longer, because it repeats rows if its result changes meanwhile. */
  async #giveWay(
    { holdings }: QuerySession,
    { isBlocked, stillMs }: Hold,
  ): Promise<void> {
    if (this.#options.cursor ? isBlocked : stillMs >= queryBlockedMsMax) {
      return holdings?.release(leftBlocked);
    }
    // The sessions that wait can have taken the server's last connection.
    if (await holdings?.areAwaited().catch(() => isBlocked)) {
      holdings?.release(
        "the source has ended its query, because a lock or another session waited for it",
      );
    }
  }

  /** Sends the whole result. After an interruption, it leaves out the rows that were sent. */
  async *#allRows(
    session: QuerySession,
    from: Position,
    isOnce: boolean,
  ): Events {
    const start = from.pass ? from : {
      ...firstPosition(from.source),
      pass: this.#ownPass = crypto.randomUUID().slice(-12),
    };
    const pass = await this.#passFrom(session, start);
    let isNamed = start === from;
    for await (const records of pass.read("")) {
      // With the name of the pass, a repeat after a crash gets the same idempotency key.
      if (!isNamed) yield { kind: "progress", cursor: cursorOf(start) };
      isNamed = true;
      yield records;
    }
    const { missingRows, end: { source, sent } } = pass;
    const mix = "The read was interrupted, and the result changed meanwhile";
    if (missingRows > 0 && isOnce && start.pass === this.#ownPass) {
      this.#mixed = new ConveyorError(
        Code.FailedPrecondition,
        `${mix}: up to ${missingRows} rows were sent twice, or are gone. Run the load again`,
      );
    } else if (missingRows > 0) {
      this.#stage.log.warn(`${mix}: some rows were sent twice, or are gone`, {
        rowsMax: missingRows,
      });
    }
    return { source, sent, spans: [], endedMs: systemClock.nowMs() };
  }

  /** Sends the rows below the new floor, those of the overlap, and those without a cursor value. */
  async *#newRows(
    session: QuerySession,
    stored: Position,
    names: readonly string[],
  ): Events {
    const options = this.#options, column = session.column(options.cursor!);
    const overlap = await overlapOf(session, options);
    const from = overlap && "ms" in overlap
      ? stored
      : await this.#unlessRestarted(session, column, stored);
    const { floor, nextFloor } = overlap
      ? await raised(session, column, overlap, from)
      : from;
    if (nextFloor && nextFloor === from.nextFloor) {
      this.#warnOfWriter(
        "A transaction stays open, so the overlap of the query grows until it ends",
      );
    }
    const pass = await this.#passFrom(session, {
      ...from,
      nextFloor,
      width: names.length,
    }, names.slice(from.width ?? Infinity));
    const order = orderOf(session, options);
    const rest = (floor?: string) =>
      `where ${fromFloor(session, column, floor)}`;
    if (floor !== undefined && floor !== from.floor) {
      const below = `${column} < ${session.literal(floor)}`;
      yield* pass.rise(`${rest(from.floor)} and ${below} ${order}`, floor);
    }
    yield* pass.read(`${rest(floor)} ${order}`);
    if ((yield* pass.read(`where ${column} is null ${order}`)) > 0) {
      this.#warnOfNull(
        `Rows have NULL in ${
          quote(options.cursor)
        }, so each pass reads them to find changes. ` +
          "To avoid that, select a value such as coalesce(updated_at, created_at) as the cursor",
      );
    }
    return pass.end;
  }

  /** If no row reaches the floor, the table was emptied or restored, and its numbers may be used again. */
  async #unlessRestarted(
    session: QuerySession,
    column: string,
    position: Position,
  ): Promise<Position> {
    const { floor, source, sent } = position;
    if (floor === undefined) return position;
    const clauses = `where ${fromFloor(session, column, floor)} limit 1`;
    if (await session.value("1", clauses)) return position;
    this.#stage.log.warn(
      "The latest rows of the query are gone, as after a restore: the source starts at the first row",
    );
    return { ...firstPosition(source), sent };
  }

  async #passFrom(
    session: QuerySession,
    start: Position,
    added: readonly string[] = [],
  ): Promise<Pass> {
    const stage = this.#stage, { pass } = start;
    const keyHead = sourceKey(stage, `0/query:${pass ?? ""}:`);
    return new Pass(start, {
      session,
      rows: new RowBuffer(
        keyHead,
        pass !== undefined,
        await JsonNulls.of(stage),
        added,
      ),
      spansMax: pass ? queryResultSpansMax : querySpansMax,
      announce: async (type) => {
        const result = this.#resultOf(type);
        await stage.types?.announce(result.type);
      },
      typed: (batch) => this.#result!.typed(batch),
    });
  }

  /** What `auto` has decided holds for later passes too. */
  #resultOf(type: DataType): TypedResult {
    const options = this.#options, result = { type, key: options.key };
    if (!this.#result) checkNamedColumns([result], options, this.#stage);
    if (this.#result && isSameType(this.#result.ownType, type)) {
      return this.#result;
    }
    return this.#result = new TypedResult(result, options, this.#stage);
  }

  async #distance(
    cursor: string | undefined,
    signal: AbortSignal,
  ): Promise<Distance> {
    await using session = this.#open(signal);
    const { floor, spans, sent } = positionFor(
      (await sourceOf(session, this.#options)).source,
      positionIn(cursor),
    );
    const column = session.column(this.#options.cursor!);
    let count = 0;
    for (
      const rows of [fromFloor(session, column, floor), `${column} is null`]
    ) {
      count += Number(await session.value("count(*)", `where ${rows}`));
    }
    const amount = Math.max(0, count - rowsIn(spans));
    return { amount, end: sent + amount };
  }

  /** The session closes as soon as `signal` aborts, also while the reader waits under backpressure. */
  #open(signal: AbortSignal): QuerySession & AsyncDisposable {
    signal.throwIfAborted();
    const session = this.#dialect.open();
    const close = () => session.close();
    signal.addEventListener("abort", close);
    return Object.assign(session, {
      [Symbol.asyncDispose]: async () => {
        signal.removeEventListener("abort", close);
        await close();
      },
    });
  }
}

function positionFor(source: string, stored: Position | undefined): Position {
  return stored?.source === source ? stored : firstPosition(source);
}

function runEndAt({ source, endedMs }: Position): RunEnd {
  return { subject: source, endedMs };
}
