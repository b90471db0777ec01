/**
 * Sends frames to browsers as server-sent events. Browsers with the same view and the same limits share one frame. A
 * browser that has not read its last frame gets no new one, so nothing queues up.
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { Reach } from "../../core/net/access/reach.ts";

/** Open live streams. Further ones are refused. */
export const streamsMax = 100;

interface Watcher {
  /** The query string that selects its view. */
  readonly search: string;
  readonly reach: Reach | undefined;
  readonly mayRead: () => boolean;
  readonly events: ReadableStreamDefaultController<Uint8Array>;
}

type FrameOf = (search: string, reach: Reach | undefined) => Promise<unknown>;

const encoder = new TextEncoder();

export class LiveStreams {
  readonly #frameOf: FrameOf;
  readonly #watchers = new Set<Watcher>();

  constructor(frameOf: FrameOf) {
    this.#frameOf = frameOf;
  }

  get isWatched(): boolean {
    return this.#watchers.size > 0;
  }

  /** Opens a stream that begins with the present frame. It ends when `mayRead` returns false. */
  open(
    search: string,
    mayRead: () => boolean,
    reach?: Reach,
  ): ReadableStream<Uint8Array> {
    if (this.#watchers.size >= streamsMax) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot open a live stream: ${streamsMax} are open already`,
      );
    }
    let watcher: Watcher;
    return new ReadableStream({
      start: (events) => {
        this.#watchers.add(watcher = { search, reach, mayRead, events });
        return this.#send([watcher]);
      },
      cancel: () => void this.#watchers.delete(watcher),
    });
  }

  /** Sends each browser the present frame of its view. */
  async update(): Promise<void> {
    for (const watcher of this.#watchers) {
      if (!watcher.mayRead()) this.#end(watcher);
    }
    const ready = this.#watchers.values().filter(({ events }) =>
      events.desiredSize! > 0
    );
    const views = Map.groupBy(
      ready,
      ({ search, reach }) => `${reach?.patterns ?? ""} ${search}`,
    );
    await Promise.all(views.values().map((same) => this.#send(same)));
  }

  /** Ends all streams. */
  close(): void {
    for (const watcher of this.#watchers) this.#end(watcher);
  }

  async #send(watchers: readonly Watcher[]): Promise<void> {
    const { search, reach } = watchers[0]!;
    try {
      const frame = JSON.stringify(await this.#frameOf(search, reach));
      const event = encoder.encode(`data: ${frame}\n\n`);
      for (const watcher of watchers) {
        // The tokens can change while a frame waits for other routers.
        if (!watcher.mayRead()) this.#end(watcher);
        if (this.#watchers.has(watcher)) watcher.events.enqueue(event);
      }
    } catch (error) {
      log.error("Dashboard view failed", { search, error });
      for (const watcher of watchers) this.#end(watcher);
    }
  }

  #end(watcher: Watcher): void {
    if (this.#watchers.delete(watcher)) watcher.events.close();
  }
}
