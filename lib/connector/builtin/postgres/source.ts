/**
 * Reads the changes of tables from a replication slot. The slot advances only to cursors whose
 * records are settled, so the server keeps every change that the pipeline may still need.
 */
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../../contract.ts";
import { postgresSilenceMs, postgresStatusMs } from "../../limits.ts";
import { answerOf } from "../../parts/session_writer.ts";
import { ChangeRecords } from "./change_records.ts";
import {
  connect,
  disconnect,
  identifier,
  serverFault,
  serverOf,
  type Sql,
  withDatabase,
} from "./database.ts";
import { ReplicationSocket } from "./replication_socket.ts";
import {
  commitLsnOf,
  commitLsnText,
  firstPosition,
  lsnOf,
  type Position,
  positionOf,
} from "./position.ts";
import { inspect, prepareSlot, removeSlot } from "./slot.ts";
import { slotOf, type SourceOptions } from "./definition.ts";
import { WalStream } from "./wal_stream.ts";

/** The text of values must not depend on the settings of the server. */
const replication = {
  replication: "database",
  wal_sender_timeout: `${postgresSilenceMs}`,
  DateStyle: "ISO",
  IntervalStyle: "iso_8601",
  TimeZone: "UTC",
  bytea_output: "hex",
  extra_float_digits: "3",
};

export const driver: SourceDriver<SourceOptions> = {
  check: async (options, stage) => {
    await withDatabase(
      options,
      (sql) => inspect(sql, options, slotOf(options, stage)),
    );
    await withDatabase(options, identify, replication);
    return [];
  },
  open: (options, stage) => new SlotReader(options, stage),
  remove: (options, stage) => removeSlot(options, slotOf(options, stage)),
};

class SlotReader implements Reader {
  readonly #options: SourceOptions;
  readonly #slot: string;
  readonly #stage: StageContext;
  #latest: { readonly origin: string; readonly wal: WalStream } | undefined;

  constructor(options: SourceOptions, stage: StageContext) {
    this.#options = options;
    this.#slot = slotOf(options, stage);
    this.#stage = stage;
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const socket = new ReplicationSocket();
    const sql = connect(this.#options, replication, socket);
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
    const position = this.#latest && positionOf(this.#latest.origin, cursor);
    if (position) this.#latest?.wal.confirm(commitLsnOf(position));
  }

  async *#changes(
    sql: Sql,
    socket: ReplicationSocket,
    { cursor, signal }: ReadStart,
  ): AsyncGenerator<ReadEvent> {
    const options = this.#options;
    const slot = this.#slot;
    const answer = <T>(work: Promise<T>): Promise<T> =>
      answerOf(serverOf(options), postgresSilenceMs, abortable(work, signal));

    const { database, endLsn } = await answer(identify(sql));
    const { isNew, primaryKeys } = await prepareSlot(options, slot, signal);
    if (isNew && cursor?.includes(`:${slot}@`)) {
      this.#stage.log.error(
        "Replication slot was missing: changes since the cursor are lost",
        { slot, cursor },
      );
    }
    const origin = `postgres:${database}:${slot}`;
    const known = positionOf(origin, cursor);
    // A cursor is beyond the end of the WAL if the server was restored from a copy.
    const start = known && commitLsnOf(known) <= endLsn
      ? known
      : firstPosition();
    const changes = new ChangeRecords(this.#stage, origin, start, primaryKeys);
    const command = startCommand(slot, options.publication ?? slot, start);
    signal.throwIfAborted();
    const wal = new WalStream(socket, command, commitLsnOf(start));
    this.#latest = { origin, wal };
    for (let progressDueMs = 0, count = 0; !signal.aborted;) {
      await wal.ready(count);
      if (!wal.read(changes.add)) continue;
      const records = changes.take();
      count = records?.batch.count ?? 0;
      if (records) yield records;
      if (systemClock.monotonicMs() >= progressDueMs) {
        progressDueMs = systemClock.monotonicMs() + postgresStatusMs;
        yield changes.progress();
      }
    }
  }
}

/** After a failover the same LSN can be another change, so the timeline is part of the name. */
async function identify(
  sql: Sql,
): Promise<{ readonly database: string; readonly endLsn: bigint }> {
  const { systemid, timeline, dbname, xlogpos } =
    (await sql.unsafe("IDENTIFY_SYSTEM"))[0]!;
  return {
    database: `${systemid}:${timeline}:${dbname}`,
    endLsn: lsnOf(xlogpos),
  };
}

/** The server starts at `start` or at the position of the slot, whichever is later. */
function startCommand(
  slot: string,
  publication: string,
  start: Position,
): string {
  // Replication commands take no parameters.
  const names = identifier(publication).replaceAll("'", "''");
  const lsn = commitLsnText(start);
  return `START_REPLICATION SLOT ${identifier(slot)} LOGICAL ${lsn} ` +
    `(proto_version '1', publication_names '${names}')`;
}
