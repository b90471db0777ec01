/**
 * Writes the log to Deno KV as blocks, and splits large jobs into commits. Each commit leaves a
 * consistent log and the matching state. A job that is too large first removes old entries from the
 * end, then appends. Its hard state is in the first commit, and the commit index never exceeds the
 * stored log.
 */
import { invariant } from "../../../base/invariant.ts";
import { dropBytesMax, dropWritesMax, kvValueBytesMax } from "../limits.ts";
import type { Entry } from "../raft/types.ts";
import { KvBatch } from "./kv_batch.ts";
import {
  blockKey,
  blockPartKey,
  identityKey,
  manifestKey,
  stateKey,
} from "./kv_keys.ts";
import type { CommitQueue } from "./commit_queue.ts";
import { blockEnd, encodeBlock } from "./log_block.ts";
import type { LogMirror } from "./log_mirror.ts";
import { encodeManifest } from "./manifest.ts";
import { sealOf } from "./record.ts";
import { encodeState, type StateRecord } from "./hard_state.ts";
import type { PersistJob, SnapshotManifest } from "./store.ts";

/** The keys of a block. */
export interface BlockPlace {
  readonly first: number;
  readonly last: number;
  /** Number of its values: 1, unless its only entry is large. */
  readonly values: number;
  readonly bytes: number;
  readonly checksum: number;
}

/** A snapshot with its number in the snapshot store. */
export interface NumberedSnapshot {
  readonly id: number;
  readonly manifest: SnapshotManifest;
  /** An identity record, which is written in the commit that activates the snapshot. */
  readonly identity?: Uint8Array;
}

/** Yields each batch that must be committed before more writes are added. */
type FullBatches = Generator<KvBatch, void, void>;

/**
 * Writes log and state. Its methods must be called by work whose turn it is in the CommitQueue.
 * After a failed commit, this object must not be used.
 */
export class KvLog {
  readonly #queue: CommitQueue;
  readonly #mirror: LogMirror;
  /** Ascending and without gaps. Blocks before the first index wait to be deleted. */
  readonly #blocks: BlockPlace[];
  #state: StateRecord;

  constructor(
    queue: CommitQueue,
    mirror: LogMirror,
    state: StateRecord,
    blocks: BlockPlace[],
  ) {
    this.#queue = queue;
    this.#mirror = mirror;
    this.#state = state;
    this.#blocks = blocks;
  }

