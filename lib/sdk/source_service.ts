/**
 * SourceService from the functions of a source, without a server. It limits the unacknowledged
 * records to what the router allows. A record that is too large is rejected. The pull then skips
 * it, unless the source has `waitsAtLargeRecord`.
 */
import { recordBytes } from "../../clients/record_bytes.ts";
import { type RecordInput, withPayload } from "../../clients/records.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type {
  Record,
  RecordBatch,
  RecordId,
} from "../../proto/messages/common.ts";
import {
  AckStatus,
  type PullRequest,
  type RecordAck,
  type SourceServiceMethods,
} from "../../proto/messages/source.ts";
import { sourceService } from "../../proto/services.ts";
import { batchCodec } from "../../proto/shared_codecs.ts";
import { Code, ConveyorError, invalidArgument } from "../base/errors.ts";
import type { CallContext, Handlers } from "../core/net/rpc/handler.ts";
import { largeRecordMessage } from "../core/large_record.ts";
import {
  pullBatchBytes,
  pullBatchRecords,
  recordsInFlightMax,
} from "../core/limits.ts";
import { batchedRecords, isWaitNote, type Yielded } from "./batched_records.ts";
import { type CallHeaders, headersOf } from "./call_headers.ts";
import type { RunningWork } from "./running_work.ts";
import type { ResolvedConnectorOptions } from "./serve.ts";
import type { PullStart, SourceHandlers } from "./serve_source.ts";

const { methods } = sourceService;

/** A source whose records have their numbers. */
export interface NumberedSource
  extends Pick<SourceHandlers, "acknowledge" | "watermarks"> {
  readonly pull: (
    start: PullStart & CallHeaders,
  ) => AsyncIterable<Yielded<RecordInput>>;
  /** True if a pull fails at a record that is too large, so that the record stays in the source. */
  readonly waitsAtLargeRecord?: boolean;
}

interface SourceParts extends Pick<ResolvedConnectorOptions, "id" | "report"> {
  readonly source: NumberedSource;
  /** Largest message that may be sent. */
  readonly messageBytesMax: number;
  /** Aborts when the service stops. Each pull then reads no more, and waits in `draining` for its acks. */
  readonly leaving: AbortSignal;
  readonly draining: RunningWork;
  /** True if acks are expected for each record, also after the end of its pull. */
  readonly expectsAcks: boolean;
}

export function sourceHandlers(
  parts: SourceParts,
): Handlers<SourceServiceMethods> {
  const { source, id } = parts;
  const pulls = new Map<string, Set<PullWindow>>();
  return {
    pullRecords: (request, context) =>
      pullBatches(parts, pulls, request, context),
    acknowledge: async ({ sourceId, consumerId, recordAcks }) => {
      await source.acknowledge?.(recordAcks);
      const windows = pulls.get(keyOf(sourceId, consumerId)) ?? [];
      // Acks are matched by id. So a repeated ack, or one for another pull, frees no room here.
      for (const { recordId } of recordAcks) {
        for (const window of windows) window.settle(recordId);
      }
      // Passed on as received: the last acks of a pull arrive after its window is gone.
      return { acknowledged: BigInt(recordAcks.length) };
    },
    getWatermark: () => ({
      watermarks: source.watermarks?.() ?? [],
      sourceId: id,
    }),
  };
}

async function* pullBatches(
  { source, report, messageBytesMax, leaving, draining, expectsAcks }:
    SourceParts,
  pulls: Map<string, Set<PullWindow>>,
  request: PullRequest,
  call: CallContext,
): AsyncGenerator<MessageInit<RecordBatch>, void, void> {
  const { sourceId, consumerId, start } = request;
  if (sourceId === "") {
    throw invalidArgument("sourceId", "must be a non-empty string", sourceId);
  }
  if (leaving.aborted) return;
  const key = keyOf(sourceId, consumerId);
  const window = new PullWindow(
    request.maxInFlight || recordsInFlightMax,
    call.signal,
    `${request.partitions}`,
  );
  // A program may use the signal after the pull, until the service closes. So it is no JoinedSignal.
  const signal = AbortSignal.any([call.signal, leaving]);
  const siblings = pulls.get(key) ?? new Set();
  for (const earlier of siblings) earlier.followedBy(window);
  pulls.set(key, siblings.add(window));
  void draining.during(window.closed).then(() => {
    siblings.delete(window);
    if (siblings.size === 0) pulls.delete(key);
  });
  const positions = new Map(
    start.map(({ partition, nextSequence }) => [partition, nextSequence]),
  );
  const partitions = new Set(request.partitions);
  const batchRecords = request.maxBatchRecords || pullBatchRecords;
  const bytesMax = Math.min(
    messageBytesMax,
    Number(request.maxMessageBytes) || Infinity,
  );
  let batches = 0;
  let awaitsAcks = false;
  try {
    const pulled = batchedRecords(
      wanted(
        source.pull({
          sourceId,
          positions,
          partitions,
          signal,
          headers: headersOf(call),
          ...request.untilNow && { untilNow: true },
        }),
        partitions,
      ),
      () => Math.min(batchRecords, window.room),
      signal,
    );
    for await (const records of pulled) {
      const batch = { batchId: `${key}/${++batches}`, records };
      if (isWaitNote(records)) {
        yield { ...batch, awaitedAcks: records.awaitedAcks };
        continue;
      }
      const bytes = bytesAbove(batch, bytesMax);
      if (bytes === undefined) {
        if (!await window.take(records)) return;
        yield batch;
        continue;
      }
      const record = records[0]!;
      // A run with an end would not learn of a skipped record, and would report success.
      if (!source.waitsAtLargeRecord && !request.untilNow) {
        const reason = `Record ${recordKey(record.id)} skipped: ` +
          `it needs a message of ${bytes} bytes, and the limit is ${bytesMax}`;
        report(
          methods.pullRecords.path,
          new ConveyorError(Code.OutOfRange, reason),
        );
        await source.acknowledge?.([rejected(record, reason)]);
        continue;
      }
      const reason = largeRecordMessage(record, bytes, bytesMax);
      await source.acknowledge?.([rejected(record, reason)]);
      // The error ends the acks too, and the next pull would repeat the records in flight.
      await window.drain();
      const limit = bytes > messageBytesMax
        ? "messageBytesMax of the source"
        : "--max-message-bytes";
      throw new ConveyorError(
        Code.OutOfRange,
        `${reason}. The source waits at this record: raise ${limit}`,
      );
    }
    if (leaving.aborted) await window.drain();
    else awaitsAcks = expectsAcks;
    if (leaving.aborted && request.untilNow) {
      throw new ConveyorError(
        Code.Unavailable,
        "The source has stopped before the end of its records",
      );
    }
  } finally {
    window.end(awaitsAcks);
  }
}

