/**
 * Keeps the latest events of the state machine for watchers. Each watcher reads at its own pace
 * from its own position. The log is bounded, and a watcher uses no memory for events. If a watcher
 * falls too far behind, its watch fails and it must start again. So it never misses an event
 * unnoticed.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";

/** Events kept for watchers. A watcher that is further behind must start again. */
export const watchEventsMax = 10_000;

/** An event, and the log index of its command. */
export interface AppliedEvent<Event> {
  readonly index: number;
  readonly event: Event;
}

/** The events for which `of` returns `key`. Watchers that share `of` cost nothing while other keys have events. */
export interface Topic<Event> {
  readonly of: (event: Event) => string | undefined;
  readonly key: string;
}

const everything: Topic<unknown> = { of: () => "", key: "" };

interface Waiter<Event> {
  readonly at: number;
  readonly topic: Topic<Event>;
  readonly wanted: (event: Event) => boolean;
  readonly resolve: (at: number) => void;
}

/** The latest events. */
export class EventLog<Event> {
  #events: AppliedEvent<Event>[] = [];
  /** Number of events dropped before the first one in `#events`. */
  #dropped = 0;
  /** Events at or before this index are not available. */
  #droppedIndex: number;
  /** By the two parts of their topic. */
  readonly #waiting: Map<
    Topic<Event>["of"],
    Map<string | undefined, Set<Waiter<Event>>>
  > = new Map();
  #closed: Error | undefined;

  /** Starts an empty log. The state already contains all events up to `index`. */
  constructor(index: number) {
    this.#droppedIndex = index;
  }

  append(index: number, events: readonly Event[]): void {
    if (events.length === 0) return;
    const from = this.#dropped + this.#events.length;
    for (const event of events) this.#events.push({ index, event });
    // Drops half of the events at a time, so that each event is moved at most once.
    if (this.#events.length > 2 * watchEventsMax) {
      const cut = this.#events.length - watchEventsMax;
      this.#droppedIndex = this.#events[cut - 1]!.index;
      this.#dropped += cut;
      this.#events = this.#events.slice(cut);
    }
    for (const [keyOf, byKey] of this.#waiting) {
      for (const event of events) {
        for (const waiter of byKey.get(keyOf(event)) ?? []) {
          if (waiter.wanted(event)) this.#wake(waiter, from);
        }
      }
    }
  }

  /** Called when the state was replaced. Every watcher must read the state again. */
  restart(index: number): void {
    // Adds 1, so that watchers that have read all events are behind too.
    this.#dropped += this.#events.length + 1;
    this.#events = [];
    this.#droppedIndex = index;
    this.#wakeAll();
  }

  /** Ends every watch with `reason`. */
  close(reason: Error): void {
    this.#closed = reason;
    this.#wakeAll();
  }

  /**
   * Yields the `wanted` events of `topic` after `index`, and later ones until `signal` aborts. Other events do
   * not wake the watcher. Throws Aborted if some of the events are no longer kept. The watcher must
   * then read the state again and watch from there.
   */
  async *watch(
    index: number,
    signal: AbortSignal,
    wanted: (event: Event) => boolean = () => true,
    topic: Topic<Event> = everything,
  ): AsyncGenerator<AppliedEvent<Event>, void, void> {
    if (index < this.#droppedIndex) throw behind(index);
    let at = this.#dropped + this.#firstAfter(index);
    while (!signal.aborted) {
      if (this.#closed) throw this.#closed;
      if (at < this.#dropped) throw behind(index);
      const next = this.#events[at - this.#dropped];
      if (next === undefined) {
        at = await this.#change(at, topic, wanted, signal);
      } else {
        at++;
        if (topic.of(next.event) === topic.key && wanted(next.event)) {
          yield next;
        }
      }
    }
  }

  #firstAfter(index: number): number {
    // From the end, because most watches begin at the present.
    return this.#events.findLastIndex((event) => event.index <= index) + 1;
  }

  /** Resolves with the next position to read. All events skipped before it were not wanted. */
  async #change(
    at: number,
    topic: Topic<Event>,
    wanted: (event: Event) => boolean,
    signal: AbortSignal,
  ): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    const waiter: Waiter<Event> = { at, topic, wanted, resolve };
    const onAbort = (): void => this.#wake(waiter, at);
    const byKey = this.#waiting.get(topic.of) ?? new Map();
    byKey.set(topic.key, (byKey.get(topic.key) ?? new Set()).add(waiter));
    this.#waiting.set(topic.of, byKey);
    signal.addEventListener("abort", onAbort);
    try {
      return await promise;
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  #wakeAll(): void {
    for (const byKey of this.#waiting.values()) {
      for (const waiters of byKey.values()) {
        for (const waiter of waiters) this.#wake(waiter, waiter.at);
      }
    }
  }

  #wake(waiter: Waiter<Event>, at: number): void {
    const { of, key } = waiter.topic;
    const byKey = this.#waiting.get(of);
    byKey?.get(key)?.delete(waiter);
    if (byKey?.get(key)?.size === 0) byKey.delete(key);
    if (byKey?.size === 0) this.#waiting.delete(of);
    waiter.resolve(at);
  }
}

function behind(index: number): ConveyorError {
  return new ConveyorError(
    Code.Aborted,
    `Cannot continue the watch from index ${index}: later events are no longer kept; read the state again and watch from there`,
  );
}
