/**
 * One stream of a source. It accepts batches, and sends acks, credit and backpressure levels. The source gets one
 * message for all acks of a batch that are known at the same time.
 */
import type {
  BatchSender,
  InboundBatch,
  Repair,
} from "../acks/inbound_batch.ts";
import { pauses, pressureLevel, SourceAccount } from "../acks/budget.ts";
import type { PulledSource } from "./pulled_source.ts";
import type { Fence } from "../acks/fence.ts";
import type {
  ProducerTraits,
  RecordRange,
} from "../../../../proto/messages/common.ts";
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";
import { hasOldNumbers } from "../../records/batch_marks.ts";
import { BlockView } from "../block_view.ts";
import { BatchIntake } from "./batch_intake.ts";
import { ResendOrder } from "./resend_order.ts";
import type { Source } from "./sources.ts";
import { stopping } from "../failure.ts";
import { countOutcomes } from "./outcome_counts.ts";
import { answerRefusedLate, type SourceListener } from "./source_listener.ts";
import { StreamCredit } from "./stream_credit.ts";
import {
  type ReadBatch,
  type WaitingBatch,
  WaitingBatches,
} from "./waiting_batches.ts";
import { NextBatch } from "./next_batch.ts";
import { RefusalPause } from "./refusal_pause.ts";
import type { SessionHost } from "./session_host.ts";
import { SessionLink } from "./session_link.ts";
import { awaitedAcksIn, SenderWindow } from "./sender_window.ts";
import { type Lack, SessionWait } from "./session_wait.ts";

/** Options of a source's stream. */
export interface SourceOpening {
  /** The source, if the router pulls from it. */
  readonly pulled?: PulledSource;
  /** The one pipeline that gets the records. Its progress is stored separately. */
  readonly pipelineId?: string;
  /** Name of the producer, if it is known. */
  readonly producerId?: string;
  /** True if the source sends refused records again. The flow then keeps their order. @default false */
  readonly resends?: boolean;
  /** True if the batches are unary calls with fresh events. They need no credit, and have no offsets. @default false */
  readonly isUnary?: boolean;
}

export class SourceSession implements BatchSender {
  readonly link: SessionLink = new SessionLink(this);
  /** Name of the client. Empty if it gave none. */
  producerId = "";
  /** What the producer says of its numbers. */
  traits: Partial<ProducerTraits> = {};
  /** After `close`, resolves when the offsets are stored, or when one attempt has failed. Undefined without offsets. */
  stored: Promise<void> | undefined;
  readonly fence: Fence | undefined;
  readonly repair: Repair | undefined;
  readonly isUnary: boolean;
  readonly #needsCredit: boolean;
  readonly #host: SessionHost;
  readonly #listener: SourceListener;
  readonly #trail: PulledSource["trail"];
  readonly #pulledFrom: string | undefined;
  readonly #credit: StreamCredit;
  readonly #batches: WaitingBatches;
  readonly #next: NextBatch;
  readonly #sender: SenderWindow;
  readonly #wait: SessionWait;
  readonly #intake: BatchIntake;
  readonly #pause: RefusalPause;
  /** The source of the latest batch. */
  #source: Source | undefined;
  #inFlight = 0;
  #level: BackpressureLevel = 0;
  /** Defined if the source sends refused records again. */
  readonly #order: ResendOrder | undefined;
  #waitsToRead = false;
  /** True once the claim of a batch is decided. Its partitions then belong to this producer. */
  hasPushed = false;
  /** True if the client did not answer a ping and has sent nothing since. */
  #isSilent = false;
  /** True once the source gets no more answers. */
  closed = false;

