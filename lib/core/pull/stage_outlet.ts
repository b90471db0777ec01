/**
 * The sink of a stage whose records are pulled. Records stay at the router until a consumer has
 * pulled and settled them. Several consumers share them. For its stage, the outlet is a service: a
 * written batch is answered when all its records are settled.
 */
import type { AckRequestView } from "../../../proto/ack_request_view.ts";
import { WriteStatus } from "../../../proto/messages/sink.ts";
import { AckStatus, type PullRequest } from "../../../proto/messages/source.ts";
import { RecordJoin, type RecordRanges } from "../../../proto/record_join.ts";
import { RecordRewriter } from "../records/record_rewriter.ts";
import { RecordView } from "../../../proto/record_view.ts";
import { sinkService } from "../../../proto/services.ts";
import { batchCodec } from "../../../proto/shared_codecs.ts";
import { WireReader } from "../../../proto/wire.ts";
import { abortable } from "../../base/abortable.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { recordsMove } from "../flow/failure.ts";
import type { CallLimits, SinkPort } from "../flow/ports.ts";
import {
  pullBatchBytes,
  pullBatchRecords,
  recordsInFlightMax,
} from "../limits.ts";
import { OutletWait } from "./outlet_wait.ts";
import { PullQueue, type QueuedBatch, type Renumbering } from "./pull_queue.ts";
import { PullReaders } from "./pull_readers.ts";
import type { PulledIdentity } from "./pulled_identity.ts";
import {
  runsOf,
  type SentRecord,
  WithdrawnRecords,
} from "./withdrawn_records.ts";

/** Delay before records that a consumer rejected are sent again. */
const pullGivenBackMs = 1_000;

const answers = sinkService.methods.writeBatch.response;
/** The whole batch is written, so no result per record is needed. */
const written = answers.encode({ status: WriteStatus.Success });

/** Called with sequence numbers before they are used. */
export interface NumberPort {
  reserve(untilMs: number): void;
}

