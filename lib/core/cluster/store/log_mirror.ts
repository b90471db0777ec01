/**
 * A copy of the durable data in memory, so that the Raft core can read without waiting. The store
 * updates it after each write, never before.
 */
import { invariant } from "../../../base/invariant.ts";
import { entriesBytes } from "../raft/entry_size.ts";
import { emptySnapshot, MemoryStorage } from "../raft/memory_storage.ts";
import type { Entry, HardState, Snapshot, StorageView } from "../raft/types.ts";
import { encodeManifest } from "./manifest.ts";
import type { StateRecord } from "./hard_state.ts";
import type { PersistJob, SnapshotManifest } from "./store.ts";

/** The log, the hard state and the manifest of the live snapshot. */
export class LogMirror {
  #storage: MemoryStorage;
  #bytes = 0;

  /** Starts empty, or with a snapshot. */
  constructor(manifest: SnapshotManifest | undefined) {
    this.#storage = new MemoryStorage(manifest && asSnapshot(manifest));
  }

  /** Starts with data from a disk. */
  static of(
    state: StateRecord,
    manifest: SnapshotManifest | undefined,
    entries: readonly Entry[],
  ): LogMirror {
    const { firstIndex, baseTerm: term, vote, commit } = state;
    const mirror = new LogMirror(undefined);
    if (firstIndex > 1) {
      const base = { ...emptySnapshot, index: firstIndex - 1, term };
      mirror.#storage = new MemoryStorage(base);
    }
    mirror.#replace(entries);
    if (manifest) mirror.saved(manifest, firstIndex);
    mirror.#storage.setHardState({ term: state.term, vote, commit });
    return mirror;
  }

  get view(): StorageView {
    return this.#storage;
  }

  /** Bytes of the entries, as counted in lib/core/cluster/raft. */
  get bytes(): number {
    return this.#bytes;
  }

  get hardState(): HardState {
    return this.#storage.initialState().hardState;
  }

  /** Index of the live snapshot; 0 if there is none. */
  get snapshotIndex(): number {
    return this.#storage.initialState().applied;
  }

  /** The entries from `lo` up to but not including `hi`, of any size. */
  entries(lo: number, hi: number): readonly Entry[] {
    return lo < hi ? this.#storage.entries(lo, hi, Infinity) : [];
  }

  /** Checks a job for errors that only a bug can cause. */
  check({ hardState, entries, snapshot }: PersistJob): void {
    const base = snapshot?.index ?? this.#storage.lastIndex();
    const first = entries[0]?.index ?? base + 1;
    invariant(
      snapshot === undefined || snapshot.index > this.snapshotIndex,
      "the snapshot to install is older than the live one",
    );
    invariant(
      first <= base + 1 && first > (snapshot?.index ?? this.#firstIndex() - 1),
      "entries to store leave a gap, or come before the first index",
    );
    invariant(
      entries.every(({ index }, place) => index === first + place),
      "entries to store are out of order",
    );
    const last = entries.length > 0 ? first + entries.length - 1 : base;
    const { term, commit } = hardState ?? this.hardState;
    invariant(
      commit <= last,
      "the commit index to store is past the end of the log",
    );
    let before = snapshot ? snapshot.term : this.#storage.term(first - 1);
    for (const entry of entries) {
      invariant(
        entry.term >= before && entry.term <= term,
        "the term of an entry to store matches neither the previous entry nor the current term",
      );
      before = entry.term;
    }
  }

  apply({ hardState, entries, snapshot }: PersistJob): void {
    if (snapshot) this.#install(snapshot);
    this.#replace(entries);
    if (hardState) this.#storage.setHardState(hardState);
  }

  /** Checks a snapshot of the own state machine for errors that only a bug can cause. */
  checkSaved(
    { index, term }: Pick<SnapshotManifest, "index" | "term">,
    firstIndex: number,
  ): void {
    // The write of the commit index may still wait. An applied entry is committed anyway.
    invariant(
      index <= this.#storage.lastIndex() &&
        term === this.#storage.term(index) && firstIndex <= index + 1,
      "the snapshot to save does not match the log",
    );
  }

  /** Activates a snapshot of the own state machine. The log then starts at `firstIndex`. */
  saved(manifest: SnapshotManifest, firstIndex: number): void {
    const dropped = this.entries(this.#firstIndex(), firstIndex);
    this.#bytes -= entriesBytes(dropped);
    const { index, confState } = manifest;
    this.#storage.createSnapshot(index, confState, encodeManifest(manifest));
    this.#storage.compact(firstIndex - 1);
    this.#commitTo(index);
  }

  #firstIndex(): number {
    return this.#storage.firstIndex();
  }

  #install(manifest: SnapshotManifest): void {
    this.#storage.applySnapshot(asSnapshot(manifest));
    this.#bytes = 0;
    this.#commitTo(manifest.index);
  }

  /** Everything in a snapshot is committed. */
  #commitTo(index: number): void {
    if (this.hardState.commit >= index) return;
    this.#storage.setHardState({ ...this.hardState, commit: index });
  }

  #replace(entries: readonly Entry[]): void {
    const end = this.#storage.lastIndex() + 1;
    const replaced = this.entries(entries[0]?.index ?? end, end);
    this.#bytes += entriesBytes(entries) - entriesBytes(replaced);
    this.#storage.append(entries);
  }
}

function asSnapshot(manifest: SnapshotManifest): Snapshot {
  const { index, term, confState } = manifest;
  return { index, term, confState, data: encodeManifest(manifest) };
}
