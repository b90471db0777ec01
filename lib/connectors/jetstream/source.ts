/**
 * The reading side of the durable buffer. It deletes a message only after the cluster has stored a
 * cursor behind it. So a read starts at the first message of its partition, and skips the few
 * records that are settled but not deleted yet. With `keep`, it starts at the message of its cursor.
 */
import { systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { BatchBuilder } from "../../core/records/batch_builder.ts";
import { bufferMessageBytes, bufferTrimMs } from "../shared/buffer/limits.ts";
import { countRecords } from "../shared/buffer/messages.ts";
import { Unpacker } from "../shared/buffer/unpacker.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
  StageName,
} from "../shared/contract/contract.ts";
import type {
  BacklogInspector,
  StoredCursor,
} from "../shared/contract/inspection.ts";
import type { LagMeter } from "../shared/contract/lag.ts";
import {
  type Nats,
  natsConnection,
  unlessMissing,
  withNats,
} from "../nats/connection.ts";
import { releaseMessage } from "../nats/frames.ts";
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
  firstUnsettled,
  gapOf,
  parseCursor,
  placeOf,
  prefixOf,
  purgeGap,
  startCursor,
} from "./cursor.ts";
import type { BufferOptions } from "./definition.ts";
import { bufferSubjectBytes } from "./limits.ts";
import { ownStream, prepareStream } from "./stream.ts";
import { subjectOf } from "./subjects.ts";
import { syncWarning } from "./sync_interval.ts";
import { keepMsOf } from "../shared/buffer/options.ts";
import { findTime } from "./kept.ts";
import { bufferLag, pausedLag } from "./lag.ts";
import { Retention } from "./retention.ts";

/** The room for a message and its subject. With less, the stream can refuse a write, so its reader ends a linger. */
const bufferFullBytes = bufferMessageBytes + bufferSubjectBytes;
/** A read that was held back this long looks for a purge of its partition. */
const bufferHeldMs = 500;

export const driver: SourceDriver<BufferOptions> = {
  inspect: (...request) => Promise.resolve(bufferInspector(...request)),
  findTime: (options, stage, question) =>
    withNats(options, (nats) => findTime(nats, options, stage, question)),
  pausedLag: (options, stage, cursors) =>
    withNats(options, (nats) => pausedLag(nats, options, stage, cursors)),
  open: async (options, stage) => {
    await withNats(options, (nats) => prepareStream(nats, options, stage));
    const warning = await syncWarning(options);
    if (warning) stage.log.warn(warning);
    return new BufferReader(options, stage);
  },
};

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
  readonly #retention: Retention | undefined;
  readonly #closing = new AbortController();
  readonly #trimming: Promise<void>;

  constructor(options: BufferOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.#connection = natsConnection(options);
    this.lag = bufferLag(this.#connection, options, stage);
    this.#retention = keepMsOf(options) > 0
      ? new Retention(options, stage)
      : undefined;
    this.#trimming = this.#keepTrimming();
  }

  partitions(): number {
    return this.#options.partitions;
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const { partition, signal, until } = start;
    const { stream } = this.#options;
    const first = yield* this.#begin(start);
    if (first === undefined) return;
    const { createdNs } = first;
    const place = placeOf(this.#options);
    // Without a cursor, a restart would not notice that the stream was lost.
    const text = cursorText(first, place);
    if (text !== start.cursor) yield { kind: "progress", cursor: text };
    // A router can be killed after it has stored the cursor, and before it has deleted the messages.
    if (!start.isAhead) this.#untrimmed.set(partition, first);
    this.#retention?.follow(partition, signal);
    let last: Cursor | undefined = first;
    const unpacker = new Unpacker(this.#options);
    const subject = subjectOf(stream, this.#stage.stageId, partition);
    const endSequence = until
      ? await lastSequence(this.#connection, stream, subject)
      : Infinity;
    if (endSequence === 0) return yield* this.#end(partition);
    const firstSequence = await this.#firstToRead(first);
    const selection = { stream, subject, firstSequence, watches: true };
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
        const count = countRecords(message.data);
        if (count === 0) {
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
        const lefts = count === 0
          ? []
          : unpacker.addNew(batch, message.data, count - unread, atMs, sequence)
            .map((i) => count - 1 - i);
        releaseMessage(message.data);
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
    if (this.#retention) return await this.#trimKept(this.#retention);
    await this.#connection.use((nats) =>
      unlessMissing(this.#trim(nats, partition, cursor))
    );
  }

  /** A stream that has lost its latest messages can have new ones before the number of the cursor. */
  async #firstToRead({ sequence, timeNs }: Cursor): Promise<number> {
    const { keep, stream } = this.#options;
    const foundNs = keep > 0 &&
      await this.#connection.use((nats) =>
        timeOfMessage(nats, stream, sequence)
      );
    return foundNs === timeNs ? sequence : 1;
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

  /** Retries failed deletions. If the stream is full, no later cursor would cause another attempt. */
  async #keepTrimming(): Promise<void> {
    const { signal } = this.#closing;
    let wasFailing = false;
    while (!signal.aborted) {
      await pause(bufferTrimMs, signal);
      try {
        if (this.#retention) await this.#trimKept(this.#retention);
        else await this.#trimSettled();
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

  async #trimSettled(): Promise<void> {
    for (const [partition, cursor] of [...this.#untrimmed]) {
      await this.#connection.use((nats) =>
        unlessMissing(this.#trim(nats, partition, cursor))
      );
      if (this.#untrimmed.get(partition) === cursor) {
        this.#untrimmed.delete(partition);
      }
    }
  }

  async #trimKept(retention: Retention): Promise<void> {
    await this.#connection.use((nats) =>
      unlessMissing(
        retention.trim(nats, this.#untrimmed, this.#trim.bind(this, nats)),
      )
    );
  }

  async #trim(
    nats: Nats,
    partition: number,
    cursor: Cursor,
    firstKept = firstUnsettled(cursor),
  ): Promise<void> {
    const { stream } = this.#options;
    // The server treats a bound of 1 as no bound, and would delete every message.
    if (firstKept <= 1) return;
    if (await timeOfMessage(nats, stream, cursor.sequence) !== cursor.timeNs) {
      return;
    }
    const filter = subjectOf(stream, this.#stage.stageId, partition);
    if (firstKept > cursor.sequence) this.#trimmed.set(partition, cursor);
    await nats.manager.streams.purge(stream, { filter, seq: firstKept });
  }
}

function idleWith(roomBytes = Infinity): ReadEvent {
  return { kind: "idle", ...roomBytes < bufferFullBytes && { isFull: true } };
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
