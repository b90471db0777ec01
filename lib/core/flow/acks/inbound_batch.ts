// Pure: no I/O, no clock, no randomness.
/**
 * A batch of records that arrived from a source, from a sidecar, or as a replayed dead letter. It has the acks
 * of its records. The sender gets one message for all acks that are known at the same time.
 *
 * The bytes are kept until every record is answered and no stage reads them any longer. Until then, the records can
 * restart in their original form.
 */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import type { StageCounters } from "../counters.ts";
import type { Budget, SourceAccount } from "./budget.ts";
import type { Fence } from "./fence.ts";
import { contentChecksum, noChecksum } from "../../../base/content_checksum.ts";
import { sourceLineage } from "../lineage.ts";
import { RecordBuffer } from "../record_buffer.ts";
import type { Branch } from "../dues/dues.ts";
import type { Passages } from "../dues/passage.ts";
import type { ResentKeys } from "../dues/resent_keys.ts";
import type { StagePlace } from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { Rejection } from "./rejection.ts";

/** The outcome of a record, with the numbers of AckStatus. */
export enum Outcome {
  Open = 0,
  Accepted = 1,
  Duplicate = 2,
  Rejected = 3,
}

/** Sends records that were settled before. */
export interface Repair {
  /** The names of the writers to which the records go on. Undefined for all writers. */
  readonly stages: readonly string[] | undefined;
}

/** Marks settled records that a reset reads again. */
export interface Rewound {
  /** Differs for each reset of a source. */
  readonly id: number;
  /** The ids of the only sinks that get the records. Undefined for all sinks. */
  readonly sinks: readonly string[] | undefined;
  /** True for records that the stored cursor had not passed at the reset. Some of them can be new. */
  readonly isUnsettled?: boolean;
}

export interface BatchSender {
  /** True if the sender no longer gets acks. */
  readonly closed: boolean;
  /** Defined if another router can take the records over. */
  readonly fence?: Fence | undefined;
  readonly repair?: Repair | undefined;
  /** True if the caller of this one batch has left, although the sender is open. */
  hasLeft?(batch: InboundBatch): boolean;
  /** Reports the outcome of the records in `batch.fresh`, up to `freshCount`. */
  onAcked(batch: InboundBatch): void;
}

/** Notes what a retry of the records of one batch must find. Only valid while the batch is open. */
export interface RetriedRecords {
  /** The record in this slot is settled or rejected. */
  ended(slot: number): void;
  /** The record is settled, and its caller may not learn that. */
  remember(place: number): void;
  /** The same for all records of the batch that are settled so far. */
  rememberSettled(): void;
  /** Equal for a record and its retry. */
  digestOf(place: number): string;
}

/** Counts and frees the bytes of batches. */
export interface BatchMemory {
  readonly budget: Budget;
  /** Called when no stage reads the records any longer. */
  readonly releaseBatch: (view: RecordView) => void;
}

/** When a batch came from its source, and where its latency is counted. */
export interface Arrival {
  readonly atMs: number;
  /** The source stages that got records of the batch. */
  readonly stages: readonly {
    readonly sourceId: string;
    readonly counters: StageCounters;
  }[];
}

export interface FreshRanges {
  /** For each range of accepted records, the place of its first record and the place after its last one. */
  readonly borders: readonly number[];
  /** The number of these records. */
  readonly count: number;
  /** The reason for the first record that was not accepted. Undefined if all were. */
  readonly refused: Rejection | undefined;
}

/** Where a record was when it was withdrawn. */
export interface Withdrawn {
  readonly branches: Branch[];
  /** The dedupe stages that would have remembered its key. Undefined until its last branch has ended. */
  awaitedAt?: readonly StagePlace[];
}

const noReasons = new Uint8Array(4_096);

/** Only AckTracker changes its outcomes and its counts. Its sender sets the fields from `arrival` on. */
export class InboundBatch {
  readonly sender: BatchSender;
  readonly view: RecordView;
  readonly batchId: string;
  readonly ids: RecordIds;
  readonly count: number;
  /** The outcome of each record. */
  readonly outcomes: Uint8Array;
  /** Batches share one array of zeros, until a record has a reason. */
  reasons: Uint8Array;
  /** Places of the records with a new outcome, up to `freshCount`. */
  readonly fresh: Uint32Array;
  freshCount = 0;
  /** Number of records without an outcome. */
  open: number;
  /** Index of the batch in the tracker. */
  number = 0;
  /** Number of batches that arrived earlier. */
  order = 0;
  /** True while the tracker has queued acks of the batch. */
  isQueued = false;
  /** Undefined if the batch brought no new records from a source. */
  arrival: Arrival | undefined;
  /** "computed" for a producer without `replays`. Records that enter at a stage bring the checksums of their source records. */
  checksums: "computed" | Uint32Array | undefined;
  /** Defined if a caller can send the records again under other numbers. */
  retries: RetriedRecords | undefined;
  /** As in the OffsetPort, when the batch came from its source. */
  restoredAt = 0;
  /** The `lastNumber` of the KeyPort, when the batch came from its source. Undefined for replayed dead letters. */
  takenAt: number | undefined;
  rewound: Rewound | undefined;
  /** By place: what the records had behind them in the last read of their source. */
  passages: Passages | undefined;
  /** Shared by the batches with passages of one read. */
  resent: ResentKeys | undefined;
  /** Defined if a stop stores the passages of the records: the versions that they have entered, or have moved to. */
  pipelines: readonly CompiledPipeline[] | undefined;
  /** By place, for such a batch. */
  withdrawn: Withdrawn[] | undefined;
  readonly #memory: BatchMemory;
  readonly #lineage: number | Float64Array;
  /** The account of the bytes, if records were accepted. */
  #account: SourceAccount | undefined;
  #bytes = 0;
  /** Number of buffers that stages can read. */
  #buffers = 0;
  #closed = false;

