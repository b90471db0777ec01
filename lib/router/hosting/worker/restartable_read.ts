/**
 * Lets a driver start again within one read, behind the records in flight. The read keeps its ledger, so their acks
 * still move the cursor, and no record waits for them.
 *
 *   stored cursor 100, and 101 to 120 wait for a sink that is down
 *   an edit        the new driver starts behind 120, and the healthy sinks get 121
 *   a rewind to 50 the driver starts behind 50, and the chosen sinks get 51 to 120
 *   an error       the driver tries again behind 120, if its source allows that
 *
 * In all cases the stored cursor stays at 100 until record 101 is settled.
 */
import { withTimeout } from "../../../base/pause.ts";
import type {
  ReadStart,
  SourceEvent,
} from "../../../connectors/shared/contract/contract.ts";
import type { ReadRequest } from "../../../core/pull/local_source.ts";
import {
  type CursorRead,
  untilAborted,
} from "../../../sdk/cursors/cursor_read.ts";
import { type PlacesOf, RewindRead } from "../../../sdk/cursors/rewind.ts";

type Events = (start: ReadStart) => AsyncIterable<SourceEvent>;

/** The driver has failed, and the read stays open for its records in flight. */
export interface FailedRead {
  readonly kind: "failed";
  readonly error: unknown;
}

/** Time for the records in flight to settle after an error, which then ends the read. Also the pause before a new try. */
const failedReadMs = 5_000;

export class RestartableRead {
  /** Set if the present events have settled records ahead. */
  rewind: RewindRead | undefined;
  readonly #cursors: CursorRead;
  readonly #events: Events;
  readonly #places: PlacesOf | undefined;
  readonly #afterError: ReadRequest["afterError"];
  #restart = new AbortController();
  #hasFailed = false;

  constructor(
    cursors: CursorRead,
    events: Events,
    places: PlacesOf | undefined,
    afterError: ReadRequest["afterError"],
  ) {
    this.#cursors = cursors;
    this.#events = events;
    this.#places = places;
    this.#afterError = afterError;
  }

  /** Ends the driver's events. The next ones come from the present driver, and follow the stored requests to rewind. */
  restart(): void {
    this.#restart.abort();
  }

  /** The caller adds each event to the ledger before it asks for the next one. */
  async *read(start: ReadStart): AsyncGenerator<SourceEvent | FailedRead> {
    const cursors = this.#cursors, places = this.#places;
    for (let isFirst = true; !start.signal.aborted; isFirst = false) {
      if (!isFirst) this.#restart = new AbortController();
      const restart = this.#restart.signal;
      if (!isFirst) await cursors.takeRewinds();
      const { rewind, ledger: { end: cursor, next } } = cursors;
      this.rewind = rewind && places && new RewindRead(cursor!, rewind, places);
      const signal = AbortSignal.any([start.signal, restart]);
      const isAhead = !isFirst && cursor !== cursors.stored;
      const events = this.#events({ ...start, cursor, signal, isAhead });
      try {
        yield* untilAborted(events, signal);
      } catch (error) {
        // Records without a cursor of their own would come again with each try.
        const { ledger } = cursors;
        const repeats = ledger.next > next && ledger.end === cursor;
        if (!restart.aborted) yield* this.#outlast(error, signal, repeats);
      }
      if (!restart.aborted) return;
    }
  }

  /** Throws the error, unless the driver must try again behind records that do not settle. */
  async *#outlast(
    error: unknown,
    signal: AbortSignal,
    repeats: boolean,
  ): AsyncGenerator<FailedRead> {
    if (!this.#afterError) throw error;
    const settles = () =>
      withTimeout(
        failedReadMs,
        (late) => this.#cursors.settles(AbortSignal.any([signal, late])),
      );
    if (!this.#hasFailed && await settles()) throw error;
    this.#hasFailed = true;
    yield { kind: "failed", error };
    if (this.#afterError === "wait" || repeats || await settles()) throw error;
    this.restart();
  }
}

export function cursorsIn(event: SourceEvent | FailedRead): number {
  if (event.kind === "records") return event.batch.count;
  return event.kind === "progress" ? 1 : 0;
}