export class StageOutlet implements SinkPort {
  readonly #identity: PulledIdentity;
  readonly #scheduler: Scheduler;
  readonly #numbers: NumberPort | undefined;
  readonly #queue: PullQueue = new PullQueue();
  readonly #withdrawn: WithdrawnRecords = new WithdrawnRecords();
  /** Consumers that wait for records or for room. */
  #waiting: (() => void)[] = [];
  readonly #readers: PullReaders = new PullReaders();
  readonly #renumbering: Renumbering = {
    hasPassed: (...at) => this.#readers.hasPassed(...at),
    sent: (...at) => this.#readers.sent(...at),
    renumbered: (records, i, next) => this.#named(records, i, i + 1, next),
  };
  #batches = 0;
  /** The open calls that had no room for all waiting records. */
  #fullCalls = 0;
  #cancelAgain: (() => void) | undefined;
  #closed = false;

  constructor(
    identity: PulledIdentity,
    scheduler: Scheduler,
    numbers?: NumberPort,
  ) {
    this.#identity = identity;
    this.#scheduler = scheduler;
    this.#numbers = numbers;
  }

  /** True if the outlet accepts no new records and has none left. */
  get isOver(): boolean {
    return this.#closed && this.#queue.open === 0;
  }

  /**
   * Takes a serialized WriteBatchRequest. Resolves when consumers have settled all its records. If an edit ends the
   * call earlier, the answer names the settled ones, because a record that starts again can get another key.
   */
  async call(
    request: Uint8Array,
    { signal, isFull }: CallLimits,
  ): Promise<Uint8Array> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const batches = this.#add(request, resolve);
    if (isFull) this.#fullCalls++;
    this.#wake();
    try {
      await abortable(promise, signal);
      return written;
    } catch (error) {
      const mayAnswer = signal.reason === recordsMove;
      const settled = batches.flatMap((it) => this.#withdraw(it, mayAnswer));
      if (!mayAnswer || !settled.includes(true)) throw error;
      return partlyWritten(request, settled);
    } finally {
      if (isFull) this.#fullCalls--;
      if (this.#queue.open === 0) {
        this.#cancelAgain?.();
        this.#cancelAgain = undefined;
      }
      this.#wake();
    }
  }

  /** Yields serialized batches for a consumer, until the consumer leaves or the stage has ended. */
  async *pull(
    request: PullRequest,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void> {
    const { sourceId, consumerId, partitions } = request;
    const isWanted = partitions.length === 0 ||
      partitions.includes(this.#identity.partition);
    const inFlightMax = request.maxInFlight || recordsInFlightMax;
    const batchRecords = request.maxBatchRecords || pullBatchRecords;
    // The other half leaves room for the batch's id and the framing of its records.
    const bytesMax = Math.min(
      pullBatchBytes,
      Number(request.maxMessageBytes) / 2 || Infinity,
    );
    const consumer = this.#readers.enter(consumerId);
    const join = new RecordJoin();
    const wait = request.acceptsAwaitedAcks ? new OutletWait() : undefined;
    try {
      while (!signal.aborted && !this.isOver) {
        const held = this.#queue.heldBy(consumer);
        const room = inFlightMax - held;
        const count = isWanted && room > 0
          ? this.#queue.take(
            consumer,
            { recordsMax: Math.min(room, batchRecords), bytesMax },
            join,
            this.#renumbering,
          )
          : 0;
        if (count === 0) {
          if (wait?.isNews(held)) {
            yield batchCodec.encode({ awaitedAcks: held });
          } else await this.#woken(signal);
          continue;
        }
        const message = join.batch(
          `${sourceId}/${consumerId}/${++this.#batches}`,
        );
        join.clear();
        const isFull = this.#fullCalls > 0 || count === batchRecords ||
          2 * message.length > bytesMax;
        wait?.sent(held, isFull);
        yield message;
      }
    } finally {
      this.#queue.leave(consumer);
      this.#withdrawn.leave(consumer);
      this.#readers.leave(consumer);
      this.#wake();
    }
  }

  /** Applies the acks of a consumer. Returns the number of records that they settle. */
  acknowledge({ ids, count, statuses }: AckRequestView): number {
    let settled = 0;
    for (let i = 0; i < count; i++) {
      const number = this.#identity.numberOf(ids, i);
      if (number === undefined) continue;
      switch (statuses[i]) {
        case AckStatus.Accepted:
        case AckStatus.Duplicate:
          if (this.#queue.settle(number) || this.#withdrawn.settle(number)) {
            settled++;
          }
          break;
        default:
          this.#withdrawn.reject(number);
          if (this.#queue.reject(number)) this.#sendAgain();
      }
    }
    this.#wake();
    return settled;
  }

  /** Stops accepting records. Consumers can still settle the rest. */
  close(): void {
    this.#closed = true;
    this.#wake();
  }

  /** Accepts records again. */
  open(): void {
    this.#closed = false;
  }

  /** Queues the records of a request. `whenSettled` is called when all of them are settled. */
  #add(request: Uint8Array, whenSettled: () => void): QueuedBatch[] {
    const view = new RecordView().reset(request).addBatch(...batchIn(request));
    const runs = this.#withdrawn.size === 0
      ? [{ from: 0, to: view.count, sent: undefined }]
      : runsOf(Array.from({ length: view.count }, (_, i) => {
        return this.#withdrawn.take(view.idempotencyKey(i).toHex());
      }));
    let open = runs.length;
    const settled = (): void => {
      if (--open === 0) whenSettled();
    };
    return runs.map(({ from, to, sent }) => {
      const first = sent?.[0]?.number ?? this.#queue.next;
      return this.#queue.add(this.#named(view, from, to, first), settled, sent);
    });
  }

  /** Copies the records with the identities for consumers, numbered from `first` on. */
  #named(
    records: RecordRanges,
    from: number,
    to: number,
    first: number,
  ): RecordRanges {
    this.#numbers?.reserve(this.#identity.timeOf(first + to - from));
    const named = new RecordRewriter();
    for (let i = from; i < to; i++) {
      named.addWithIdentity(
        records,
        i,
        this.#identity.fields(first + i - from),
      );
    }
    return named;
  }

  /**
   * Removes a batch that the stage no longer waits for, and returns whether each record is settled. The stage may
   * send its records again, unless they are settled and it gets an answer.
   */
  #withdraw(batch: QueuedBatch, isAnswered: boolean): boolean[] {
    const sent = this.#queue.remove(batch);
    const { bytes, ends, count } = batch.records;
    const view = new RecordView().reset(bytes).addBatch(0, ends[count - 1]);
    for (const [i, record] of sent) {
      if (isAnswered && isSettled(record)) continue;
      this.#withdrawn.add(view.idempotencyKey(i).toHex(), record);
    }
    return Array.from({ length: count }, (_, i) => isSettled(sent.get(i)));
  }

  /** Sends rejected records again after a pause, so that they do not keep the router busy. */
  #sendAgain(): void {
    this.#cancelAgain ??= this.#scheduler.after(pullGivenBackMs, () => {
      this.#cancelAgain = undefined;
      this.#queue.sendAgain();
      this.#wake();
    });
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  async #woken(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push(resolve);
    await abortable(promise, signal).catch(() => {});
  }
}

function isSettled(record: SentRecord | undefined): boolean {
  return record?.place === "settled";
}

function partlyWritten(
  request: Uint8Array,
  settled: readonly boolean[],
): Uint8Array {
  const { ids } = new RecordView().reset(request).addBatch(...batchIn(request));
  const results = settled.map((success, i) => ({
    recordId: {
      sourceId: ids.sourceIds[i]!,
      partition: ids.partitions[i]!,
      sequenceNumber: ids.sequence(i),
    },
    success,
    notTried: !success,
  }));
  return answers.encode({ status: WriteStatus.Partial, results });
}

/** Finds the batch in a WriteBatchRequest of this router. */
function batchIn(request: Uint8Array): [start: number, end: number] {
  const reader = new WireReader(request);
  for (;;) {
    const tag = reader.tag();
    const end = reader.delimited();
    if (tag === 0x12) return [reader.pos, end];
    reader.pos = end;
  }
}