  /** `lineage` is that of a RecordBuffer. */
  constructor(
    sender: BatchSender,
    view: RecordView,
    memory: BatchMemory,
    lineage: number | Float64Array = sourceLineage,
  ) {
    this.sender = sender;
    this.view = view;
    this.batchId = view.batchId;
    this.ids = view.ids;
    this.count = this.open = view.count;
    this.outcomes = new Uint8Array(this.count);
    this.reasons = this.count <= noReasons.length
      ? noReasons
      : new Uint8Array(this.count);
    this.fresh = new Uint32Array(this.count);
    this.#memory = memory;
    this.#lineage = lineage;
  }

  /** True if no caller gets the acks. */
  get isLeft(): boolean {
    return this.sender.closed || this.sender.hasLeft?.(this) === true;
  }

  /** True if a repair, a reset or a new read has brought the records back, so that they can have dues. */
  get isReturned(): boolean {
    return (this.sender.repair ?? this.rewound ?? this.passages) !== undefined;
  }

  /** Notes a branch of a withdrawn record. Its parts at one stage count as one. */
  leave(place: number, branch: Branch): void {
    const { branches = [] } = this.#withdrawnAt(place) ?? {};
    if (!branches.some((it) => it.place === branch.place)) {
      branches.push(branch);
    }
  }

  endWithdrawal(place: number, awaitedAt: readonly StagePlace[]): void {
    const withdrawn = this.#withdrawnAt(place);
    if (withdrawn) withdrawn.awaitedAt = awaitedAt;
  }

  /** Sets the outcome of a record. */
  answer(place: number, outcome: Outcome, reason: Rejection): void {
    this.outcomes[place] = outcome;
    if (reason !== Rejection.None) {
      if (this.reasons === noReasons) this.reasons = new Uint8Array(this.count);
      this.reasons[place] = reason;
    }
    this.fresh[this.freshCount++] = place;
    this.open--;
  }

  /** The new outcomes, for a sender that takes its acks as ranges. */
  freshRanges(): FreshRanges {
    const borders: number[] = [];
    let count = 0, refused: Rejection | undefined;
    for (let n = 0, end = -1; n < this.freshCount; n++) {
      const place = this.fresh[n]!;
      if (this.outcomes[place] !== Outcome.Accepted) {
        refused ??= this.reasons[place]!;
        continue;
      }
      if (place === end) borders[borders.length - 1] = ++end;
      else borders.push(place, end = place + 1);
      count++;
    }
    return { borders, count, refused };
  }

  /** The account of its bytes. Undefined if no record was accepted. */
  get account(): SourceAccount | undefined {
    return this.#account;
  }

  /** Counts the bytes for an account, as records were accepted. */
  countBytes(account: SourceAccount, bytes: number): void {
    this.#account = account;
    this.#bytes = bytes;
    this.#memory.budget.addBytes(account, bytes);
  }

  /** The original records, with a slot for each. Only valid while the batch is open. */
  bufferOf(slots: Uint32Array): RecordBuffer {
    this.#buffers++;
    return new RecordBuffer(this, this.view, slots, this.#lineage);
  }

  /** The serialized original record. Only valid while the batch is open. */
  recordAt(place: number): Uint8Array {
    const { bytes, starts, ends } = this.view.serialized();
    return bytes.subarray(starts[place]!, ends[place]!);
  }

  /** A copy of a record as its source sent it. Undefined if a stage changed it before it came here. Only valid while the batch is open. */
  sourceRecordAt(place: number): Uint8Array | undefined {
    const lineage = this.#lineage;
    const own = typeof lineage === "number" ? lineage : lineage[place];
    return own === sourceLineage ? this.view.record(place) : undefined;
  }

  /** The `contentChecksum` of the source's record. Only valid while the batch is open. */
  checksumAt(place: number): number {
    const { checksums, view } = this;
    if (checksums !== "computed") return checksums?.[place] ?? noChecksum;
    const recordType = view.recordTypes[place]!;
    return contentChecksum(recordType, view.key(place), view.payload(place));
  }

  /** Notes that the sender has all acks. */
  close(): void {
    this.#closed = true;
    this.#release();
  }

  bufferReleased(): void {
    this.#buffers--;
    this.#release();
  }

  #withdrawnAt(place: number): Withdrawn | undefined {
    if (this.pipelines === undefined) return undefined;
    return (this.withdrawn ??= [])[place] ??= { branches: [] };
  }

  #release(): void {
    if (!this.#closed || this.#buffers > 0) return;
    const { budget, releaseBatch } = this.#memory;
    if (this.#account) budget.removeBytes(this.#account, this.#bytes);
    releaseBatch(this.view);
  }
}