async function* wanted(
  source: AsyncIterable<Yielded<RecordInput>>,
  partitions: ReadonlySet<number>,
): AsyncGenerator<Yielded, void, void> {
  for await (const item of source) {
    if (!Array.isArray(item)) requireSourceId(item);
    if (isWaitNote(item)) yield item;
    else if (Array.isArray(item)) yield item.map(withPayload);
    else if (isWanted(partitions, item)) yield withPayload(item);
  }
}

/** The size of a batch, if it is above `bytesMax`. Only a single record can be too large. */
function bytesAbove(
  batch: MessageInit<RecordBatch>,
  bytesMax: number,
): number | undefined {
  const [record, ...others] = batch.records!;
  if (record === undefined || others.length > 0) return;
  if (recordBytes(record) <= pullBatchBytes) return;
  const { length } = batchCodec.encode(batch);
  return length > bytesMax ? length : undefined;
}

function rejected(
  { id }: MessageInit<Record>,
  errorMessage: string,
): RecordAck {
  return {
    recordId: {
      sourceId: id?.sourceId ?? "",
      partition: id?.partition ?? 0,
      sequenceNumber: id?.sequenceNumber ?? 0n,
      idempotencyKey: id?.idempotencyKey ?? new Uint8Array(0),
    },
    status: AckStatus.Rejected,
    errorMessage,
  };
}

/** The source is at fault here, not the puller: nobody could acknowledge such a record. */
function requireSourceId(record: RecordInput | null): void {
  if (record?.id?.sourceId) return;
  throw new ConveyorError(
    Code.Internal,
    "Cannot send a record of the source: it has no id.sourceId",
  );
}

function isWanted(
  partitions: ReadonlySet<number>,
  { id }: RecordInput,
): boolean {
  return partitions.size === 0 || partitions.has(id?.partition ?? 0);
}

/** Limits the unacknowledged records of one pull. */
class PullWindow {
  readonly #max: number;
  readonly #signal: AbortSignal;
  readonly #inFlight = new Set<string>();
  readonly #partitions: string;
  readonly #closing = Promise.withResolvers<void>();
  /** Resolves when no more acks are expected. */
  readonly closed: Promise<void> = this.#closing.promise;
  #hasEnded = false;
  #wake: (() => void) | undefined;

  constructor(max: number, signal: AbortSignal, partitions: string) {
    this.#max = max;
    this.#signal = signal;
    this.#partitions = partitions;
    signal.addEventListener("abort", () => {
      this.#wake?.();
      this.end(false);
    }, { once: true });
  }

  /** The pull sends no more records. */
  end(awaitsAcks: boolean): void {
    this.#hasEnded = true;
    if (!awaitsAcks) this.#closing.resolve();
    else void this.drain().then(this.#closing.resolve);
  }

  /** A new pull of the same partitions gets the unacknowledged records again. */
  followedBy(next: PullWindow): void {
    if (this.#hasEnded && next.#partitions === this.#partitions) {
      this.end(false);
    }
  }

  /** At least 1, so that a batch of one can wait. */
  get room(): number {
    return Math.max(1, this.#max - this.#inFlight.size);
  }

  /** Waits until `records` more may be in flight. Resolves with false if the pull has ended. */
  async take(records: readonly MessageInit<Record>[]): Promise<boolean> {
    await this.#settledBut(this.#max - records.length);
    for (const { id } of records) this.#inFlight.add(recordKey(id));
    return !this.#signal.aborted;
  }

  settle(id: RecordId | undefined): void {
    if (this.#inFlight.delete(recordKey(id))) this.#wake?.();
  }

  /** Waits until all records are acknowledged, or the pull has ended. */
  drain(): Promise<void> {
    return this.#settledBut(0);
  }

  async #settledBut(count: number): Promise<void> {
    while (this.#inFlight.size > count && !this.#signal.aborted) {
      await new Promise<void>((resolve) => this.#wake = resolve);
      this.#wake = undefined;
    }
  }
}

function recordKey(id: MessageInit<RecordId> | undefined): string {
  return `${id?.partition ?? 0}/${id?.sequenceNumber ?? 0n}`;
}

function keyOf(sourceId: string, consumerId: string): string {
  return JSON.stringify([sourceId, consumerId]);
}
