/**
 * The store on Deno KV. Each commit is checked against other writers. All waiting jobs go to the
 * disk in one commit, and snapshots are written in small steps between them. It does not use files
 * or clocks directly (open_kv_store.ts does), so simulations can run it on their own KV.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import type { Snapshot, StorageView } from "../raft/types.ts";
import type { Scheduler } from "../../../base/scheduler.ts";
import { encodeIdentity, storeFormat } from "./identity.ts";
import type { Kv } from "./kv.ts";
import type { KvChunks } from "./kv_chunks.ts";
import type { CommitQueue } from "./commit_queue.ts";
import type { KvLog, NumberedSnapshot } from "./kv_log.ts";
import type { LogMirror } from "./log_mirror.ts";
import { sameSnapshot } from "./manifest.ts";
import { merge, mergeable } from "./merged_job.ts";
import { Pace } from "./pace.ts";
import { RecordError } from "./record.ts";
import { corrupt } from "./recovery.ts";
import { SnapshotInbox } from "./snapshot_inbox.ts";
import { storeChunks } from "./snapshot_store.ts";
import { StorageError } from "./storage_error.ts";
import { checkOpen, checkReadable, overtaken } from "./store_refusals.ts";
import type {
  NodeIdentity,
  PersistJob,
  RaftStore,
  SnapshotManifest,
  SnapshotReceiver,
} from "./store.ts";

/** The contents of the KV, and the parts of the store. */
export interface KvStoreParts {
  readonly kv: Kv;
  /** Name of the store in messages. */
  readonly place: string;
  readonly identity: NodeIdentity;
  readonly incarnation: number;
  readonly storeId: string;
  readonly queue: CommitQueue;
  readonly log: KvLog;
  readonly chunks: KvChunks;
  readonly mirror: LogMirror;
  readonly live: NumberedSnapshot | undefined;
  readonly scheduler: Scheduler;
}

