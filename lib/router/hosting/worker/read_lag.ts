/**
 * Measures the lag of one source in its Worker. While all reads are idle and all records are settled, the
 * lag is zero, and the server is not asked. A source that has ended does not see new data, so its server is asked.
 * The router gets a report when a lag needs no server, and another one when that ends.
 */
import { systemClock } from "../../../base/clock.ts";
import type {
  Reader,
  SourceEvent,
} from "../../../connectors/shared/contract/contract.ts";
import type { CursorRead } from "../../../sdk/cursors/cursor_read.ts";
import type { CursorStore } from "../../../sdk/cursors/cursor_store.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import { LagAge } from "../../../connectors/shared/source/lag_age.ts";
import type { LagRequest, SteadyLag } from "./worker_calls.ts";

/** The latest read of a partition. */
interface Watch {
  readonly read: Pick<CursorRead, "isEnding" | "ledger">;
  /** Undefined before the first event. */
  last: SourceEvent["kind"] | undefined;
  /** Why the source reads nothing more. */
  ended?: string | undefined;
}

export class ReadLag {
  #reader: Pick<Reader, "lag" | "skipped">;
  readonly #store: CursorStore;
  readonly #watches = new Map<number, Watch>();
  readonly #report: (steady: SteadyLag | undefined) => void;
  #isSteady = false;
  #events = 0;
  #age = new LagAge();
  /** The partitions to which the age belongs. */
  #partitions = "";

  constructor(
    reader: Pick<Reader, "lag" | "skipped">,
    store: CursorStore,
    report: (steady: SteadyLag | undefined) => void,
  ) {
    this.#report = report;
    this.#reader = reader;
    this.#store = store;
  }

  /** Returns the function that notes each event of the read. */
  watch(partition: number, read: Watch["read"]): (event: SourceEvent) => void {
    const watch: Watch = { read, last: undefined };
    this.#watches.set(partition, watch);
    this.changed();
    return (event) => {
      const { last, ended } = watch;
      watch.last = event.kind;
      if (event.kind === "idle") watch.ended = event.ended;
      this.#events++;
      if (watch.last !== last || watch.ended !== ended) this.changed();
    };
  }

  /** Measures with the reader of an edited stage. */
  use(reader: Pick<Reader, "lag" | "skipped">): void {
    this.#reader = reader;
    this.changed();
  }

  /** Takes back a steady lag. Call it when a read ends, or when the source skips input. */
  changed(): void {
    if (this.#isSteady) this.#report(undefined);
    this.#isSteady = false;
  }

  /** Undefined if the source has no lag, and has not ended. */
  async measure(
    { sourceId, partitions }: LagRequest,
    signal: AbortSignal,
  ): Promise<Lag | undefined> {
    const meter = this.#reader.lag;
    const watches = partitions.map((partition) => this.#running(partition));
    const ended = watches.every((watch) => watch?.ended) && watches[0]?.ended;
    if (meter === undefined) {
      const lag: Lag | undefined = ended
        ? { amount: 0, unit: "", ageMs: 0, ended }
        : undefined;
      return this.#steady(partitions, lag);
    }
    const { unit } = meter, events = this.#events;
    const isIdle = !ended && !meter.doubtsIdle && !this.#reader.skipped?.() &&
      watches.every((watch) =>
        watch?.last === "idle" && watch.read.ledger.size === 0
      );
    if (isIdle || this.#partitions !== partitions.join()) {
      this.#partitions = partitions.join();
      this.#age = new LagAge();
    }
    if (isIdle) return this.#steady(partitions, { amount: 0, unit, ageMs: 0 });
    const cursors = await Promise.all(partitions.map(async (partition, at) =>
      [
        partition,
        watches[at]
          ? watches[at].read.ledger.cursor
          : await this.storedCursor(sourceId, partition),
      ] as const
    ));
    const distance = await meter.measure(new Map(cursors), signal);
    if (distance.amount === 0 && events === this.#events) {
      // Not every driver says that it is idle after its last records.
      for (const watch of watches) {
        if (watch?.last && watch.last !== "gap") watch.last = "idle";
      }
    }
    const seenMs = this.#age.add(distance, systemClock.monotonicMs());
    const ageMs = Math.max(seenMs, distance.ageMs ?? 0);
    const { amount, buffer } = distance;
    return {
      amount,
      unit,
      ageMs,
      ...ended && { ended },
      ...buffer && { buffer },
    };
  }

  /** Undefined after a reset. */
  async storedCursor(
    sourceId: string,
    partition: number,
  ): Promise<string | undefined> {
    const saved = await this.#store.load(sourceId, partition);
    const epoch = await this.#store.epoch(sourceId, partition);
    return saved?.epoch === epoch ? saved.cursor : undefined;
  }

  #steady(
    partitions: readonly number[],
    lag: Lag | undefined,
  ): Lag | undefined {
    this.#isSteady = true;
    this.#report({ partitions, lag });
    return lag;
  }

  #running(partition: number): Watch | undefined {
    const watch = this.#watches.get(partition);
    if (watch?.read.isEnding) this.#watches.delete(partition);
    return this.#watches.get(partition);
  }
}
