/**
 * The reading side of the durable buffer. It deletes a message only after the cluster has stored a
 * cursor behind it. So a read starts at the first message of its partition, and skips the few
 * records that are settled but not deleted yet.
 */
import type { Record } from "../../../../proto/messages/common.ts";
import { messageOf } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import type { ReadStart, StageContext } from "../../contract.ts";
import type { Reader, SourceDriver } from "../../record_contract.ts";
import { bufferRepeatKeys, bufferTrimMs } from "../../limits.ts";
import {
  type Nats,
  natsConnection,
  unlessMissing,
} from "../nats/connection.ts";
import { orderedMessages } from "../nats/ordered_consumer.ts";
import {
  covers,
  hasMessage,
  nanosOf,
  type Position,
} from "../nats/position.ts";
import type { Redialer } from "../../parts/redialer.ts";
import { subjectOf, unpack } from "./messages.ts";
import { RecentKeys } from "./recent_keys.ts";
import type { BufferOptions } from "./definition.ts";
import { ownStream, prepareStream } from "./stream.ts";
import { syncWarning } from "./sync_interval.ts";

export const driver: SourceDriver<BufferOptions> = {
  open: async (options, stage) => {
    await using connection = natsConnection(options);
    await connection.use((nats) => prepareStream(nats, options, stage));
    const warning = await syncWarning(options);
    if (warning) stage.log.warn(warning);
    return new BufferReader(options, stage);
  },
};

interface Cursor extends Position {
  /** When the stream was created. */
  readonly createdNs: bigint;
  /** The number of later records in the same message. */
  readonly left: number;
}

class BufferReader implements Reader {
  readonly #options: BufferOptions;
  readonly #stage: StageContext;
  readonly #connection: Redialer<Nats>;
  /** The stored cursors whose messages are not deleted yet, by partition. */
  readonly #untrimmed = new Map<number, Cursor>();
  readonly #closing = new AbortController();
  readonly #trimming: Promise<void>;

  constructor(options: BufferOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.#connection = natsConnection(options);
    this.#trimming = this.#keepTrimming();
  }

  partitions(): number {
    return this.#options.partitions;
  }

  async *read(
    { partition, cursor, signal }: ReadStart,
  ): AsyncGenerator<readonly CursorRecord[]> {
    const { stream, partitions } = this.#options;
    const info = await this.#connection.use((nats) =>
      ownStream(nats, this.#options, this.#stage)
    );
    // The pipeline was deleted, or the next write creates the stream again.
    if (info === undefined) return;
    const createdNs = nanosOf(info.created);
    let last = parseCursor(cursor);
    if (last?.createdNs !== createdNs) last = undefined;
    // A router can be killed after it has stored the cursor, and before it has deleted the messages.
    if (last) this.#untrimmed.set(partition, last);
    const recent = new RecentKeys(bufferRepeatKeys / partitions);
    const subject = subjectOf(stream, this.#stage.stageId, partition);
    const selection = { stream, subject, firstSequence: 1 };
    for await (
      const messages of orderedMessages(this.#connection, selection, signal)
    ) {
      if (messages.length === 0) yield [];
      for (const each of messages) {
        const { message, sequence, timeNs } = each;
        if (last && !covers(last, each)) last = undefined;
        const prefix = `buffer ${createdNs} ${sequence} ${timeNs} `;
        const atMs = Number(timeNs / 1_000_000n);
        const records = unpack(message.data).map((record, at, { length }) => {
          const cursor = prefix + (length - 1 - at);
          return recent.isRepeat(record, atMs)
            ? { cursor, skip: true }
            : this.#withCursor(record, cursor);
        });
        if (records.length === 0) {
          this.#stage.log.warn("Skipping a message that no router wrote", {
            stream,
            sequence,
          });
          records.push({ cursor: `${prefix}0`, skip: true });
        }
        if (!last) yield records;
        else if (last.sequence === sequence && last.left > 0) {
          yield records.slice(-last.left);
        }
      }
    }
  }

  stored(partition: number, text: string): void {
    const cursor = parseCursor(text);
    if (cursor) this.#untrimmed.set(partition, cursor);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#trimming;
    await this.#connection.close();
  }

  #withCursor(record: Record, cursor: string): CursorRecord {
    const { id, recordType, key, payload, eventTime } = record;
    const metadata = !this.#options.id_metadata ? record.metadata : {
      ...record.metadata,
      "conveyor.source_id": id!.sourceId,
      "conveyor.partition": `${id!.partition}`,
      "conveyor.sequence": `${id!.sequenceNumber}`,
    };
    return { id, recordType, key, payload, metadata, eventTime, cursor };
  }

  /** Retries failed deletions. If the stream is full, no later cursor would cause another attempt. */
  async #keepTrimming(): Promise<void> {
    const { signal } = this.#closing;
    let wasFailing = false;
    while (!signal.aborted) {
      await pause(bufferTrimMs, signal);
      try {
        for (const [partition, cursor] of [...this.#untrimmed]) {
          await this.#connection.use((nats) =>
            unlessMissing(this.#trim(nats, partition, cursor))
          );
          if (this.#untrimmed.get(partition) === cursor) {
            this.#untrimmed.delete(partition);
          }
        }
        wasFailing = false;
      } catch (error) {
        if (!wasFailing) {
          this.#stage.log.warn(
            "Cannot delete settled records from the buffer yet",
            { error: messageOf(error) },
          );
        }
        wasFailing = true;
      }
    }
  }

  async #trim(nats: Nats, partition: number, cursor: Cursor): Promise<void> {
    const { stream } = this.#options;
    const firstKept = cursor.sequence + (cursor.left === 0 ? 1 : 0);
    // The server treats a bound of 1 as no bound, and would delete every message.
    if (firstKept <= 1 || !await hasMessage(nats, stream, cursor)) return;
    const filter = subjectOf(stream, this.#stage.stageId, partition);
    await nats.manager.streams.purge(stream, { filter, seq: firstKept });
  }
}

function parseCursor(text = ""): Cursor | undefined {
  const parts = /^buffer (\d+) (\d+) (\d+) (\d+)$/.exec(text);
  return parts === null ? undefined : {
    createdNs: BigInt(parts[1]!),
    sequence: Number(parts[2]),
    timeNs: BigInt(parts[3]!),
    left: Number(parts[4]),
  };
}
