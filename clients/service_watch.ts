/**
 * Joins the streams of a watch that a proxy resets. Each stream begins with all present services. The
 * watcher gets only what has changed since the last stream, including the services that are gone.
 */
import { inTime } from "../lib/base/pause.ts";
import {
  EventType,
  type RegisteredService,
  type ServiceEvent,
} from "../proto/messages/registry.ts";

/** Time without an event after which a reopened watch asks which of its services are gone. */
const watchQuietMs = 250;

export class ServiceWatch {
  readonly #known = new Map<string, RegisteredService>();

  /** The news in one stream. `list` returns the present services, as no event marks the last of them. */
  async *follow(
    stream: AsyncIterable<ServiceEvent>,
    list: () => Promise<readonly RegisteredService[]>,
  ): AsyncGenerator<ServiceEvent, void, void> {
    const unseen = new Set(this.#known.keys());
    const events = stream[Symbol.asyncIterator]();
    try {
      for (let next = events.next();;) {
        const got = await (unseen.size > 0 ? inTime(watchQuietMs, next) : next);
        if (got?.done) return;
        if (got) {
          yield* this.#news(got.value, unseen.delete(idOf(got.value.service)));
          next = events.next();
          continue;
        }
        const present = new Set((await list()).map(idOf));
        for (const id of unseen) {
          if (present.has(id)) continue;
          unseen.delete(id);
          const service = this.#known.get(id);
          yield* this.#news({ eventType: EventType.Removed, service }, false);
        }
      }
    } finally {
      // Not awaited, as a stream that waits for its next event returns only after it.
      events.return?.().catch(() => {});
    }
  }

  #news(event: ServiceEvent, isRepeat: boolean): ServiceEvent[] {
    const { service } = event, id = idOf(service), before = this.#known.get(id);
    if (event.eventType === EventType.Removed) this.#known.delete(id);
    else this.#known.set(id, service!);
    if (event.eventType === EventType.Removed) return before ? [event] : [];
    if (!isRepeat) return [event];
    const types = [
      ...textOf(before!) === textOf(service!) ? [] : [EventType.Modified],
      ...before!.health?.status === service!.health?.status
        ? []
        : [EventType.HealthChanged],
    ];
    return types.map((eventType) => ({ eventType, service }));
  }
}

function idOf(service: RegisteredService | undefined): string {
  return service?.identity?.serviceId ?? "";
}

function textOf(
  { identity, endpoint, metadata, assignedPartitions }: RegisteredService,
): string {
  return JSON.stringify(
    [identity, endpoint, metadata, assignedPartitions],
    (_, value) => typeof value === "bigint" ? `${value}` : value,
  );
}
