/** Says which records must be settled before a stream has room again. */
import type { AckTracker } from "../acks/ack_tracker.ts";
import type { BatchSender } from "../acks/inbound_batch.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import type { Awaited, Waiter } from "../pipelines/lingers.ts";
import { everySlot, slotsWhere } from "../stages/oldest_record.ts";
import type { Source } from "./sources.ts";

/** The window of the stream, or the room that all streams of its source share. */
export type Lack = "window" | "room";

interface Session extends BatchSender {
  /** The source of the latest batch. */
  readonly source: Source | undefined;
  readonly lack: Lack | undefined;
}

export class SessionWait implements Waiter {
  readonly #session: Session;
  readonly #pipelines: Pipelines;
  readonly #tracker: AckTracker;
  #first: Source | undefined;
  /** True if the stream carries several sources. Any pipeline can then have its records. */
  #isMixed = false;

  constructor(session: Session, pipelines: Pipelines, tracker: AckTracker) {
    this.#session = session;
    this.#pipelines = pipelines;
    this.#tracker = tracker;
  }

  carries(source: Source): void {
    this.#isMixed ||= source !== (this.#first ??= source);
  }

  /** Called when the stream may have begun to wait. */
  check(): void {
    const { lingers } = this.#pipelines, { source } = this.#session;
    if (!lingers.areUsed) return;
    const matters = this.#isMixed || !source?.account.records ||
      source.entries.some(({ run }) => run.hasLinger);
    if (matters && this.#session.lack) lingers.add(this);
  }

  get awaited(): Awaited | undefined {
    const session = this.#session, tracker = this.#tracker;
    const { source, lack } = session;
    if (session.closed || !lack) return undefined;
    if (!source || lack === "room" && source.account.records === 0) {
      // Other sources hold all the room of the router.
      return { runs: this.#pipelines.usedRuns, slots: everySlot };
    }
    const runs = this.#isMixed
      ? this.#pipelines.usedRuns
      : this.#pipelines.entriesFor(source).map(({ run }) => run);
    const slots = slotsWhere((slot) => {
      // A batch keeps the slots of its settled records.
      if (!tracker.isInFlight(slot)) return false;
      const sender = tracker.senderOf(slot);
      if (sender === session) return true;
      // A producer that has connected again waits for the records of its earlier stream.
      return (lack === "room" || sender.closed) &&
        tracker.originOf(slot).window?.account === source.account;
    });
    return { runs, slots };
  }
}
