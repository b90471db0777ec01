/**
 * The reading side of the durable buffer. It deletes a message only after the cluster has stored a
 * cursor behind it. So a read starts at the first message of its partition, and skips the few
 * records that are settled but not deleted yet.
 */
import type { RecordId } from "../../../proto/messages/common.ts";
import { systemClock } from "../../base/clock.ts";
import { crc32cIn } from "../../base/crc32c.ts";
import { messageOf } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { BatchBuilder } from "../../data/batch_builder.ts";
import type { Redialer } from "../../connector/connection/redialer.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
  StageName,
} from "../../connector/contract.ts";
import type {
  BacklogInspector,
  StoredCursor,
} from "../../connector/inspection.ts";
import type { LagMeter } from "../../connector/lag.ts";
import {
  type Nats,
  natsConnection,
  unlessMissing,
  withNats,
} from "../nats/connection.ts";
import { orderedMessages } from "../nats/ordered_consumer.ts";
import {
  covers,
  nanosOf,
  type Position,
  timeOfMessage,
} from "../nats/position.ts";
import {
  type Cursor,
  cursorsOf,
  cursorText,
  gapOf,
  parseCursor,
  placeOf,
  prefixOf,
  purgeGap,
  startCursor,
} from "./cursor.ts";
import type { BufferOptions } from "./definition.ts";
import {
  bufferFullBytes,
  bufferHeldMs,
  bufferRepeatKeys,
  bufferTrimMs,
} from "./limits.ts";
import { subjectOf, Unpacked } from "./messages.ts";
import { RecentKeys } from "./recent_keys.ts";
import { ownStream, prepareStream } from "./stream.ts";
import { syncWarning } from "./sync_interval.ts";

export const driver: SourceDriver<BufferOptions> = {
  inspect: (...request) => Promise.resolve(bufferInspector(...request)),
  open: async (options, stage) => {
    await withNats(options, (nats) => prepareStream(nats, options, stage));
    const warning = await syncWarning(options);
    if (warning) stage.log.warn(warning);
    return new BufferReader(options, stage);
  },
};

/** Decides which records of a message are new. */
interface Novelty {
  /** The number of records at the end of the message that lie after the cursor. */
  readonly unread: number;
  readonly recent: RecentKeys;
  /** When the stream stored the message. */
  readonly atMs: number;
}

class BufferReader implements Reader {
  readonly lag: LagMeter;
  readonly #options: BufferOptions;
  readonly #stage: StageContext;
  readonly #connection: Redialer<Nats>;
  /** The stored cursors whose messages are not deleted yet, by partition. */
  readonly #untrimmed = new Map<number, Cursor>();
  /** By partition, the last message that this reader has found and then deleted. */
  readonly #trimmed = new Map<number, Position>();
  /** By partition, the cursor whose message the previous read did not find. */
  readonly #doubted = new Map<number, string | undefined>();
  readonly #closing = new AbortController();
  readonly #trimming: Promise<void>;