  /** Writes a job. `snapshot` is the one that it installs. */
  async write(
    job: PersistJob,
    snapshot: NumberedSnapshot | undefined,
  ): Promise<void> {
    const draft = new Draft({ ...this.#state, ...job.hardState });
    // Nothing is awaited before the first commit. So the disk works while the node applies entries.
    for (const full of this.#plan(job, snapshot, draft)) {
      await this.#queue.commit(full);
    }
    await this.#finish(draft);
  }

  /** Activates a snapshot of the own state machine. The log then begins at `firstIndex`. */
  async saved(snapshot: NumberedSnapshot, firstIndex: number): Promise<void> {
    const draft = new Draft(this.#state);
    draft.switchTo(
      snapshot,
      firstIndex,
      this.#mirror.view.term(firstIndex - 1),
    );
    await this.#finish(draft);
  }

  /** Deletes some of the blocks before the first index. Returns false if there were none. */
  async dropSome(): Promise<boolean> {
    const batch = new KvBatch();
    const blocks = this.#blocks;
    let bytes = 0;
    let dropped = 0;
    for (const block of blocks) {
      if (block.last >= this.#state.firstIndex) break;
      bytes += block.bytes;
      if (
        dropped > 0 &&
        (batch.writes.length + block.values > dropWritesMax ||
          bytes > dropBytesMax)
      ) break;
      deleteBlock(block, batch);
      dropped++;
    }
    if (dropped === 0) return false;
    await this.#queue.commit(batch);
    blocks.splice(0, dropped);
    return true;
  }

  async #finish(draft: Draft): Promise<void> {
    await this.#queue.commit(draft.take());
    this.#state = draft.stored;
  }

  /** Adds the writes of a job to `draft`. */
  *#plan(
    { entries }: PersistJob,
    snapshot: NumberedSnapshot | undefined,
    draft: Draft,
  ): FullBatches {
    const cut = snapshot?.manifest.index ??
      (entries.length > 0 ? entries[0]!.index - 1 : undefined);
    if (cut !== undefined) yield* this.#cutAfter(cut, draft);
    if (snapshot) draft.switchTo(snapshot, snapshot.manifest.index + 1);
    yield* append(entries, this.#blocks, draft);
  }

  /** Deletes the entries after `index`. */
  *#cutAfter(index: number, draft: Draft): FullBatches {
    const blocks = this.#blocks;
    for (let block = blocks.at(-1); block; block = blocks.at(-1)) {
      if (block.first <= index) break;
      if (!draft.batch.fits(block.values, 0)) yield draft.take();
      deleteBlock(block, draft.batch);
      blocks.pop();
      draft.endAt(block.first - 1, blocks.at(-1));
    }
    const split = blocks.at(-1);
    if (split === undefined || split.last <= index) return;
    // Only a block with several entries can be split, and such a block has one value.
    invariant(split.values === 1, "an entry is split");
    blocks.pop();
    const from = Math.max(split.first, this.#mirror.view.firstIndex());
    if (!draft.batch.fits(2, kvValueBytesMax)) yield draft.take();
    if (from !== split.first) deleteBlock(split, draft.batch);
    yield* append(this.#mirror.entries(from, index + 1), blocks, draft);
    draft.endAt(index, blocks.at(-1));
  }
}

/** A new state, with the writes that belong to it. */
class Draft {
  #state: StateRecord;
  batch = new KvBatch();

  constructor(state: StateRecord) {
    this.#state = state;
  }

  /** The log ends with `lastIndex`, in `block`. */
  endAt(lastIndex: number, block: BlockPlace | undefined): void {
    const lastBlock = block?.checksum ?? 0;
    this.#state = { ...this.#state, lastIndex, lastBlock };
  }

  switchTo(
    { id, manifest, identity }: NumberedSnapshot,
    firstIndex: number,
    baseTerm = manifest.term,
  ): void {
    this.batch.set(manifestKey(id), encodeManifest(manifest));
    if (identity) this.batch.set(identityKey, identity);
    this.#state = {
      ...this.#state,
      firstIndex,
      baseTerm,
      snapshotId: id,
      lastIndex: Math.max(this.#state.lastIndex, firstIndex - 1),
      commit: Math.max(this.#state.commit, manifest.index),
    };
  }

  /** The state to store. Its commit index does not exceed the log. */
  get stored(): StateRecord {
    const state = this.#state;
    return { ...state, commit: Math.min(state.commit, state.lastIndex) };
  }

  /** Takes the collected writes, together with the state. */
  take(): KvBatch {
    const { batch } = this;
    batch.set(stateKey, encodeState(this.stored));
    this.batch = new KvBatch();
    return batch;
  }
}

/** Adds entries as blocks. */
function* append(
  entries: readonly Entry[],
  blocks: BlockPlace[],
  draft: Draft,
): FullBatches {
  for (let start = 0; start < entries.length;) {
    const end = blockEnd(entries, start);
    const first = entries[start]!.index;
    const last = entries[end - 1]!.index;
    const before = blocks.at(-1)?.checksum ?? 0;
    const sealed = encodeBlock(entries, start, end, before);
    const bytes = sealed.length;
    const values = Math.max(1, Math.ceil(bytes / kvValueBytesMax));
    // The first value is written last: without it the others do not count.
    for (let part = values - 1; part >= 0; part--) {
      const value = sealed.subarray(
        part * kvValueBytesMax,
        (part + 1) * kvValueBytesMax,
      );
      if (!draft.batch.fits(1, value.length)) yield draft.take();
      draft.batch.set(
        part === 0 ? blockKey(first) : blockPartKey(first, part),
        value,
      );
    }
    const block = { first, last, values, bytes, checksum: sealOf(sealed) };
    blocks.push(block);
    draft.endAt(last, block);
    start = end;
  }
}

function deleteBlock({ first, values }: BlockPlace, batch: KvBatch): void {
  batch.delete(blockKey(first));
  for (let part = 1; part < values; part++) {
    batch.delete(blockPartKey(first, part));
  }
}
