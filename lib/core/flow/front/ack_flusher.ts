/** Passes on what settled records have changed: acks to sources, room to waiting sessions, and offsets to commits. */
import type { OffsetCommitter } from "../acks/offset_committer.ts";
import type { SourceSession } from "../admission/source_session.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";

export class AckFlusher {
  /** Sessions that wait for room. */
  readonly waiting: Set<SourceSession> = new Set();
  readonly #context: FlowContext;
  readonly #pipelines: Pipelines;
  readonly #committer: OffsetCommitter;
  #isFlushing = false;
  #mustFlush = false;

  constructor(
    context: FlowContext,
    pipelines: Pipelines,
    committer: OffsetCommitter,
  ) {
    this.#context = context;
    this.#pipelines = pipelines;
    this.#committer = committer;
  }

  /**
   * Sends all known acks and schedules offset commits. Batches that are accepted during this are handled in the same
   * loop. No batch is accepted during `change`, because it would find the pipelines half changed.
   */
  flush(change?: () => void): void {
    this.#mustFlush = true;
    if (this.#isFlushing) return change?.();
    this.#isFlushing = true;
    const { tracker } = this.#context;
    try {
      change?.();
      while (this.#mustFlush) {
        this.#mustFlush = false;
        tracker.sendAcks();
        for (const session of this.waiting) {
          if (session.isWaiting) session.update();
          if (!session.isWaiting) this.waiting.delete(session);
        }
        if (tracker.raised.length === 0) continue;
        this.#committer.add(tracker.raised);
        tracker.raised.length = 0;
      }
      this.#pipelines.lingers.recordsMoved();
    } finally {
      this.#isFlushing = false;
    }
  }
}