  constructor(options: BufferOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.#connection = natsConnection(options);
    this.lag = bufferLag(this.#connection, options, stage);
    this.#trimming = this.#keepTrimming();
  }

  partitions(): number {
    return this.#options.partitions;
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const { partition, signal, until } = start;
    const { stream, partitions } = this.#options;
    const first = yield* this.#begin(start);
    if (first === undefined) return;
    const { createdNs } = first;
    const place = placeOf(this.#options);
    // Without a cursor, a restart would not notice that the stream was lost.
    const text = cursorText(first, place);
    if (text !== start.cursor) yield { kind: "progress", cursor: text };
    // A router can be killed after it has stored the cursor, and before it has deleted the messages.
    this.#untrimmed.set(partition, first);
    let last: Cursor | undefined = first;
    const recent = new RecentKeys(bufferRepeatKeys / partitions);
    const subject = subjectOf(stream, this.#stage.stageId, partition);
    const endSequence = until
      ? await lastSequence(this.#connection, stream, subject)
      : Infinity;
    if (endSequence === 0) return yield* this.#end(partition);
    const selection = { stream, subject, firstSequence: 1, watches: true };
    const pulls = orderedMessages(this.#connection, selection, signal);
    let taken: Position | undefined;
    let wasHeld = false;
    for await (const { messages, firstKept, end, roomBytes } of pulls) {
      // A message can be lost only between two pulls.
      if (taken && firstKept !== undefined) {
        if (await this.#isPurged(partition, taken, firstKept, wasHeld)) {
          yield purgeGap(this.#options, createdNs, taken);
          taken = undefined;
        }
        wasHeld = false;
      }
      const startMs = systemClock.monotonicMs();
      if (messages.length === 0) yield idleWith(roomBytes);
      for (const each of messages) {
        const { message, sequence, timeNs } = each;
        if (last && !covers(last, each)) last = undefined;
        // The previous reader can still delete settled messages.
        if (!last || last.sequence === sequence && last.left > 0) {
          taken = { sequence, timeNs };
        }
        const prefix = prefixOf(createdNs, each);
        const atMs = Number(timeNs / 1_000_000n);
        const records = Unpacked.of(message.data);
        if (!records) {
          this.#stage.log.warn("Skipping a message that no router wrote", {
            stream,
            sequence,
          });
        }
        const unread = !last
          ? Infinity
          : last.sequence === sequence
          ? last.left
          : 0;
        const batch = new BatchBuilder();
        const lefts = records
          ? this.#addNew(batch, records, { unread, recent, atMs })
          : [];
        if (batch.count === 0) batch.release();
        else {
          // With this cursor, a restart notices if the message is gone.
          yield { kind: "progress", cursor: prefix + (lefts[0]! + 1) };
          const cursorAfter = cursorsOf(prefix, lefts, place);
          yield { kind: "records", batch, cursorAfter };
        }
        if (unread > 0 && lefts.at(-1) !== 0) {
          yield { kind: "progress", cursor: cursorsOf(prefix, [0], place)(0) };
        }
      }
      wasHeld ||= systemClock.monotonicMs() - startMs >= bufferHeldMs;
      if (until && end || (messages.at(-1)?.sequence ?? 0) >= endSequence) {
        return yield* this.#end(partition);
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

  /** The process may end before the next regular deletion. */
  async *#end(partition: number): AsyncGenerator<ReadEvent> {
    yield { kind: "end" };
    const cursor = this.#untrimmed.get(partition);
    if (!cursor) return;
    await this.#connection.use((nats) =>
      unlessMissing(this.#trim(nats, partition, cursor))
    );
  }

  /** Reports a gap, and returns the cursor to start from. Undefined if the read must start again. */
  async *#begin(
    { partition, cursor }: ReadStart,
  ): AsyncGenerator<ReadEvent, Cursor | undefined> {
    const options = this.#options;
    const saved = parseCursor(cursor);
    const info = await this.#connection.use((nats) =>
      ownStream(nats, options, this.#stage)
    );
    const foundNs = info &&
      await this.#connection.use((nats) =>
        timeOfMessage(nats, options.stream, saved?.sequence ?? 0)
      );
    const isSame = info && nanosOf(info.created) === saved?.createdNs;
    const gap = gapOf(options, saved, info, foundNs);
    if (
      gap && isSame && saved.left > 0 && this.#doubted.get(partition) !== cursor
    ) {
      // The previous reader may just have stored a later cursor, and deleted the message.
      this.#doubted.set(partition, cursor);
      return;
    }
    if (gap) yield gap;
    // The pipeline was deleted, or the next write creates the stream again.
    if (info === undefined) return;
    if (!isSame) return startCursor(nanosOf(info.created));
    return gap ? { ...saved, left: 0 } : saved;
  }

  /**
   * True if the stream has lost the last message that the read took. A purge of one subject does not
   * move `firstKept`. To ask for the message is costly, so only a read that was held back does it.
   */
  async #isPurged(
    partition: number,
    taken: Position,
    firstKept: number,
    wasHeld: boolean,
  ): Promise<boolean> {
    const isGone = firstKept > taken.sequence
      ? firstKept > taken.sequence + 1
      : wasHeld &&
        undefined ===
          await this.#connection.use((nats) =>
            timeOfMessage(nats, this.#options.stream, taken.sequence)
          );
    const trimmed = this.#trimmed.get(partition);
    return isGone && !(trimmed && covers(trimmed, taken));
  }

  /** Adds the unread records of a message, without repeats. Returns `left` of each one's cursor. */
  #addNew(
    batch: BatchBuilder,
    records: Unpacked,
    { unread, recent, atMs }: Novelty,
  ): number[] {
    const { view, count, payloads: { starts, ends } } = records;
    const lefts: number[] = [];
    for (let i = 0, left = count - 1; i < count; i++, left--) {
      const key = records.idempotencyKey(i);
      const checksum = crc32cIn(view, starts[i]!, ends[i]!) | 0;
      // Settled records are remembered too, because their repeats can follow.
      if (recent.isRepeat(key, checksum, atMs) || left >= unread) continue;
      lefts.push(left);
      batch.idempotencyKey.raw(key);
      records.copy(i, batch);
      if (this.#options.id_metadata) {
        batch.add({ metadata: idMetadata(records.id(i)) });
      } else batch.end();
    }
    return lefts;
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
    if (firstKept <= 1) return;
    if (await timeOfMessage(nats, stream, cursor.sequence) !== cursor.timeNs) {
      return;
    }
    const filter = subjectOf(stream, this.#stage.stageId, partition);
    if (cursor.left === 0) this.#trimmed.set(partition, cursor);
    await nats.manager.streams.purge(stream, { filter, seq: firstKept });
  }
}

function idleWith(roomBytes = Infinity): ReadEvent {
  return { kind: "idle", ...roomBytes < bufferFullBytes && { isFull: true } };
}

function idMetadata(id: RecordId): Record<string, string> {
  return {
    "conveyor.source_id": id.sourceId,
    "conveyor.partition": `${id.partition}`,
    "conveyor.sequence": `${id.sequenceNumber}`,
  };
}

/** The lag of a buffer. The reader deletes what is settled, so all messages of its partitions count. */
function bufferLag(
  connection: Redialer<Nats>,
  { stream }: BufferOptions,
  { stageId }: StageName,
): LagMeter {
  const subjects_filter = subjectOf(stream, stageId, 0).replace(/0$/, "*");
  return {
    unit: "batches",
    async measure(cursors) {
      const info = await connection.use(({ manager }) =>
        unlessMissing(manager.streams.info(stream, { subjects_filter }))
      );
      const { subjects = {}, last_seq: end = 0 } = info?.state ?? {};
      let amount = 0;
      for (const partition of cursors.keys()) {
        amount += subjects[subjectOf(stream, stageId, partition)] ?? 0;
      }
      return { amount, end };
    },
  };
}

/**
 * Tells `verify` when the stages behind the buffer have settled what it held. The buffer of a mirror
 * has one partition.
 */
function bufferInspector(
  options: BufferOptions,
  { stageId }: StageName,
  storedCursor: StoredCursor,
): BacklogInspector {
  const { stream } = options, connection = natsConnection(options);
  const subject = subjectOf(stream, stageId, 0);
  return {
    mark: async () => `${await lastSequence(connection, stream, subject)}`,
    backlog: async (mark) => {
      const progress = await storedCursor() ?? "";
      const { sequence = 0, left = 0 } = parseCursor(progress) ?? {};
      return (left > 0 ? sequence - 1 : sequence) >= Number(mark)
        ? undefined
        : { waitsFor: "the records in the buffer", progress, needsAcks: true };
    },
    close: () => connection.close(),
  };
}

/** Zero if the partition with this subject has no message. */
async function lastSequence(
  connection: Redialer<Nats>,
  stream: string,
  last_by_subj: string,
): Promise<number> {
  const last = await connection.use(({ manager }) =>
    unlessMissing(manager.streams.getMessage(stream, { last_by_subj }))
  );
  return last?.seq ?? 0;
}
