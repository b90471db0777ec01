/**
 * Sends frames to browsers as server-sent events. Browsers with the same view share one frame. A browser that has not
 * read its last frame gets no new one, so nothing queues up.
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { streamsMax } from "./limits.ts";

interface Watcher {
  /** The query string that selects its view. */
  readonly search: string;
  readonly mayRead: () => boolean;
  readonly events: ReadableStreamDefaultController<Uint8Array>;
}

const encoder = new TextEncoder();

export class LiveStreams {
  readonly #frameOf: (search: string) => Promise<unknown>;
  readonly #watchers = new Set<Watcher>();

  constructor(frameOf: (search: string) => Promise<unknown>) {
    this.#frameOf = frameOf;
  }

  get isWatched(): boolean {
    return this.#watchers.size > 0;
  }

  /** Opens a stream that begins with the present frame. It ends when `mayRead` returns false. */
  open(search: string, mayRead: () => boolean): ReadableStream<Uint8Array> {
    if (this.#watchers.size >= streamsMax) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot open a live stream: ${streamsMax} are open already`,
      );
    }
    let watcher: Watcher;
    return new ReadableStream({
      start: (events) => {
        this.#watchers.add(watcher = { search, mayRead, events });
        return this.#send(search, [watcher]);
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
    const views = Map.groupBy(ready, ({ search }) => search);
    await Promise.all(views.entries().map((view) => this.#send(...view)));
  }

  /** Ends all streams. */
  close(): void {
    for (const watcher of this.#watchers) this.#end(watcher);
  }

  async #send(search: string, watchers: readonly Watcher[]): Promise<void> {
    try {
      const frame = JSON.stringify(await this.#frameOf(search));
      const event = encoder.encode(`data: ${frame}\n\n`);
      for (const watcher of watchers) {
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
