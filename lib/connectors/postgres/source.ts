/**
 * Reads the changes of tables from a replication slot. The slot advances only to cursors whose
 * records are settled, so the server keeps every change that the pipeline may still need.
 */
import { isUtf8 } from "node:buffer";
import type postgres from "postgres";
import { abortable } from "../../base/abortable.ts";
import { systemClock } from "../../base/clock.ts";
import { pollMs } from "../../base/poll.ts";
import { Delivered } from "../shared/mirror/backfill/delivered.ts";
import { mirrorGap } from "../shared/mirror/backfill/operator.ts";
import { streamCursorOf } from "../shared/mirror/backfill/progress.ts";
import { PacedSocket } from "../shared/connection/paced_socket.ts";
import type { Connections } from "../shared/connection/pool.ts";
import { answerOf } from "../shared/connection/session_writer.ts";
import type {
  Reader,
  ReadEvent,
  ReadGap,
  ReadRecords,
  ReadStart,
  SourceDriver,
  SourceEvent,
  StageContext,
} from "../shared/contract/contract.ts";
import type { LagMeter } from "../shared/contract/lag.ts";
import { whileHeld } from "../shared/source/held.ts";
import { selectDriver } from "../shared/sql/query/driver.ts";
import { selects } from "../shared/sql/query/options.ts";
import { ChangeRecords } from "./changes/change_records.ts";
import { changeType } from "./changes/change_type.ts";
import { forkGap, stateAtStart } from "./backfill/copy_start.ts";
import type { CopyState } from "./backfill/copy_state.ts";
import { PostgresRead, type Stream } from "./backfill/mirror_read.ts";
import { requestCopy } from "./backfill/recopy.ts";
import {
  cursorGap,
  leftSlotWarning,
  lostSlotGap,
  originOf,
} from "./changes/cursor_gap.ts";
import {
  connect,
  disconnect,
  serverFault,
  serverOf,
  type Sql,
  withDatabase,
} from "./database.ts";
import { slotOf, type SourceOptions } from "./definition.ts";
import { awaitKept, publishNewTables } from "./changes/kept_changes.ts";
import { slotLag } from "./changes/lag.ts";
import {
  postgresSilenceMs,
  postgresStatementTimeoutMs,
  postgresStatusMs,
} from "./limits.ts";
import { joinDatabase, type PooledClient } from "./pool.ts";
import {
  commitLsnOf,
  firstPosition,
  type Position,
  positionAt,
  positionOf,
} from "./changes/position.ts";
import { PublicationKeeper } from "./changes/publication_keeper.ts";
import { postgresDialect } from "./query/session.ts";
import {
  identify,
  publicationSkipped,
  skippedGap,
  startCommand,
} from "./wire/replication.ts";
import {
  dropLostSlot,
  hasSlot,
  prepareSlot,
  removeSlot,
} from "./changes/slot.ts";
import { checkSource, mirroredTables } from "./changes/check.ts";
import {
  mirrorText,
  replication,
  replicationDefaults,
} from "./changes/settings.ts";
import { StreamValues } from "./changes/stream_values.ts";
import { WalStream } from "./wire/wal_stream.ts";
import { unreadChanges } from "./changes/unread.ts";

/** Time after a warning of text that is not UTF-8. Until then, more such text gets no warning. */
const postgresTextWarningMs = 600_000;

const selecting = selectDriver<SourceOptions>((options, { log }) =>
  postgresDialect(options, log)
);

export const driver: SourceDriver<SourceOptions> = {
  check: async (options, stage) => {
    if (selects(options)) return selecting.check(options, stage);
    const warnings = await withDatabase(
      options,
      (sql) => checkSource(sql, options, stage),
    );
    await withDatabase(options, identify, replication);
    return warnings;
  },
  open: (options, stage) =>
    selects(options)
      ? selecting.open(options, stage)
      : new SlotReader(options, stage),
  findTime: selecting.findTime,
  update: publishNewTables,
  kept: awaitKept,
  recopy: requestCopy,
  tables: mirroredTables,
  inspect: async (...request) => {
    const { PostgresSourceInspector } = await import("./backfill/inspector.ts");
    return new PostgresSourceInspector(...request, mirrorText);
  },
  exists: hasSlot,
  unread: unreadChanges,
  remove: removeSlot,
};

interface Prepared {
  readonly origin: string;
  /** The positions of the cursor and of the slot. */
  readonly start: Position;
  readonly slotStart: Position;
  /** The end of the WAL before the read began. */
  readonly endLsn: bigint;
  /** True if the server does not check that texts are UTF-8. */
  readonly checksText: boolean;
  /** Set if the source also copies rows. */
  readonly copy: CopyState | undefined;
}

