/**
 * Opens the store of a node in a KV. It reads and checks everything, and creates what is missing.
 * Then it writes to the state, which stops any other process that still uses the store.
 */
import { invariant } from "../../../base/invariant.ts";
import { dropWritesMax } from "../limits.ts";
import { type Scheduler, systemScheduler } from "../../../base/scheduler.ts";
import type { Kv } from "./kv.ts";
import { encodeIdentity, resolveIdentity, storeFormat } from "./identity.ts";
import { firstHardState, storeFirst } from "./first_snapshot.ts";
import { KvBatch } from "./kv_batch.ts";
import { KvChunks } from "./kv_chunks.ts";
import { identityKey, manifestKey, stateKey } from "./kv_keys.ts";
import { CommitQueue } from "./commit_queue.ts";
import { KvLog } from "./kv_log.ts";
import { KvStore } from "./kv_store.ts";
import { LogMirror } from "./log_mirror.ts";
import { encodeManifest } from "./manifest.ts";
import {
  lostChanges,
  recover,
  type Recovered,
  type Unset,
} from "./recovery.ts";
import {
  emptyingMark,
  emptyState,
  encodeState,
  setUpMark,
} from "./hard_state.ts";
import type { FirstSnapshot, NodeIdentity } from "./store.ts";
import type { Reached } from "./store_mark.ts";

/** Options of `openStore`. */
export interface OpenStoreOptions {
  readonly identity: NodeIdentity;
  /** First contents of a new store. @default empty, for a node that joins */
  readonly first?: FirstSnapshot;
  /** Name of the store in messages. @default "the store" */
  readonly place?: string;
  /** The known number of openings. If the store has less, it is an old copy. @default 0 */
  readonly incarnationSeen?: number;
  /**
   * Called with the last commit of the store before anything is changed. Throws to refuse the
   * store.
   */
  readonly check?: (found: Reached) => void;
  /** Called after each commit that changed the state. */
  readonly committed?: (reached: Reached) => void;
  /** Schedules the steps of slow work. @default the event loop of the process */
  readonly scheduler?: Scheduler;
}

/** Opens the store in `kv`, and closes `kv` with it. StorageError if it cannot be used. */
export async function openStore(
  kv: Kv,
  options: OpenStoreOptions,
): Promise<KvStore> {
  const place = options.place ?? "the store";
  const identity = resolveIdentity(options.identity);
  const scheduler = options.scheduler ?? systemScheduler;
  const seen = options.incarnationSeen ?? 0;
  let found = await recover(kv, place, identity);
  if (found.kind === "new") {
    if (seen > 0 && !found.owner) {
      throw lostChanges(place, `it is empty, but was opened ${seen} times`);
    }
    await setUp(kv, identity, options.first, found, scheduler);
    found = await recover(kv, place, identity);
  }
  invariant(
    found.kind === "whole",
    "the store no longer exists, although it was created",
  );
  const { incarnation, storeId } = found.identity;
  if (incarnation < seen) {
    const what =
      `it was opened ${seen} times, but knows of only ${incarnation}`;
    throw lostChanges(
      place,
      `${what}: raft.kv is an older copy, or raft.kv-wal was removed`,
    );
  }
  options.check?.({ storeId, incarnation, stamp: found.stamp });
  return await takeOver(kv, place, identity, found, scheduler, options);
}

/** Gives up the log and the snapshot of a closed store in one commit. The next opening deletes them. */
export async function emptyStore(kv: Kv): Promise<void> {
  await kv.atomic().set(stateKey, emptyingMark).commit();
}

/**
 * Writes the first contents of a new store. Until the last commit it does not count as created. The
 * first commit stops any other process that creates it, before anything of that process is deleted.
 */
async function setUp(
  kv: Kv,
  identity: NodeIdentity,
  first: FirstSnapshot | undefined,
  { stamp, leftovers, owner }: Unset,
  scheduler: Scheduler,
): Promise<void> {
  const queue = new CommitQueue(kv, stateKey, stamp);
  const mark = new KvBatch();
  mark.set(stateKey, owner ? emptyingMark : setUpMark);
  await queue.commit(mark);
  await deleteAll(queue, leftovers);
  const batch = new KvBatch();
  let state = emptyState;
  if (first && !owner) {
    const chunks = new KvChunks(kv, queue, scheduler, undefined);
    const id = chunks.next();
    const manifest = await storeFirst(chunks, id, first);
    state = {
      ...emptyState,
      ...firstHardState,
      firstIndex: manifest.index + 1,
      baseTerm: manifest.term,
      lastIndex: manifest.index,
      snapshotId: id,
    };
    batch.set(manifestKey(id), encodeManifest(manifest));
  }
  const format = storeFormat;
  batch.set(
    identityKey,
    encodeIdentity(
      owner ?? {
        ...identity,
        format,
        incarnation: 0,
        storeId: crypto.randomUUID(),
      },
    ),
  );
  batch.set(stateKey, encodeState(state));
  await queue.commit(batch);
}

/** Takes the store over, and deletes the rest of interrupted work. */
async function takeOver(
  kv: Kv,
  place: string,
  identity: NodeIdentity,
  found: Recovered,
  scheduler: Scheduler,
  { committed }: Pick<OpenStoreOptions, "committed">,
): Promise<KvStore> {
  const { state, snapshot } = found;
  const incarnation = found.identity.incarnation + 1;
  const storeId = found.identity.storeId || crypto.randomUUID();
  const format = storeFormat;
  const queue = new CommitQueue(
    kv,
    stateKey,
    found.stamp,
    (stamp) => committed?.({ storeId, incarnation, stamp }),
  );
  const batch = new KvBatch();
  batch.set(
    identityKey,
    encodeIdentity({ ...identity, format, incarnation, storeId }),
  );
  batch.set(stateKey, encodeState(state));
  await queue.commit(batch);
  // Only after the takeover: a commit of the previous owner might still have used it.
  await deleteAll(queue, found.leftovers);
  const mirror = LogMirror.of(state, snapshot?.manifest, found.entries);
  return new KvStore({
    kv,
    place,
    identity,
    incarnation,
    storeId,
    queue,
    log: new KvLog(queue, mirror, state, found.blocks),
    chunks: new KvChunks(kv, queue, scheduler, snapshot),
    mirror,
    live: snapshot,
    scheduler,
  });
}

async function deleteAll(
  queue: CommitQueue,
  keys: readonly Deno.KvKey[],
): Promise<void> {
  for (let at = 0; at < keys.length; at += dropWritesMax) {
    const batch = new KvBatch();
    for (const key of keys.slice(at, at + dropWritesMax)) batch.delete(key);
    await queue.commit(batch);
  }
}