/** A waiting job. */
interface Waiting {
  readonly job: PersistJob;
  readonly snapshot: NumberedSnapshot | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class KvStore implements RaftStore {
  readonly #parts: KvStoreParts;
  readonly #inbox: SnapshotInbox;
  readonly #background = new Set<Promise<void>>();
  #live: NumberedSnapshot | undefined;
  /** The first snapshot of a recovered cluster, and the identity that comes with it. */
  #staged: (NumberedSnapshot & { readonly owner: NodeIdentity }) | undefined;
  #waiting: Waiting[] = [];
  /** Whether the waiting jobs have requested a turn. */
  #turnAsked = false;
  #saving = false;
  #closing: Promise<void> | undefined;

  constructor(parts: KvStoreParts) {
    this.#parts = parts;
    this.#live = parts.live;
    this.#inbox = new SnapshotInbox(parts.chunks);
    this.#later(this.#dropBlocks());
  }

  get identity(): NodeIdentity {
    return this.#parts.identity;
  }

  get incarnation(): number {
    return this.#parts.incarnation;
  }

  get storeId(): string {
    return this.#parts.storeId;
  }

  get view(): StorageView {
    return this.#parts.mirror.view;
  }

  get logBytes(): number {
    return this.#parts.mirror.bytes;
  }

  persist(job: PersistJob): Promise<void> {
    return new Promise((resolve, reject) => {
      checkOpen(this.#closing !== undefined);
      const manifest = job.snapshot;
      // Taken out now, as the inbox may need the room while the job waits.
      const staged = this.#staged;
      const snapshot = manifest &&
        (staged && sameSnapshot(staged.manifest, manifest)
          ? staged
          : { id: this.#inbox.take(manifest), manifest });
      this.#waiting.push({ job, snapshot, resolve, reject });
      this.#askTurn();
    });
  }

  async saveSnapshot(
    at: Pick<Snapshot, "index" | "term" | "confState">,
    chunks: Iterable<Uint8Array>,
    firstIndex: number,
  ): Promise<SnapshotManifest> {
    checkOpen(this.#closing !== undefined);
    invariant(!this.#saving, "two snapshots are saved at the same time");
    this.#saving = true;
    try {
      const { queue, chunks: snapshots, scheduler } = this.#parts;
      const id = snapshots.next();
      const tally = await storeChunks(
        snapshots,
        id,
        chunks,
        new Pace(scheduler),
      );
      const manifest = tally.manifest(at);
      await queue.run("slow", () => this.#switch({ id, manifest }, firstIndex));
      return manifest;
    } finally {
      this.#saving = false;
    }
  }

  /** Stores a snapshot for `persist`. The commit that installs it gives the store to another cluster. */
  async stageAs(
    clusterId: string,
    chunks: Iterable<Uint8Array>,
    at: Pick<Snapshot, "index" | "term" | "confState">,
  ): Promise<SnapshotManifest> {
    const { chunks: snapshots, incarnation, storeId } = this.#parts;
    const id = snapshots.next(), owner = { ...this.identity, clusterId };
    const manifest = (await storeChunks(snapshots, id, chunks)).manifest(at);
    const record = { ...owner, format: storeFormat, incarnation, storeId };
    this.#staged = { id, manifest, owner, identity: encodeIdentity(record) };
    return manifest;
  }

  async *readSnapshot(
    manifest: SnapshotManifest,
    chunk: number = 0,
  ): AsyncIterable<Uint8Array> {
    checkOpen(this.#closing !== undefined);
    checkReadable(manifest, chunk, this.#live?.manifest);
    const { chunks, place } = this.#parts;
    try {
      yield* chunks.read(this.#live!.id, chunk, manifest.chunks);
    } catch (error) {
      if (!(error instanceof RecordError)) throw error;
      throw corrupt(
        place,
        `snapshot ${manifest.index} ${error.message}`,
        error,
      );
    }
  }

  // deno-lint-ignore require-await -- errors must become rejections
  async receiveSnapshot(manifest: SnapshotManifest): Promise<SnapshotReceiver> {
    checkOpen(this.#closing !== undefined);
    return this.#inbox.receive(manifest);
  }

  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { kv, queue, chunks } = this.#parts;
    await queue.idle();
    chunks.close();
    await queue.close();
    await Promise.all(this.#background);
    kv.close();
  }

  #askTurn(): void {
    if (this.#turnAsked) return;
    this.#turnAsked = true;
    this.#parts.queue.run("urgent", () => this.#writeWaiting()).catch(
      (error) => {
        // The queue has failed, so all waiting jobs fail.
        for (const { reject } of this.#waiting) reject(error);
        this.#waiting = [];
        this.#turnAsked = false;
      },
    );
  }

  async #writeWaiting(): Promise<void> {
    this.#turnAsked = false;
    const count = mergeable(this.#waiting.map(({ job }) => job));
    const taken = this.#waiting.splice(0, count);
    if (this.#waiting.length > 0) this.#askTurn();
    try {
      const job = merge(taken.map(({ job }) => job));
      await this.#write(job, taken[0]!.snapshot);
      for (const { resolve } of taken) resolve();
    } catch (error) {
      for (const { reject } of taken) reject(error);
    }
  }

  async #write(
    job: PersistJob,
    snapshot: NumberedSnapshot | undefined,
  ): Promise<void> {
    const { log, mirror } = this.#parts;
    mirror.check(job);
    await log.write(job, snapshot);
    mirror.apply(job);
    if (!snapshot) return;
    if (snapshot === this.#staged) {
      Object.assign(this.identity, this.#staged.owner);
    }
    this.#replaceLive(snapshot);
  }

  /** Activates a saved snapshot. */
  async #switch(snapshot: NumberedSnapshot, firstIndex: number): Promise<void> {
    const { chunks, log, mirror } = this.#parts;
    const { index } = snapshot.manifest;
    if (index <= mirror.snapshotIndex) {
      this.#later(chunks.drop(snapshot.id));
      throw overtaken(index, mirror.snapshotIndex);
    }
    mirror.checkSaved(snapshot.manifest, firstIndex);
    const from = Math.max(firstIndex, mirror.view.firstIndex());
    await log.saved(snapshot, from);
    mirror.saved(snapshot.manifest, from);
    this.#replaceLive(snapshot);
  }

  /** Deletes data that the new live snapshot replaces. */
  #replaceLive(snapshot: NumberedSnapshot): void {
    const before = this.#live;
    this.#live = snapshot;
    if (before) this.#later(this.#parts.chunks.drop(before.id));
    this.#later(this.#inbox.dropTo(snapshot.manifest.index));
    this.#later(this.#dropBlocks());
  }

  async #dropBlocks(): Promise<void> {
    const { queue, log, scheduler } = this.#parts;
    const pace = new Pace(scheduler);
    while (await queue.run("slow", () => log.dropSome())) await pace.step();
  }

  /** Runs work that no caller waits for. Errors are reported elsewhere. */
  #later(work: Promise<void>): void {
    const done = work.catch((error) => {
      if (error instanceof StorageError) return;
      if (
        error instanceof ConveyorError &&
        error.code === Code.FailedPrecondition
      ) return;
      throw error;
    }).finally(() => this.#background.delete(done));
    this.#background.add(done);
  }
}
