/**
 * Lets a driver start again within one read, behind the records in flight. The read keeps its ledger, so their acks
 * still move the cursor, and no record waits for them.
 *
 *   stored cursor 100, and 101 to 120 wait for a sink that is down
 *   an edit        the new driver starts behind 120, and the healthy sinks get 121
 *   a rewind to 50 the driver starts behind 50, and the chosen sinks get 51 to 120
 *
 * In both cases the stored cursor stays at 100 until record 101 is settled.
 */
import type {
  ReadStart,
  SourceEvent,
} from "../../../connectors/shared/contract/contract.ts";
import {
  type CursorRead,
  untilAborted,
} from "../../../sdk/cursors/cursor_read.ts";
import { type PlacesOf, RewindRead } from "../../../sdk/cursors/rewind.ts";

type Events = (start: ReadStart) => AsyncIterable<SourceEvent>;

export class RestartableRead {
  /** Set if the present events have settled records ahead. */
  rewind: RewindRead | undefined;
  readonly #cursors: CursorRead;
  readonly #events: Events;
  readonly #places: PlacesOf | undefined;
  #restart = new AbortController();

  constructor(cursors: CursorRead, events: Events, places?: PlacesOf) {
    this.#cursors = cursors;
    this.#events = events;
    this.#places = places;
  }

  /** Ends the driver's events. The next ones come from the present driver, and follow the stored requests to rewind. */
  restart(): void {
    this.#restart.abort();
  }

  /** The caller adds each event to the ledger before it asks for the next one. */
  async *read(start: ReadStart): AsyncGenerator<SourceEvent> {
    const cursors = this.#cursors, places = this.#places;
    for (let isFirst = true; !start.signal.aborted; isFirst = false) {
      if (!isFirst) this.#restart = new AbortController();
      const restart = this.#restart.signal;
      if (!isFirst) await cursors.takeRewinds();
      const { rewind, ledger: { end: cursor } } = cursors;
      this.rewind = rewind && places && new RewindRead(cursor!, rewind, places);
      const signal = AbortSignal.any([start.signal, restart]);
      const isAhead = !isFirst && cursor !== cursors.stored;
      const events = this.#events({ ...start, cursor, signal, isAhead });
      try {
        yield* untilAborted(events, signal);
      } catch (error) {
        if (!restart.aborted) throw error;
      }
      if (!restart.aborted) return;
    }
  }
}
