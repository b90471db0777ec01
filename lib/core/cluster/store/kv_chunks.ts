/**
 * Stores snapshots in Deno KV. A chunk is one commit of a few values. Each value has its chunk and
 * part number and a checksum, so readers notice lost, damaged and misplaced ones. A snapshot is
 * deleted only after its readers are done.
 */
import { invariant } from "../../../base/invariant.ts";
import { dropBytesMax, dropWritesMax, kvValueBytesMax } from "../limits.ts";
import type { Scheduler } from "../../../base/scheduler.ts";
import type { Kv, KvEntry } from "./kv.ts";
import { KvBatch } from "./kv_batch.ts";
import { chunkPartKey, chunkPrefix, manifestKey } from "./kv_keys.ts";
import type { CommitQueue } from "./commit_queue.ts";
import { Pace } from "./pace.ts";
import {
  bytesOf,
  joinBytes,
  openRecord,
  readInteger,
  RecordError,
  recordKind,
  seal,
  unseal,
} from "./record.ts";
import type { SnapshotStore } from "./snapshot_store.ts";

/** Bytes of a chunk in one value. The rest of the value has its numbers. */
const partBytesMax = kvValueBytesMax - 64;

/** A stored snapshot. */
interface Stored {
  /** Number of parts of each chunk. */
  readonly parts: number[];
  readers: number;
}

export class KvChunks implements SnapshotStore {
  readonly #kv: Kv;
  readonly #queue: CommitQueue;
  readonly #scheduler: Scheduler;
  readonly #stored = new Map<number, Stored>();
  #last: number;
  /** Called when a reader is done, as deletes wait for the last one. */
  #readerDone: (() => void)[] = [];
  #closed = false;

  /** `live` is the only stored snapshot, with the number of parts of each chunk. */
  constructor(
    kv: Kv,
    queue: CommitQueue,
    scheduler: Scheduler,
    live: { readonly id: number; readonly parts: number[] } | undefined,
  ) {
    this.#kv = kv;
    this.#queue = queue;
    this.#scheduler = scheduler;
    this.#last = live?.id ?? 0;
    if (live) this.#stored.set(live.id, stored(live.parts));
  }

  next(): number {
    this.#stored.set(++this.#last, stored([]));
    return this.#last;
  }

  async write(id: number, chunk: number, data: Uint8Array): Promise<void> {
    const entry = this.#stored.get(id);
    invariant(entry, "a chunk is written to a snapshot that does not exist");
    const batch = new KvBatch();
    const parts = encodeChunk(id, chunk, data);
    for (const [part, value] of parts.entries()) {
      batch.set(chunkPartKey(id, chunk, part), value);
    }
    await this.#queue.run("slow", () => this.#queue.commit(batch));
    entry.parts[chunk] = parts.length;
  }

  async drop(id: number): Promise<void> {
    const entry = this.#stored.get(id);
    if (entry === undefined) return;
    this.#stored.delete(id);
    while (entry.readers > 0 && !this.#closed) {
      await new Promise<void>((resolve) => this.#readerDone.push(resolve));
    }
    const pace = new Pace(this.#scheduler);
    for (const batch of dropBatches(id, entry.parts)) {
      await this.#queue.run("slow", () => this.#queue.commit(batch));
      await pace.step();
    }
  }

  /** The chunks of snapshot `id` from `chunk` on. RecordError if one is damaged or missing. */
  async *read(
    id: number,
    chunk: number,
    chunks: number,
  ): AsyncIterable<Uint8Array> {
    const entry = this.#stored.get(id)!;
    entry.readers++;
    try {
      for (let at = chunk; at < chunks; at++) {
        const parts = this.#kv.list({ prefix: chunkPrefix(id, at) });
        yield decodeChunk(id, at, await Array.fromAsync(parts));
      }
    } finally {
      entry.readers--;
      this.#wakeDrops();
    }
  }

  /** Cancels deletes that wait for readers. The next start removes the rest. */
  close(): void {
    this.#closed = true;
    this.#wakeDrops();
  }

  #wakeDrops(): void {
    const waiting = this.#readerDone;
    this.#readerDone = [];
    for (const wake of waiting) wake();
  }
}

/** Splits a chunk into values, in order. */
export function encodeChunk(
  id: number,
  chunk: number,
  data: Uint8Array,
): Uint8Array[] {
  const count = Math.ceil(data.length / partBytesMax);
  return Array.from({ length: count }, (_, part) => {
    const bytes = data.subarray(part * partBytesMax, (part + 1) * partBytesMax);
    return seal(
      openRecord(recordKind.chunk, bytes.length + 64)
        .uint64(id).uint64(chunk).uint32(part).uint32(count).bytes(bytes),
    );
  });
}

/** Joins values to a chunk. RecordError if they do not belong together. */
export function decodeChunk(
  id: number,
  chunk: number,
  values: readonly KvEntry[],
): Uint8Array {
  if (values.length === 0) throw new RecordError("is missing");
  const parts = values.map(({ value }, part) => {
    return unseal(recordKind.chunk, bytesOf(value), (body) => {
      const fits = readInteger(body) === id && readInteger(body) === chunk &&
        body.uint32() === part && body.uint32() === values.length;
      if (!fits) {
        throw new RecordError(
          "has parts of another snapshot, or not all parts",
        );
      }
      return body.bytes();
    });
  });
  return joinBytes(parts);
}

/** The deletes for a snapshot. The manifest is first, as chunks without a manifest do not count. */
function* dropBatches(
  id: number,
  parts: readonly number[],
): Iterable<KvBatch> {
  let batch = new KvBatch();
  batch.delete(manifestKey(id));
  for (const [chunk, count] of parts.entries()) {
    for (let part = 0; part < count; part++) {
      batch.delete(chunkPartKey(id, chunk, part));
    }
    const { length } = batch.writes;
    if (length * kvValueBytesMax < dropBytesMax && length < dropWritesMax) {
      continue;
    }
    yield batch;
    batch = new KvBatch();
  }
  if (!batch.empty) yield batch;
}

function stored(parts: number[]): Stored {
  return { parts, readers: 0 };
}
