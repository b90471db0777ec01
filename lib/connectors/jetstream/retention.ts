/**
 * Decides which settled messages a buffer with `keep` deletes. The stream cannot do that, because its own limits would
 * also delete unsettled messages. `keep` counts from the time of settlement, so the cluster stores a few marks.
 *
 *   keep: 16h, marks "08:00, before 500" and "09:00, before 740"   at 00:30, the messages before 500 go
 *   the stream lacks room for 30 average messages                  the 30 oldest go too, if they are settled
 */
import type { StreamInfo } from "@nats-io/jetstream";
import { keepClock, keptSinceMs } from "../shared/buffer/keep_clock.ts";
import type { StageContext, StageMemory } from "../shared/contract/contract.ts";
import { type Nats, unlessMissing } from "../nats/connection.ts";
import { type Cursor, firstUnsettled } from "./cursor.ts";
import type { BufferOptions } from "./definition.ts";
import { bufferSubjectBytes } from "./limits.ts";

/** With `keep`, the oldest settled messages go while less than this share of the stream is free. */
const bufferFreeShare = 1 / 16;
/** A partition notes its progress this often within `keep`, with this pause at least. A message stays that much longer. */
const bufferMarks = 16;
const bufferMarkMsMin = 1_000;

/** At this time, the partition's messages before this number were settled. */
type Mark = readonly [atMs: number, sequence: number];

/** The stored form, as JSON. */
interface Marks {
  /** When the stream was created. */
  readonly createdNs: string;
  /** The oldest first. */
  readonly marks: readonly Mark[];
}

interface Partition {
  readonly read: AbortSignal;
  stored?: Marks;
  /** The bound of the last deletion. */
  deleted?: number;
}

/** Deletes the messages of a partition before the number `bound`. */
type Delete = (
  partition: number,
  cursor: Cursor,
  bound: number,
) => Promise<void>;

export class Retention {
  readonly #options: BufferOptions;
  readonly #memory: StageMemory | undefined;
  readonly #isOnce: boolean;
  readonly #partitions = new Map<number, Partition>();
  /** While the stream lacks room, the settled messages before this number go. */
  #evicted = 0;

  constructor(options: BufferOptions, { memory, run }: StageContext) {
    this.#options = options;
    this.#memory = memory;
    this.#isOnce = run !== undefined;
  }

  /** Only a running read knows the cursor. After it, another router can go back to earlier messages. */
  follow(partition: number, read: AbortSignal): void {
    this.#partitions.set(partition, { read });
  }

  async trim(
    nats: Nats,
    cursors: ReadonlyMap<number, Cursor>,
    remove: Delete,
  ): Promise<void> {
    for (const [index, { read }] of this.#partitions) {
      if (read.aborted) this.#partitions.delete(index);
    }
    const info = this.#partitions.size > 0 &&
      await unlessMissing(nats.manager.streams.info(this.#options.stream));
    if (!info) return;
    const evicted = this.#evict(info, nats.payloadBytesMax);
    for (const [index, partition] of this.#partitions) {
      const cursor = cursors.get(index);
      if (!cursor) continue;
      const expired = await this.#expired(index, partition, cursor);
      const wanted = Math.max(expired, evicted);
      const bound = Math.min(wanted, firstUnsettled(cursor));
      if (bound === partition.deleted || partition.read.aborted) continue;
      await remove(index, cursor, bound);
      partition.deleted = bound;
    }
  }

  /** The stream refuses a write when it is full, so it must always have room for the largest message. */
  #evict({ state, config }: StreamInfo, payloadBytesMax: number): number {
    const { max_bytes: bytesMax } = config;
    const largest = Math.min(payloadBytesMax, bytesMax / 2) +
      bufferSubjectBytes;
    const wanted = Math.max(largest, bytesMax * bufferFreeShare);
    const lacking = wanted - (bytesMax - state.bytes);
    if (bytesMax <= 0 || lacking <= 0) return 0;
    const count = Math.ceil(lacking / (state.bytes / state.messages));
    const next = Math.max(this.#evicted, state.first_seq) + count;
    this.#evicted = Math.min(next, state.last_seq + 1);
    return this.#evicted;
  }

  /** Adds a mark if one is due, and returns the number before which the time of the messages is over. */
  async #expired(
    index: number,
    partition: Partition,
    cursor: Cursor,
  ): Promise<number> {
    const { keep } = this.#options, name = `kept-${index}`;
    const createdNs = `${cursor.createdNs}`;
    partition.stored ??= JSON.parse(await this.#memory?.load(name) ?? "{}");
    const { stored } = partition;
    const all = stored?.createdNs === createdNs ? stored.marks : [];
    const sinceMs = keptSinceMs(keep, this.#isOnce);
    const over = all.findLastIndex(([atMs]) => atMs <= sinceMs);
    const [lastMs, last] = all.at(-1) ?? [0, 1];
    const stepMs = Math.max(keep / bufferMarks, bufferMarkMsMin);
    const nowMs = keepClock.nowMs();
    // A mark with too early a time would end `keep` for all messages before it.
    const isDue = nowMs - lastMs >= stepMs && keepClock.isSteady();
    if (firstUnsettled(cursor) > last && isDue) {
      const mark: Mark = [nowMs, firstUnsettled(cursor)];
      const marks = [...all.slice(Math.max(over, 0)), mark];
      await this.#memory?.save(name, JSON.stringify({ createdNs, marks }));
      partition.stored = { createdNs, marks };
    }
    return all[over]?.[1] ?? 0;
  }
}
