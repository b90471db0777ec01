/** A topic that grows at a steady rate, and the reads of one router. They have the product's cursors. */
import { asRecords } from "../../lib/core/records/blocks/block_records.ts";
import { abortable } from "../../lib/base/abortable.ts";
import { pause } from "../../lib/base/pause.ts";
import type {
  Reader,
  SourceEvent,
} from "../../lib/connectors/shared/contract/contract.ts";
import { CursorRead } from "../../lib/sdk/cursors/cursor_read.ts";
import {
  checkpointOf,
  cursorIn,
  type CursorStore,
} from "../../lib/sdk/cursors/cursor_store.ts";
import { rereadEvents } from "../../lib/router/hosting/worker/reread_events.ts";
import { BatchBuilder } from "../../lib/core/records/batch_builder.ts";
import type { ReplicatedState } from "../../lib/core/cluster/consensus/replicated_state.ts";
import type { LocalSource } from "../../lib/core/pull/local_source.ts";
import type { Process, World } from "./world.ts";

export const sourceId = "p/in";
export const recordMs = 100;

/** The key of each record, by its number. */
export const loads = {
  /** A key changes three times within two seconds, and then never again. So no later record mends a stale value. */
  changes: (n: number) => `${Math.floor(n / 3) - n % 3 * 3}`,
  unique: (n: number) => `${n}`,
  keyless: () => "",
} as const;

export class Topic {
  readonly keyOf: (n: number) => string;
  readonly #world: World;
  readonly #startMs: number;
  #endMs = Infinity;
  /** The keys of the records behind the end. */
  #lastKeys: readonly string[] = [];

  constructor(world: World, load: keyof typeof loads) {
    this.keyOf = (n) => this.#lastKeys[n - this.#steady] ?? loads[load](n);
    this.#world = world;
    this.#startMs = world.nowMs;
  }

  get length(): number {
    return this.#steady + this.#lastKeys.length;
  }

  get #steady(): number {
    const ms = Math.min(this.#world.nowMs, this.#endMs) - this.#startMs;
    return Math.floor(ms / recordMs);
  }

  end(): void {
    this.#endMs = Math.min(this.#endMs, this.#world.nowMs);
  }

  /** Adds one record for each key, after the end. */
  changeAllKeys(): void {
    const keys = Array.from({ length: this.length }, (_, n) => this.keyOf(n));
    this.#lastKeys = [...new Set(keys)];
  }
}

export type TopicSource = LocalSource & {
  readonly isRereading: boolean;
  /** Reads that began during a reread. */
  readonly overlaps: number;
};

export function topicSource(
  topic: Topic,
  process: Process,
  replicated: ReplicatedState,
): TopicSource {
  const store = cursorStore(process, replicated);
  const reader = topicReader(topic, process);
  let earlier: CursorRead | undefined, isRereading = false, overlaps = 0;
  return {
    sourceId,
    key: sourceId,
    url: "topic",
    partitions: 1,
    get isRereading(): boolean {
      return isRereading && !earlier!.isEnding;
    },
    get overlaps(): number {
      return overlaps;
    },
    trouble: undefined,
    usefulBytes: Infinity,
    messageBytesMax: Infinity,
    mayLog: () => false,
    keepFor: () => {},
    async read(request, admit, signal) {
      if (this.isRereading) overlaps++;
      const parts = { source: {}, store, report() {}, scheduler: process };
      const read = earlier = await CursorRead
        .start({ ...request, ...parts, earlier });
      isRereading = request.from !== undefined;
      const events: Reader = request.from === undefined ? reader : {
        read: (start) => rereadEvents(reader, start, read.stored),
      };
      const countOf = (event: SourceEvent) =>
        event.kind === "records" ? event.batch.count : 0;
      const send = async (): Promise<void> => {
        for await (const event of read.items(events, countOf, signal)) {
          if (event.kind !== "records") {
            await admit({ bytes: new Uint8Array(0), count: 0, isEnd: true });
            return await read.finish();
          }
          const { batch, batch: { count }, cursorAfter } = event;
          const sequenceNumber = read.ledger.add(count, cursorAfter);
          const bytes = asRecords(batch).serialize({
            ...request,
            sequenceNumber,
          });
          await admit({ bytes, count });
        }
      };
      return {
        ended: send(),
        settle: ({ first, borders }) => read.settle(first, borders),
        close: (signal) => abortable(read.close(), signal).catch(() => {}),
      };
    },
  };
}

function topicReader(topic: Topic, process: Process): Reader {
  return {
    async *read({ cursor, signal }) {
      for (let next = Number(cursor ?? 0); !signal.aborted;) {
        const first = next, batch = new BatchBuilder();
        for (; next < topic.length && batch.count < 10; next++) {
          batch.key.text(topic.keyOf(next));
          batch.payload.text(`${next}`);
          batch.end();
        }
        const cursorAfter = (i: number) => `${first + i + 1}`;
        if (batch.count > 0) yield { kind: "records", batch, cursorAfter };
        await pause(recordMs, signal, process);
      }
    },
  };
}

function cursorStore(
  process: Process,
  replicated: ReplicatedState,
): CursorStore {
  const timed = <T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> => {
    const late = new AbortController();
    return work(late.signal).finally(process.after(5_000, () => late.abort()));
  };
  return {
    epoch: () => Promise.resolve(0),
    load: async () => {
      const state = await timed((signal) => replicated.upToDate(signal));
      return cursorIn(state.checkpoints.get(sourceId));
    },
    save: async (...cursor) => {
      const command = { saveCheckpoint: checkpointOf(...cursor) };
      await timed((signal) => replicated.change("save", command, signal));
    },
  };
}
