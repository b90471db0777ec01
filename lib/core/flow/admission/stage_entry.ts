/**
 * Accepts records that enter a pipeline at a stage and not from a source. These are replayed dead letters, repairs,
 * and records that a sidecar relays. They have no offsets.
 */
import type { SourceAccount } from "../acks/budget.ts";
import { type BatchSender, InboundBatch } from "../acks/inbound_batch.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import type { FlowContext } from "../flow_context.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { Traceparents } from "../traces/tracer.ts";

/** A batch of records that enters at a stage. */
export interface Entry {
  /** The records. The flow releases the view. */
  readonly view: RecordView;
  readonly bytes: number;
  /** The account that the records count for. */
  readonly account: SourceAccount;
  /** The lineages of the records, as in a RecordBuffer. */
  readonly lineage: number | Float64Array;
  /** As in an InboundBatch. */
  readonly checksums?: Uint32Array | undefined;
  /** As in an InboundBatch. */
  readonly passages?: InboundBatch["passages"];
  /** As in an InboundBatch. */
  readonly pipelines?: InboundBatch["pipelines"];
  /** The records that the sending sidecar has sampled. Undefined if they are sampled here. */
  readonly traceparents?: Traceparents;
  /** Withdraws the records of this entry alone. */
  readonly fence?: BatchSender["fence"];
  /** Sends each record to its stage. */
  readonly send: (buffer: RecordBuffer) => void;
  /** Called when the records in `batch.fresh` have got their outcomes. Must not throw. */
  readonly acked?: (batch: InboundBatch) => void;
  /** Called once, when all outcomes are known, or without a batch if the flow closes first. Must not throw. */
  readonly done: (batch: InboundBatch | undefined) => void;
}

export class StageEntry implements BatchSender {
  readonly closed = false;
  readonly fence: BatchSender["fence"];
  readonly repair: BatchSender["repair"];
  readonly #context: FlowContext;
  readonly #open: Map<InboundBatch, Entry> = new Map();

  constructor(
    context: FlowContext,
    { fence, repair }: Pick<BatchSender, "fence" | "repair"> = {},
  ) {
    this.fence = fence;
    this.repair = repair;
    this.#context = context;
  }

  /** True if there is room. An account without records in flight always gets some, so that its sender can continue. */
  hasRoom(account: SourceAccount, records: number, bytes: number): boolean {
    const { budget } = this.#context;
    const recordRoom = budget.recordRoom(account);
    const byteRoom = budget.byteRoom(account);
    return account.records === 0
      ? recordRoom > 0 && byteRoom > 0
      : recordRoom >= records && byteRoom >= bytes;
  }

  /** Sends a batch to its stage. */
  enter(entry: Entry): void {
    const context = this.#context;
    const { budget, tracker } = context;
    const { view, bytes, account, lineage } = entry;
    const { count } = view;
    const sender: BatchSender = entry.fence
      ? { closed: false, fence: entry.fence, onAcked: (it) => this.onAcked(it) }
      : this;
    const batch = new InboundBatch(sender, view, context, lineage);
    batch.checksums = entry.checksums;
    batch.passages = entry.passages;
    batch.pipelines = entry.pipelines;
    tracker.batches.register(batch);
    this.#open.set(batch, entry);
    if (count === 0) {
      tracker.batches.queueAcks(batch);
      return context.flushAcks();
    }
    const slots = new Uint32Array(count);
    for (let place = 0; place < count; place++) {
      slots[place] = tracker.take(batch, place, undefined, 1);
    }
    budget.addRecords(account, count);
    batch.countBytes(account, bytes);
    context.tracer?.accepted(batch, slots, entry.traceparents);
    const buffer = batch.bufferOf(slots);
    entry.send(buffer);
    buffer.release();
    context.flushAcks();
  }

  /** Ends all entries without an outcome. */
  close(): void {
    const entries = [...this.#open.values()];
    this.#open.clear();
    for (const { done } of entries) done(undefined);
  }

  onAcked(batch: InboundBatch): void {
    const entry = this.#open.get(batch);
    if (entry === undefined) return;
    const { account, done } = entry;
    this.#context.budget.removeRecords(account, batch.freshCount);
    this.#context.tracer?.acked(batch);
    entry.acked?.(batch);
    if (batch.open > 0) return;
    this.#open.delete(batch);
    done(batch);
  }
}