  constructor(
    host: SessionHost,
    listener: SourceListener,
    { pulled, resends, isUnary = false }: SourceOpening,
  ) {
    this.isUnary = isUnary;
    this.#needsCredit = !pulled && !isUnary;
    if (resends) this.#order = new ResendOrder();
    this.#host = host;
    this.#listener = listener;
    this.#credit = new StreamCredit(host.context);
    this.#batches = new WaitingBatches(host, this, pulled !== undefined);
    this.#sender = new SenderWindow(pulled?.inFlightMax);
    this.#wait = new SessionWait(this, host.pipelines, host.context.tracker);
    this.#pulledFrom = pulled?.sourceId;
    this.#next = new NextBatch(host.context.budget, pulled);
    this.fence = pulled?.fence;
    this.repair = pulled?.repair;
    this.#trail = pulled?.trail;
    this.#pause = new RefusalPause(this, listener, host.context.ports);
    this.#intake = new BatchIntake(this, {
      host,
      listener,
      pulled,
      order: this.#order,
      next: this.#next,
      wait: this.#wait,
    });
    if (pulled) {
      this.#source = host.sources.get(pulled.sourceId, host.pipelineId);
    }
    this.#grant();
  }

  get isThere(): boolean {
    return !this.closed && !this.#isSilent;
  }

  /** Records of the stream without an answer. */
  get inFlight(): number {
    return this.#inFlight;
  }

  get source(): Source | undefined {
    return this.#source;
  }

  /** Why the source can send no more until records are settled. Undefined if it can. */
  get lack(): Lack | undefined {
    if (this.#batches.lacksRoom) return "room";
    if (!this.#batches.isEmpty) return undefined;
    const sender = this.#sender, inFlight = this.#inFlight;
    if (sender.isFull(inFlight)) return "window";
    if (this.#waitsToRead && !this.#fitsNext()) return "room";
    if (!this.#needsCredit) return undefined;
    if (pauses(this.#level) && pauses(this.#levelNow)) return "room";
    const account = this.#source?.account;
    return this.#credit.lackFor(sender.batchRecords, inFlight, account);
  }

  /** True if the source waits for room that other sources hold. */
  get isCrowdedOut(): boolean {
    const [batch] = this.#batches.all;
    const account = this.#source?.account;
    if (account === undefined || this.lack !== "room") return false;
    if (batch === undefined) return this.#next.isCrowdedOut(account);
    const { budget } = this.#host.context;
    return budget.isCrowdedOut(account, batch.credit, batch.bytes);
  }

  /** Notes that the source sends no more while so many of its records have no ack. */
  awaitsAcks(records: number | undefined): void {
    this.#sender.awaits(records);
    this.#wait.check();
  }

  get waitingBatches(): readonly WaitingBatch[] {
    return this.#batches.all;
  }

  /** True before the first batch, and if no pipeline here accepts the source. */
  get unclaimed(): boolean {
    return this.#source === undefined ||
      this.#host.pipelines.entriesFor(this.#source).length === 0;
  }

  /** Sets the size of the next batch for `mayRead`, which otherwise expects the largest one so far. */
  expect(records: number, bytes: number): void {
    this.#next.expect(records, bytes);
  }

  /** True if the router can read another batch from the stream. */
  get mayRead(): boolean {
    const may = this.#hasRoom();
    this.#waitsToRead = !may;
    this.#credit.setRead(may, this.#source);
    if (!may && !this.#pause.isIgnored) this.#host.sessionWaits(this);
    if (!may) this.#wait.check();
    return may;
  }

  /**
   * Accepts the serialized conveyor.common.RecordBatch from `start` to before `end` of `bytes`, which must not
   * change. If there is no room, the batch waits, and `mayRead` is false meanwhile. Throws InvalidArgument for a
   * malformed batch. Throws Unavailable while the flow drains, so that the source sends the batch again. It might
   * treat a rejection as final.
   */
  accept(
    bytes: Uint8Array,
    start = 0,
    end: number = bytes.length,
    isJsonLines = false,
  ): void {
    if (!this.#isOpenFor(bytes)) return;
    const { view, badTexts } = this.#batches.read(bytes, start, end);
    this.#listener.requireSources?.(view.ids);
    if (view.count === 0) {
      this.awaitsAcks(awaitedAcksIn(bytes.subarray(start, end)));
    }
    this.#add({ view, badTexts, bytes: end - start, isJsonLines });
  }

  /** The same for the message of a block, which only a connector of this router can send. */
  acceptBlock(message: Uint8Array): void {
    if (!this.#isOpenFor(message)) return;
    const view = new BlockView(message);
    this.#add({ view, badTexts: new Map(), bytes: view.countedBytes });
  }

  #isOpenFor(bytes: Uint8Array): boolean {
    const { context } = this.#host;
    if (context.isDraining) throw stopping("accept records");
    // A stream can still hold messages after its end. They get no answer, so their source sends them again.
    if (this.closed) context.ports.release(bytes);
    return !this.closed;
  }

  #add(read: ReadBatch): void {
    const { view, bytes } = read;
    const { context, sources, pipelineId } = this.#host;
    this.#batches.requireHolds(view);
    this.#batches.requireRoom(view, bytes);
    const { count, ids } = view;
    const [sourceId] = ids.sourceIds;
    const isPulled = this.#pulledFrom !== undefined;
    if (!isPulled && count > 0 && sourceId) {
      this.#source = sources.get(sourceId, pipelineId);
      if (this.#source && !this.isUnary) this.#source.pusher = this.link;
    }
    const credit = this.#needsCredit
      ? this.#credit.spend(count, this.#source)
      : count;
    this.#isSilent = false;
    const arrivedMs = context.ports.clock.monotonicMs();
    const account = this.#source?.account ?? new SourceAccount("");
    this.#batches.add({ ...read, account, credit, arrivedMs });
    this.#inFlight += count;
    if (count > 0) this.#sender.sent(count);
    this.update();
  }

  /** True if a pipeline takes the source of the latest batch. */
  get hasPipeline(): boolean {
    return this.#source !== undefined &&
      this.#host.pipelines.entriesFor(this.#source).length > 0;
  }

  /** The batches that any session accepts before the running code returns share their calls. */
  holdCalls(): void {
    this.#host.context.hold.begin();
  }

  /** Checks whether the client is connected. */
  async ping(): Promise<void> {
    const answers = await this.#listener.answersPing?.() ?? true;
    if (!answers) this.#isSilent = true;
  }

  /** Notes that the source will not send these records again. The offset no longer waits for them. */
  giveUp({ sourceId, partition, first, last }: RecordRange): void {
    const { context, sources, pipelineId } = this.#host;
    const source = sources.get(sourceId, pipelineId);
    const window = source && sources.window(source, partition);
    if (window?.giveUp({ first, last })) context.tracker.raised.push(window);
    context.flushAcks();
  }

  hasLeft({ batchId }: InboundBatch): boolean {
    // The caller of a retry has left before, and the new delivery has no number that proves it.
    return this.#listener.hasLeft?.(batchId) === true || hasOldNumbers(batchId);
  }

  onAcked(batch: InboundBatch): void {
    this.#inFlight -= batch.freshCount;
    this.fence?.recordsEnded(batch.freshCount);
    this.#host.context.tracer?.acked(batch);
    const areRefused = this.#count(batch);
    const isReported = !this.closed && !this.fence?.isClosed;
    this.#trail?.acked(batch, isReported);
    if (!isReported) return;
    const isHeld = !areRefused || this.#order !== undefined ||
      this.#pulledFrom !== undefined ||
      this.#host.sources.areHeld(batch.ids, this.#host.pipelineId);
    if (isHeld) this.#listener.acked(batch);
    else answerRefusedLate(this.#listener, batch, this.#host.held());
    if (areRefused) {
      // A stale batch does not extend the pause, as the source waits already.
      if (!this.#intake.takesStale && this.#needsCredit) {
        this.#pause.refused(this.#level);
      }
    } else if (batch.freshCount > 0) this.#pause.accepted();
    this.update();
  }

  /** Accepts waiting batches, and sends the source new credit and backpressure levels. */
  update(): void {
    if (this.closed) return;
    for (let next; (next = this.#batches.next());) this.#intake.take(next);
    if (!this.#batches.isEmpty) this.#host.sessionWaits(this);
    this.#readOn();
    this.#grant();
    const before = this.#level, level = this.#level = this.#levelNow;
    if (level !== before) this.#listener.pressed(level, pauses(level));
    this.#wait.check();
  }

  get #levelNow(): BackpressureLevel {
    if (this.#source === undefined) return this.#level;
    const fraction = this.#host.context.budget.fraction(this.#source.account);
    return pressureLevel(fraction, this.#level);
  }

  #readOn(): void {
    if (!this.#waitsToRead || this.#pause.isIgnored) return;
    if (!this.#hasRoom()) return this.#host.sessionWaits(this);
    this.#waitsToRead = false;
    this.#credit.setRead(true, this.#source);
    this.#listener.readable();
  }

  /** Stops sending answers to the source. Its records continue. Idempotent. */
  close(): void {
    if (this.closed) return;
    // The server ends waiting streams to save memory. The source then still waits, with its next stream.
    const [waiting] = this.#batches.all;
    if (waiting && this.isCrowdedOut) {
      this.#host.crowding.turnedAway(this.#source!, waiting.bytes);
    }
    this.closed = true;
    this.link.close();
    this.#pause.close();
    this.#credit.close();
    // Waiting batches have no answer, so their source sends them again.
    this.#inFlight -= this.#batches.clear();
    const stored = this.#host.sessionClosed(this);
    if (this.#intake.hasOffsets) this.stored = stored;
  }

  /** Counts the outcomes. Returns true if records were refused that can be sent again. */
  #count(batch: InboundBatch): boolean {
    const { ids } = batch;
    let areRefused = false;
    countOutcomes(this.#host.context, batch, this.#pulledFrom, (place) => {
      if (!areRefused) this.#order?.refused(ids, place, this.#credit.available);
      areRefused = true;
    });
    return areRefused;
  }

  /** True while the session waits for room. */
  get isWaiting(): boolean {
    return (this.#waitsToRead || !this.#batches.isEmpty) && !this.closed;
  }

  #grant(): void {
    const { isDraining, budget } = this.#host.context;
    if (isDraining || this.#pause.isOn || !this.#needsCredit) return;
    const grant = this.#credit.grant(this.#inFlight, this.#source?.account);
    const { bytesMax } = budget.bounds;
    if (grant) this.#listener.granted(grant.records, grant.untilMs, bytesMax);
  }

  #hasRoom(): boolean {
    if (!this.#batches.isEmpty || this.#pause.isIgnored) return false;
    // While pipelines change, a pushed batch waits here, but a pulled one must wait for `mayRead`.
    const isPulled = this.#pulledFrom !== undefined;
    if (isPulled && this.#host.holds.holdsAll) return false;
    return this.#fitsNext();
  }

  #fitsNext(): boolean {
    const { creditWindowRecords } = this.#host.context.options;
    if (this.isUnary && this.#inFlight >= creditWindowRecords) return false;
    return this.#next.fits(this.#source?.account);
  }
}
