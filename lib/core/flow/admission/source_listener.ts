/** The side of a stream that gets the answers of its session. */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";

/** Gets the messages for a source. The functions must not throw or call `accept`. */
export interface SourceListener {
  /** For the batch that a pulled source passes to `accept` now. Such a batch never waits in the session. */
  readonly rewound?: InboundBatch["rewound"];
  /**
   * Reports the outcome of the records in `batch.fresh`, up to `freshCount`. The batch is valid during the call. If
   * `held` is given, the records were refused, and the source must get the answer only if `held` resolves with true.
   */
  acked(batch: InboundBatch, held?: Promise<boolean>): void;
  /** Grants credit for more records, which expires at `untilMs`, in ms since the epoch. No batch may exceed `bufferBytes`. */
  granted(records: number, untilMs: number, bufferBytes: number): void;
  /** Reports a new backpressure level. If `pause` is true, the source must stop sending, for `pauseMs` if given. */
  pressed(level: BackpressureLevel, pause: boolean, pauseMs?: number): void;
  /** Throws if the client may not push records with these ids. Called before a batch has any effect. */
  requireSources?(ids: Pick<RecordIds, "eachSourceId">): void;
  /** True if this process has drawn all idempotency keys of the batch. */
  hasDrawnKeys?(batchId: string): boolean;
  /** True if the batch had a caller of its own, which has left. */
  hasLeft?(batchId: string): boolean;
  /** Called when `mayRead` becomes true again. */
  readable(): void;
  /**
   * Pings the client. Resolves with false if it does not answer in time. Without this function, the client counts as
   * connected until the session closes.
   */
  answersPing?(): Promise<boolean>;
}

/** Sends the acks of accepted records now. Sends the refusals only if `held` resolves with true. */
export function answerRefusedLate(
  listener: SourceListener,
  batch: InboundBatch,
  held: Promise<boolean>,
): void {
  const { fresh, freshCount, outcomes } = batch;
  const { refused = [], taken = [] } = Object.groupBy(
    fresh.slice(0, freshCount),
    (place) => outcomes[place] === Outcome.Rejected ? "refused" : "taken",
  );
  for (const places of [taken, refused]) {
    if (places.length === 0) continue;
    fresh.set(places);
    batch.freshCount = places.length;
    if (places === taken) listener.acked(batch);
    else listener.acked(batch, held);
  }
}
