/**
 * One read of a partition of a source inside the router. Each batch waits until the source has room in
 * the flow, and acks go back as ranges. If a record is not accepted, the attempt ends, and the next one
 * gets that record again under a new number.
 */
import { abortable } from "../../base/abortable.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
} from "../../base/errors.ts";
import type { BudgetLimits } from "../flow/acks/budget.ts";
import { largestRecordOf } from "../flow/admission/large_batches.ts";
import type { InboundBatch, Repair } from "../flow/acks/inbound_batch.ts";
import type { Fence } from "../flow/acks/fence.ts";
import { rejectionMessage } from "../flow/acks/rejection.ts";
import type { SourceListener } from "../flow/admission/source_listener.ts";
import type { SourceSession } from "../flow/admission/source_session.ts";
import {
  batchRecordsWaiting,
  pullBatchBytes,
  readAheadBytesMax,
} from "../limits.ts";
import type {
  LocalRead,
  LocalSource,
  ReadRequest,
  SentBatch,
} from "./local_source.ts";
import { freshPosition, type PullSignals } from "./pull_attempt.ts";
import type { StoredTrail } from "./stored_trail.ts";
import type { Attempt, PullPorts, PullTarget } from "./source_pull.ts";

/** A message with a block is up to this many times as large as one with records, if the window has room for `windowBlocksMin`. */
const blockScaleMax = 2;
const windowBlocksMin = 10;
/** The share of a source's bytes in flight that a connector uses. A connector has no network delay, so it needs less in flight. */
const localBytesShare = 0.25;
/** A connector uses this share while it sends blocks, so it can read ahead while a sink writes a Parquet file. */
const blockBytesShare = 0.32;

export interface LocalPull {
  readonly source: LocalSource;
  readonly bounds: BudgetLimits;
  /** The committed offset of the partition. The read sees every commit that was answered. */
  readonly offset: (signal: AbortSignal) => Promise<bigint | undefined>;
  readonly until?: ReadRequest["until"];
  readonly from?: ReadRequest["from"];
  readonly repair?: Repair;
  /** Makes the trail of an attempt. Absent if no later read skips its records. */
  readonly newTrail?: (fence: Fence) => StoredTrail;
}

export class LocalAttempt implements Attempt, SourceListener {
  settled = 0;
  hasReceived = false;
  /** True when all records of a read with `until` are in the flow. */
  hasReachedEnd = false;
  rewound: SentBatch["rewound"];
  trouble: ConveyorError | undefined;
  readonly trail: StoredTrail | undefined;
  readonly #target: PullTarget;
  readonly #local: LocalPull;
  readonly #intake: PullPorts["intake"];
  readonly #signals: PullSignals;
  readonly #session: SourceSession;
  /** Aborts when the attempt takes no further batch. */
  readonly #reading = new AbortController();
  /** The open batches of a port that have settled records. */
  readonly #partlySettled: Set<InboundBatch> = new Set();
  #read: LocalRead | undefined;
  #failure: ConveyorError | undefined;
  /** Acks that wait at the fence. */
  #held = 0;
  #sendsBlocks = false;
  #wakeBatch: () => void = () => {};
  #wakeEnd: () => void = () => {};