class SlotReader implements Reader {
  readonly lag: LagMeter;
  readonly #options: SourceOptions;
  readonly #slot: string;
  readonly #stage: StageContext;
  readonly #keeper: PublicationKeeper;
  readonly #connections: Connections<PooledClient>;
  #lastNotice: string | undefined;
  #textWarningDueMs = 0;
  #latest: {
    readonly origin: string;
    readonly wal: WalStream;
    readonly mirror: PostgresRead | undefined;
  } | undefined;

  constructor(options: SourceOptions, stage: StageContext) {
    this.#options = options;
    this.#slot = slotOf(options, stage);
    this.#stage = stage;
    this.#keeper = new PublicationKeeper(options, this.#slot, stage.log);
    this.#connections = joinDatabase(options, {
      statement_timeout: `${postgresStatementTimeoutMs}`,
    });
    this.lag = slotLag(this.#connections, this.#slot, options.existing_rows);
  }

  close(): Promise<void> {
    return this.#connections.close();
  }

  async *read(start: ReadStart): AsyncGenerator<SourceEvent> {
    const socket = new PacedSocket();
    const { existing_rows } = this.#options;
    const settings = { ...replication, ...existing_rows && mirrorText };
    const sql = connect(this.#options, settings, {
      transport: socket,
      defaults: replicationDefaults,
      isStuck: () => this.#latest?.wal.isStuck ?? false,
    });
    const close = (): Promise<void> => {
      socket.close();
      return disconnect(sql);
    };
    // The slot is free at once, also if the reader waits under backpressure.
    start.signal.addEventListener("abort", close);
    try {
      yield* this.#changes(sql, socket, start);
    } catch (error) {
      if (!start.signal.aborted) throw serverFault(this.#options, error);
    } finally {
      start.signal.removeEventListener("abort", close);
      await close();
    }
  }

  stored(_partition: number, cursor: string): void {
    const position = this.#latest &&
      positionOf(this.#latest.origin, streamCursorOf(cursor));
    if (!position) return;
    const { wal, mirror } = this.#latest!;
    wal.confirm(commitLsnOf(position));
    if (mirror) mirror.reporter.cursor = cursor;
  }

  async *#changes(
    sql: Sql,
    socket: PacedSocket,
    read: ReadStart,
  ): AsyncGenerator<SourceEvent> {
    const { signal, keepGap } = read;
    /** The gaps that were found beside the stream, and are not yielded yet. */
    const gaps: ReadGap[] = [];
    this.#keeper.report = async (found) => {
      const gap = this.#gap(found);
      await keepGap?.(gap);
      if (gaps.at(-1)?.id !== gap.id) gaps.push(gap);
    };
    await this.#keeper.resume(this.#stage.memory);
    const delivered = new Delivered(this.#stage.memory);
    const prepared = yield* this.#prepare(sql, read, delivered);
    const { origin, start, slotStart, checksText, copy } = prepared;
    const slot = this.#slot;
    const { primaryKeys } = this.#keeper;
    const mirror = copy && new PostgresRead(
      this.#options,
      this.#stage,
      { ...mirrorText, ...checksText && { client_encoding: "SQL_ASCII" } },
      copy,
      read,
    );
    const changes = new ChangeRecords(
      this.#stage,
      origin,
      start,
      primaryKeys,
      mirror?.observer,
    );
    read.atEnd?.(() => delivered.end(`${changes.readLsn}`));
    const publication = this.#options.publication ?? slot;
    const command = startCommand(
      slot,
      publication,
      start,
      mirror !== undefined,
    );
    signal.throwIfAborted();
    const wal = new WalStream(socket, command, commitLsnOf(start), (notice) => {
      this.#warn(notice);
      if (notice.routine !== publicationSkipped) return;
      const gap = this.#gap(skippedGap(publication, start));
      if (gaps.at(-1)?.id !== gap.id) gaps.push(gap);
    });
    // Some versions of the server would move the slot back to an earlier cursor.
    wal.confirm(commitLsnOf(slotStart));
    this.#latest = { origin, wal, mirror };
    const ended = new AbortController();
    const watching = this.#keeper.watch(
      this.#connections,
      AbortSignal.any([signal, ended.signal]),
    )
      .catch((error) => wal.fail(error));
    const stream = {
      wal,
      changes,
      slotStart,
      gaps,
      start: read,
      unpublished: () => this.#keeper.leftOut,
    };
    const events = mirror?.events(stream) ?? this.#events(stream, prepared);
    try {
      yield* whileHeld(events, read, wal.giveWay);
    } finally {
      ended.abort();
      await watching;
    }
  }

  async *#events(
    stream: Stream,
    prepared: Prepared,
  ): AsyncGenerator<ReadEvent> {
    const values = new StreamValues(
      this.#options,
      this.#stage,
      prepared.checksText ? "SQL_ASCII" : "UTF8",
      stream.start.signal,
    );
    stream.changes.rows = values;
    try {
      yield* this.#passes(stream, prepared, values);
    } finally {
      await values.close();
    }
  }

  async *#passes(
    { wal, changes, gaps, start: { signal, until } }: Stream,
    { slotStart, endLsn, checksText }: Prepared,
    values: StreamValues,
  ): AsyncGenerator<ReadEvent> {
    for (let progressDueMs = 0, count = 0; !signal.aborted;) {
      await wal.ready(count);
      await values.check();
      const hasRead = wal.read(changes.add);
      while (gaps.length > 0) yield gaps.shift()!;
      if (!hasRead) continue;
      if (changes.newTables.length > 0) {
        const type = changeType(changes.newTables.splice(0));
        await this.#stage.types?.announce(type);
      }
      const records = changes.take();
      count = records?.batch.count ?? 0;
      if (records && checksText) this.#checkText(records);
      if (records) yield* values.completed(records);
      if (until && changes.hasPassed(endLsn)) {
        yield changes.progress(slotStart);
        return yield* wal.finish();
      }
      if (systemClock.monotonicMs() >= progressDueMs) {
        progressDueMs = systemClock.monotonicMs() + pollMs(postgresStatusMs);
        yield changes.progress(slotStart);
      }
    }
  }

  /** Makes the slot and the connection ready, and yields a gap between the cursor and the slot. */
  async *#prepare(
    sql: Sql,
    { cursor: whole, signal }: ReadStart,
    delivered: Delivered,
  ): AsyncGenerator<ReadGap, Prepared> {
    const cursor = whole && streamCursorOf(whole);
    const options = this.#options;
    const stage = this.#stage;
    const slot = this.#slot;
    const answer = <T>(work: Promise<T>): Promise<T> =>
      answerOf(serverOf(options), postgresSilenceMs, abortable(work, signal));

    const server = await answer(identify(sql));
    let prepared = await prepareSlot(options, stage, this.#keeper, signal);
    const left = leftSlotWarning(cursor, server);
    if (left) stage.log.warn(left);
    const gap = prepared.isLost
      ? lostSlotGap(slot, prepared)
      : cursorGap(cursor, server, slot, prepared) ??
        (options.existing_rows && await answer(forkGap(sql, cursor, server)));
    if (gap) yield this.#gap(gap);
    if (prepared.isLost) {
      await dropLostSlot(options, stage);
      prepared = await prepareSlot(options, stage, this.#keeper, signal);
    }
    const slotStart = positionAt(prepared.confirmedLsn);
    // With UTF8, the server would end every stream at the same text that is not UTF-8.
    const checksText = prepared.encoding === "SQL_ASCII";
    if (checksText) await answer(sql.unsafe("set client_encoding = SQL_ASCII"));
    const origin = originOf(server, slot);
    const known = positionOf(origin, cursor);
    // A cursor is beyond the end of the WAL if the server was restored from a copy.
    const start = known && commitLsnOf(known) <= server.endLsn
      ? known
      : firstPosition();
    const slotLsn = prepared.confirmedLsn;
    const copy = options.existing_rows
      ? await answer(stateAtStart(stage, sql, {
        cursor: whole,
        server,
        slot,
        slotLsn,
        hasGap: !!gap,
        delivered,
      }))
      : undefined;
    return {
      origin,
      start,
      slotStart,
      endLsn: server.endLsn,
      checksText,
      copy,
    };
  }

  #gap(gap: ReadGap): ReadGap {
    return this.#options.existing_rows ? mirrorGap(gap, this.#stage) : gap;
  }

  #warn({ message, detail }: postgres.PostgresError): void {
    if (message === this.#lastNotice) return;
    this.#lastNotice = message;
    this.#stage.log.warn(`PostgreSQL warns: ${message}`, { detail });
  }

  #checkText({ batch, cursorAfter }: ReadRecords): void {
    const nowMs = systemClock.monotonicMs();
    if (nowMs < this.#textWarningDueMs || isUtf8(batch.payload.written)) return;
    this.#textWarningDueMs = nowMs + postgresTextWarningMs;
    this.#stage.log.warn(
      "Changes have text that is not UTF-8: they keep their bytes, and a sink may refuse them",
      { upToCursor: cursorAfter(batch.count - 1) },
    );
  }
}
