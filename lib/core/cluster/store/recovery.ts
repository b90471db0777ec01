/**
 * Reads and checks a whole store at the start: every checksum, the log (no gaps, terms never fall),
 * the snapshot against its manifest, and everything against the state. Deno KV notices neither a
 * flipped bit nor a cut write-ahead log. Any mismatch is refused with a message that says what and
 * where. Nothing is deleted on a guess, as data that looks valid may still not be what was
 * acknowledged. Only the rest of interrupted writes and deletes, by the state, is deleted.
 */
import { messageOf } from "../../../base/errors.ts";
import type { Entry } from "../raft/types.ts";
import { checkOwner, decodeIdentity, type IdentityRecord } from "./identity.ts";
import type { Kv, KvEntry } from "./kv.ts";
import { identityKey, stateKey } from "./kv_keys.ts";
import type { BlockPlace } from "./kv_log.ts";
import { bytesOf, RecordError } from "./record.ts";
import { LogRecovery } from "./recovery_log.ts";
import { SnapshotRecovery } from "./recovery_snapshot.ts";
import {
  decodeState,
  isEmptyingMark,
  isSetUpMark,
  type StateRecord,
} from "./hard_state.ts";
import { StorageError } from "./storage_error.ts";
import type { NodeIdentity, SnapshotManifest } from "./store.ts";

/** The contents of an existing store. */
export interface Recovered {
  readonly kind: "whole";
  readonly identity: IdentityRecord;
  readonly state: StateRecord;
  /** Versionstamp of the state. */
  readonly stamp: string;
  readonly entries: readonly Entry[];
  /** Includes blocks before the first index, which a snapshot has replaced. */
  readonly blocks: BlockPlace[];
  /** The live snapshot, with the number of parts of each chunk. */
  readonly snapshot: RecoveredSnapshot | undefined;
  /** The rest of interrupted writes and deletes. */
  readonly leftovers: readonly Deno.KvKey[];
}

export interface RecoveredSnapshot {
  readonly id: number;
  readonly manifest: SnapshotManifest;
  readonly parts: number[];
}

/** A store whose creation was not finished. */
export interface Unset {
  readonly kind: "new";
  /** Set if the store is being emptied, and keeps this identity. */
  readonly owner?: IdentityRecord;
  /** Versionstamp of the mark from the interrupted creation, if any. */
  readonly stamp: string | null;
  /** To be deleted before the creation. */
  readonly leftovers: readonly Deno.KvKey[];
}

/** Reads the KV at `place`. StorageError if it belongs to another node or is damaged. */
export async function recover(
  kv: Kv,
  place: string,
  identity: NodeIdentity,
): Promise<Recovered | Unset> {
  let at = "it";
  try {
    const written = await read(kv, identityKey);
    if (written.versionstamp === null) return await unset(kv);
    at = "its identity";
    const owner = decodeIdentity(place, bytesOf(written.value));
    checkOwner(place, owner, identity);
    at = "its state";
    const stored = await read(kv, stateKey);
    if (stored.versionstamp === null) throw new RecordError("is missing");
    if (isEmptyingMark(bytesOf(stored.value))) {
      const keys = await Array.fromAsync(readAll(kv), ({ key }) => key);
      const leftovers = keys.filter(([room]) => room !== "m");
      return { kind: "new", owner, stamp: stored.versionstamp, leftovers };
    }
    const state = decodeState(bytesOf(stored.value));
    const log = new LogRecovery(state);
    const snapshot = new SnapshotRecovery(state);
    for await (const entry of readAll(kv)) {
      at = Deno.inspect(entry.key);
      take(entry, log, snapshot);
    }
    at = "the log";
    log.finish();
    at = "the snapshot";
    const live = snapshot.finish(log);
    return {
      kind: "whole",
      identity: owner,
      state,
      stamp: stored.versionstamp,
      entries: log.entries,
      blocks: log.blocks,
      snapshot: live,
      leftovers: [...log.leftovers, ...snapshot.leftovers],
    };
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    throw corrupt(place, `${at} ${error.message}`, error);
  }
}

/** The error for a damaged store. */
export function corrupt(
  place: string,
  what: string,
  cause?: unknown,
): StorageError {
  return new StorageError(
    "corrupt",
    `Cannot use ${place}: ${what}; restore a copy of the directory. Without a copy, ` +
      "remove it; in a cluster, let the node join again under a new node id",
    cause,
  );
}

/** The error for a sound store that has lost acknowledged commits. */
export function lostChanges(place: string, what: string): StorageError {
  return new StorageError(
    "corrupt",
    `Cannot use ${place}: ${what}; restore the missing files. If they are lost: in a ` +
      "cluster, remove the directory and let the node join again under a new node id; a " +
      'single router starts without the lost changes when you remove "opened" and ' +
      '"raft.mark"',
  );
}

function take(
  entry: KvEntry,
  log: LogRecovery,
  snapshot: SnapshotRecovery,
): void {
  const [room, ...path] = entry.key;
  const numbers = path.every((part) => typeof part === "number");
  if (room === "l" && numbers) return log.take(entry, path);
  if (room === "s" && numbers) return snapshot.take(entry, path);
  if (room !== "m" || (path[0] !== "id" && path[0] !== "hs")) {
    throw new RecordError("is not a key of a store");
  }
}

/** A store without identity: it is empty, or its creation was interrupted. */
async function unset(kv: Kv): Promise<Unset> {
  const { value, versionstamp: stamp } = await read(kv, stateKey);
  const leftovers: Deno.KvKey[] = [];
  for await (const { key } of readAll(kv)) {
    if (!isStateKey(key)) leftovers.push(key);
  }
  const begun = stamp !== null && isSetUpMark(bytesOf(value));
  if (!begun && (stamp !== null || leftovers.length > 0)) {
    throw new RecordError("has lost its identity");
  }
  return { kind: "new", stamp, leftovers };
}

function isStateKey(key: Deno.KvKey): boolean {
  return key.length === stateKey.length &&
    key.every((part, at) => part === stateKey[at]);
}

async function read(kv: Kv, key: Deno.KvKey): Promise<KvEntry> {
  try {
    return await kv.get(key);
  } catch (error) {
    throw unreadable(error);
  }
}

async function* readAll(kv: Kv): AsyncIterable<KvEntry> {
  try {
    yield* kv.list({ prefix: [] });
  } catch (error) {
    throw unreadable(error);
  }
}

function unreadable(error: unknown): RecordError {
  return new RecordError(`cannot be read: ${messageOf(error)}`);
}
