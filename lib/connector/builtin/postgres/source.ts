/**
 * Reads the changes of tables from a replication slot. The slot advances only to cursors whose
 * records are settled, so the server keeps every change that the pipeline may still need.
 */
import type { Duplex } from "node:stream";
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import type { Log } from "../../../base/log.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import type { ReadStart } from "../../contract.ts";
import type { Reader, SourceDriver } from "../../record_contract.ts";
import { postgresSilenceMs, postgresStatusMs } from "../../limits.ts";
import { answerOf } from "../session_sink.ts";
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
import { PausableSocket } from "./pausable_socket.ts";
import { between, lsnOf, lsnText, positionOf } from "./position.ts";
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
  open: (options, stage) =>
    new SlotReader(options, slotOf(options, stage), stage.log),
  remove: (options, stage) => removeSlot(options, slotOf(options, stage)),
};

class SlotReader implements Reader {
  readonly #options: SourceOptions;
  readonly #slot: string;
  readonly #log: Log;
  #latest: { readonly origin: string; readonly wal: WalStream } | undefined;

  constructor(options: SourceOptions, slot: string, log: Log) {
    this.#options = options;
    this.#slot = slot;
    this.#log = log;
  }

  async *read(start: ReadStart): AsyncGenerator<readonly CursorRecord[]> {
    const socket = new PausableSocket();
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
    if (position) this.#latest?.wal.confirm(position.commitLsn);
  }

  async *#changes(
    sql: Sql,
    socket: PausableSocket,
    { cursor, signal }: ReadStart,
  ): AsyncGenerator<readonly CursorRecord[]> {
    const options = this.#options;
    const slot = this.#slot;
    const answer = <T>(work: Promise<T>): Promise<T> =>
      answerOf(serverOf(options), postgresSilenceMs, abortable(work, signal));

    const { database, endLsn } = await answer(identify(sql));
    const { isNew, primaryKeys } = await prepareSlot(options, slot);
    if (isNew && cursor?.includes(`:${slot}@`)) {
      this.#log.error(
        "Replication slot was missing: changes since the cursor are lost",
        { slot, cursor },
      );
    }
    const origin = `postgres:${database}:${slot}`;
    const known = positionOf(origin, cursor);
    // A cursor is beyond the end of the WAL if the server was restored from a copy.
    const start = known && known.commitLsn <= endLsn ? known : between(0n);
    const changes = new ChangeRecords(origin, start, primaryKeys);
    const wal = new WalStream(
      await answer(
        replicate(sql, slot, options.publication ?? slot, start.commitLsn),
      ),
      socket,
      start.commitLsn,
    );
    this.#latest = { origin, wal };
    try {
      for (let progressDueMs = 0;;) {
        const records = changes.read(await answer(wal.next()));
        if (systemClock.monotonicMs() >= progressDueMs) {
          progressDueMs = systemClock.monotonicMs() + postgresStatusMs;
          records.push(...changes.progress());
        }
        yield records;
      }
    } finally {
      wal.close();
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

/** The server starts at `lsn` or at the position of the slot, whichever is later. */
function replicate(
  sql: Sql,
  slot: string,
  publication: string,
  lsn: bigint,
): Promise<Duplex> {
  // Replication commands take no parameters.
  const names = identifier(publication).replaceAll("'", "''");
  return sql.unsafe(
    `START_REPLICATION SLOT ${identifier(slot)} LOGICAL ${lsnText(lsn)} ` +
      `(proto_version '1', publication_names '${names}')`,
  ).writable() as Promise<Duplex>;
}
