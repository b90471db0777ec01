/** Takes a stream's batch that has room: admits its records, and passes them to their pipelines. */
import type { ProducerTraits } from "../../../../proto/messages/common.ts";
import { setIngestionTime } from "../../../../proto/ingestion_time.ts";
import { type BatchSender, InboundBatch } from "../acks/inbound_batch.ts";
import { admit } from "./admission.ts";
import type { NextBatch } from "./next_batch.ts";
import { leavesPartition } from "./partition_starts.ts";
import type { PulledSource } from "./pulled_source.ts";
import { RefusedSeries } from "./refused_series.ts";
import type { ResendOrder } from "./resend_order.ts";
import type { SessionHost } from "./session_host.ts";
import type { SessionWait } from "./session_wait.ts";
import { arrivalOf } from "./settlement_latency.ts";
import type { SourceListener } from "./source_listener.ts";
import type { Source } from "./sources.ts";
import type { WaitingBatch } from "./waiting_batches.ts";

/**
 * A push that a sidecar may have pulled counts as this much older. It is above `absenceSeenMs`, so the last records of a
 * pod's source do not look like a producer that has taken its place.
 */
const passedPullMs = 10_000;

interface Session extends BatchSender {
  readonly producerId: string;
  readonly traits: Partial<ProducerTraits>;
  readonly isUnary: boolean;
  /** The source of the latest batch. */
  readonly source: Source | undefined;
}

/** What the intake shares with its session. */
interface SessionParts {
  readonly host: SessionHost;
  readonly listener: SourceListener;
  readonly pulled: PulledSource | undefined;
  /** Defined if the source sends refused records again. */
  readonly order: ResendOrder | undefined;
  readonly next: NextBatch;
  readonly wait: SessionWait;
}

export class BatchIntake {
  /** True once the stream has pushed outside its fresh partition. */
  hasOffsets = false;
  /** True while the session refuses a batch that the source sent before it knew of an earlier refusal. */
  takesStale = false;
  readonly #session: Session;
  readonly #host: SessionHost;
  readonly #listener: SourceListener;
  readonly #order: ResendOrder | undefined;
  readonly #next: NextBatch;
  readonly #wait: SessionWait;
  readonly #trail: PulledSource["trail"];
  readonly #pulledFrom: string | undefined;
  readonly #hasSenders: boolean;
  /** Defined if the source leaves refused records to its caller. */
  readonly #series: RefusedSeries | undefined;

  constructor(
    session: Session,
    { host, listener, pulled, order, next, wait }: SessionParts,
  ) {
    this.#session = session;
    this.#host = host;
    this.#listener = listener;
    this.#order = order;
    this.#next = next;
    this.#wait = wait;
    this.#trail = pulled?.trail;
    this.#pulledFrom = pulled?.sourceId;
    this.#hasSenders = !pulled || pulled.hasSenders === true;
    if (!order && !pulled && !session.isUnary) {
      this.#series = new RefusedSeries();
    }
  }

  take(waiting: WaitingBatch): void {
    const { view, badTexts, bytes, credit, rivals, arrivedMs } = waiting;
    const session = this.#session;
    const { context, sources, pipelines, pipelineId } = this.#host;
    const nowMs = context.ports.clock.nowMs();
    setIngestionTime(view, nowMs, badTexts);
    const isPushed = this.#pulledFrom === undefined;
    const { replays, freshPartition } = session.traits;
    const batch = new InboundBatch(session, view, context);
    batch.restoredAt = context.ports.offsets.restoredAt?.() ?? 0;
    batch.takenAt = context.ports.keys?.lastNumber?.();
    batch.rewound = this.#listener.rewound;
    if (isPushed && !replays) batch.checksums = "computed";
    this.hasOffsets ||= isPushed && leavesPartition(view.ids, freshPartition);
    if (this.#trail && session.source) {
      const entries = pipelines.entriesFor(session.source);
      this.#trail.taken(batch, pipelines.passagesOf, entries);
    }
    context.tracker.batches.register(batch);
    if (session.fence) session.fence.records += batch.count;
    const slots = new Uint32Array(batch.count);
    this.takesStale = this.#order?.isStale(batch.ids) === true ||
      this.#series?.has(batch) === true;
    const admitted = admit(
      {
        context,
        sources,
        pipelines,
        pipelineId,
        isStale: this.takesStale,
        pulledFrom: this.#pulledFrom,
        credit,
        bytes,
        badTexts,
        rivals,
        traits: session.traits,
        producerId: session.producerId,
        mayHaveRetries: this.#hasSenders &&
          !this.#listener.hasDrawnKeys?.(batch.batchId),
      },
      batch,
      slots,
    );
    this.#next.taken(batch.count, bytes);
    if (admitted.length > 0) {
      batch.arrival = arrivalOf(arrivedMs, admitted);
      batch.countBytes(admitted[0]!.source.account, bytes);
      context.tracer?.accepted(batch, slots);
      const buffer = batch.bufferOf(slots);
      buffer.isJsonLines = waiting.isJsonLines === true;
      // A sidecar passes its pulled records on as a producer that resends and replays.
      const mayBePulled = this.#order !== undefined && replays;
      const pushedMs = mayBePulled ? nowMs - passedPullMs : nowMs;
      for (const { source, entries, records } of admitted) {
        this.#wait.carries(source);
        for (const { run, stage } of entries) {
          if (isPushed) {
            run.pushedMs.set(run.pipeline.stages[stage]!.id, pushedMs);
          }
          run.enter(stage, buffer, records);
        }
      }
      buffer.release();
    } else if (batch.open > 0 && session.source) {
      // Copies of records in flight keep their batch too.
      batch.countBytes(session.source.account, bytes);
    } else this.#series?.note(batch);
    if (batch.count === 0) context.tracker.batches.queueAcks(batch);
    context.flushAcks();
    this.takesStale = false;
  }
}