  constructor(
    target: PullTarget,
    local: LocalPull,
    intake: PullPorts["intake"],
    signals: PullSignals,
  ) {
    this.#target = target;
    this.#local = local;
    this.#intake = intake;
    this.#signals = signals;
    const { sourceId, inFlightMax: records } = target;
    const windowBytes = (): number => this.#windowBytes;
    const window = {
      get records(): number {
        return Math.max(records, local.source.usefulRecords ?? 0);
      },
      get bytes(): number {
        return windowBytes();
      },
    };
    const fence = target.ownership?.fence;
    this.trail = fence && local.newTrail?.(fence);
    this.#session = intake.openSource(this, {
      pulled: {
        sourceId,
        batchRecords: 1,
        window,
        hasSenders: local.source.partitions === "local",
        fence,
        trail: this.trail?.trail,
        repair: local.repair,
      },
    });
  }

  get hasRecords(): boolean {
    return this.#session.inFlight + this.#held > 0;
  }

  get isPaused(): boolean {
    return this.hasRecords && !this.#session.hasPipeline;
  }

  async run(): Promise<void> {
    const { draining, closing } = this.#signals;
    const { signal } = this.#reading;
    const stop = (): void => this.#stop();
    draining.addEventListener("abort", stop);
    try {
      const request = await this.#request(signal);
      this.#read = await this.#local.source.read(request, this.#admit, signal);
      await this.#read.ended.catch((error) => {
        if (signal.aborted) return;
        // The cursor must first pass the records before a record that is too large.
        if (asConveyorError(error).code !== Code.OutOfRange) throw error;
        this.#stop(error);
      });
      while (this.hasRecords) {
        const acked = new Promise<void>((resolve) => this.#wakeEnd = resolve);
        await abortable(acked, closing);
      }
      if (this.#failure) throw this.#failure;
    } catch (error) {
      // `rewind` can come before the read has begun.
      if (this.#read || !signal.aborted) throw error;
    } finally {
      draining.removeEventListener("abort", stop);
      stop();
      await this.#read?.close(closing);
    }
  }

  rewind(): void {
    this.trail?.rewound();
    if (this.hasRecords && this.#read?.rewind) this.#read.rewind();
    else this.#stop();
  }

  close(): void {
    // The retry of an unanswered request also has the records that are settled.
    for (const { retries } of this.#partlySettled) retries!.rememberSettled();
    this.#partlySettled.clear();
    this.#session.close();
  }

  acked(batch: InboundBatch): void {
    const { borders, count, refused } = batch.freshRanges();
    if (refused !== undefined) this.#refused(rejectionMessage(refused));
    this.settled += count;
    if (batch.retries && batch.open > 0) this.#partlySettled.add(batch);
    else this.#partlySettled.delete(batch);
    const first = batch.ids.sequence(0), { fence } = this.#session;
    const send = (): void => {
      this.#held--;
      this.#read!.settle({ first, borders });
      if (!this.hasRecords && !this.#session.hasPipeline) this.#stop();
      this.#wakeEnd();
    };
    this.#held++;
    if (fence) fence.whenStored(send);
    else send();
  }

  granted(): void {}

  pressed(): void {}

  readable(): void {
    this.#wakeBatch();
  }

  readonly #admit = async (batch: SentBatch): Promise<void> => {
    const { bytes, count, isEnd = false } = batch;
    const { signal } = this.#reading;
    this.hasReceived = true;
    const { failure } = batch;
    this.trouble = failure && new ConveyorError(failure.code, failure.message);
    this.hasReachedEnd ||= isEnd && !signal.aborted;
    if (count === 0) return this.#session.awaitsAcks(batch.awaitedAcks);
    const { blockBytes } = batch, length = blockBytes ?? bytes.length;
    this.#sendsBlocks = blockBytes !== undefined;
    this.#session.expect(count, length);
    while (this.#lacksRoom) await this.#woken();
    if (signal.aborted) return;
    this.trail?.outdate();
    if (batch.hasNext) this.#session.holdCalls();
    try {
      // With the whole buffer, the flow can free the memory at once.
      const whole = new Uint8Array(bytes.buffer);
      this.rewound = batch.rewound;
      if (blockBytes !== undefined) this.#session.acceptBlock(whole);
      else this.#session.accept(whole, 0, length, batch.isJsonLines);
    } catch (error) {
      this.#stop(asConveyorError(error));
    }
    if (length <= readAheadBytesMax) return;
    // The source would hold copies of a second large record that cannot enter yet.
    this.#session.expect(1, 0);
    while (this.#lacksRoom) await this.#woken();
  };

  get #afterError(): ReadRequest["afterError"] {
    return this.#local.source.readsAhead ? "retry" : "wait";
  }

  get #windowBytes(): number {
    const { bounds, source } = this.#local;
    const share = this.#sendsBlocks ? blockBytesShare : localBytesShare;
    return Math.min(bounds.sourceBytesMax * share, source.usefulBytes);
  }

  get #blockScale(): number {
    const { bounds, source: { usefulRecords = 0 } } = this.#local;
    const records = Math.min(usefulRecords, bounds.sourceRecordsMax);
    return blockScaleFor(records, this.#windowBytes);
  }

  get #lacksRoom(): boolean {
    if (this.#reading.signal.aborted) return false;
    return this.isPaused || !this.#session.mayRead;
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => this.#wakeBatch = resolve);
  }

  /** A duplicate has no reason. It is not settled either, because another record had its number. */
  #refused(reason: string): void {
    if (this.#failure) return;
    const source = quote(this.#target.sourceId);
    this.#stop(
      new ConveyorError(
        Code.ResourceExhausted,
        `Cannot take records of source ${source}: ${
          reason || "another router has used their numbers"
        }`,
      ),
    );
  }

  #stop(failure?: ConveyorError): void {
    this.#failure ??= failure;
    this.#reading.abort();
    this.#wakeBatch();
  }

  async #request(signal: AbortSignal): Promise<ReadRequest> {
    const { sourceId, partition = 0, inFlightMax } = this.#target;
    const { source: { messageBytesMax }, bounds, offset, until, from } =
      this.#local;
    const next = (await offset(signal) ?? -1n) + 1n;
    this.trail?.load();
    const heldBytesMax = largestRecordOf(bounds, sourceId);
    return {
      sourceId,
      partition,
      until,
      from,
      afterError: until ? undefined : this.#afterError,
      position: freshPosition(this.#target, this.#intake, this.#session, next),
      batchRecords: Math.min(
        batchRecordsWaiting,
        Math.ceil(
          Math.min(
            inFlightMax,
            bounds.sourceRecordsMax,
            bounds.recordsMax / 2,
          ) / 2,
        ),
      ),
      batchBytes: Math.min(pullBatchBytes, bounds.bytesMax / 4),
      blockScale: this.#blockScale,
      heldBytesMax,
      recordBytesMax: Math.min(messageBytesMax, heldBytesMax),
    };
  }
}

/** Each message costs both threads a turn, so a wide window gets fewer and larger ones. */
export function blockScaleFor(records: number, bytes: number): number {
  const batches = Math.min(
    records / batchRecordsWaiting,
    bytes / pullBatchBytes,
  );
  return batches >= blockScaleMax * windowBlocksMin ? blockScaleMax : 1;
}
