// Pure: no I/O, no clock, no randomness.
/**
 * Keeps the order of a call whose records come in several batches of one stream.
 *
 *   batch 1 of series 4 meets a paused pipeline   it is rejected
 *   the pipeline is resumed
 *   batch 2 of series 4 was on its way            it is rejected too, because it would pass batch 1
 *   the caller pushes both again, as series 5     they are accepted
 */
import { seriesOf } from "../../records/batch_marks.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import { Rejection } from "../acks/rejection.ts";

/** The rejected series that a stream remembers. A later batch of an older one is accepted. */
const refusedSeriesMax = 1_000;

export class RefusedSeries {
  /** The oldest first. */
  readonly #series: number[] = [];

  has({ batchId }: InboundBatch): boolean {
    if (this.#series.length === 0) return false;
    const series = seriesOf(batchId);
    return series !== undefined && this.#series.includes(series);
  }

  /** Call this for a batch of which no record was accepted. */
  note(batch: InboundBatch): void {
    const series = seriesOf(batch.batchId);
    if (series === undefined || this.#series.includes(series)) return;
    if (!batch.reasons.includes(Rejection.NoPipeline)) return;
    this.#series.push(series);
    if (this.#series.length > refusedSeriesMax) this.#series.shift();
  }
}
