/**
 * Applies committed entries to the state, in order. It works in short slices, so that heartbeats
 * stay on time. Callers get their answer once their entry is applied. If the log has grown long,
 * the state is written as a snapshot.
 */
import type { Clock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { RaftNode } from "../raft/node.ts";
import type { ConfState, Entry, Snapshot } from "../raft/types.ts";
import { decodeManifest } from "../store/manifest.ts";
import { StorageError } from "../store/storage_error.ts";
import type { RaftStore } from "../store/store.ts";
import type { Proposals } from "./proposals.ts";
import type { Replicated } from "./replicated.ts";
import type { ConsensusSettings } from "./settings.ts";
import { isSnapshotDue } from "./snapshot_due.ts";

/** Time to apply entries before other work gets its turn. */
const applySliceMs = 2;
/**
 * Requests that are answered before other work gets its turn. If all answers of a commit left
 * together, their callers would return together, and callers, leader and disks would work in turns.
 */
export const applySliceAnswers = 16;

/** The parts of the driver that an applier uses. */
export interface ApplierParts<Event> {
  readonly clock: Clock;
  readonly store: RaftStore;
  readonly replicated: Replicated<Event>;
  readonly settings: ConsensusSettings;
  readonly onApplied: (
    index: number,
    events: readonly Event[],
    replaced: boolean,
  ) => void;
  /** Called when the members have changed. */
  readonly onMembers: () => void;
}

/** Number of entries between two checks whether the slice is over. */
const entriesPerLook = 8;
const noBytes = new Uint8Array(0);

/** Applies the committed entries of one node. */
export class Applier<Event> {
  readonly #node: RaftNode;
  readonly #parts: ApplierParts<Event>;
  readonly #proposals: Proposals;
  #batches: (readonly Entry[])[] = [];
  /** Position in the first batch. */
  #at = 0;
  #applied: number;
  /** The membership at index `#applied`. */
  #confState: ConfState;
  #saving = false;
  /**
   * Bytes of log that the last snapshot left. Only bytes added since then count towards the next
   * one.
   */
  #logBytesKept = 0;
  #savedAtMs: number;

  constructor(
    node: RaftNode,
    parts: ApplierParts<Event>,
    proposals: Proposals,
  ) {
    this.#node = node;
    this.#parts = parts;
    this.#proposals = proposals;
    const { applied, confState } = parts.store.view.initialState();
    this.#applied = applied;
    this.#confState = confState;
    this.#savedAtMs = parts.clock.monotonicMs();
  }

  /** Index of the last entry in the state. */
  get applied(): number {
    return this.#applied;
  }

  push(entries: readonly Entry[]): void {
    if (entries.length > 0) this.#batches.push(entries);
  }

  /** Applies entries for a short time. Returns true if more are left. */
  slice(): boolean {
    const { clock } = this.#parts;
    const untilMs = clock.monotonicMs() + applySliceMs;
    const before = this.#applied;
    const waiting = this.#proposals.size;
    while (this.#batches.length > 0) {
      this.#applySome(this.#batches[0]!);
      if (waiting - this.#proposals.size >= applySliceAnswers) break;
      if (clock.monotonicMs() >= untilMs) break;
    }
    if (this.#applied > before) this.#node.applied(this.#applied);
    return this.#batches.length > 0;
  }

  /**
   * Called when `snapshot` has replaced the state. It contains all entries that were queued up to
   * there.
   */
  restored(snapshot: Snapshot): void {
    this.#batches = [];
    this.#at = 0;
    this.#applied = snapshot.index;
    this.#confState = snapshot.confState;
    const { replicated } = this.#parts;
    this.#proposals.settleApplied(
      snapshot.index,
      (request) => replicated.answerTo(request),
    );
  }

  /** Writes a snapshot in the background if the log is long enough. */
  saveSnapshot(fail: (error: unknown) => void): void {
    const { clock, store, settings, replicated } = this.#parts;
    const { view } = store;
    const last = view.snapshot();
    if (this.#saving || this.#applied <= (last?.index ?? 0)) return;
    const growth = {
      addedBytes: store.logBytes - this.#logBytesKept,
      elapsedMs: clock.monotonicMs() - this.#savedAtMs,
      snapshotBytes: () => last?.index ? decodeManifest(last.data).bytes : 0,
    };
    if (!isSnapshotDue(growth, settings.snapshotLogBytes)) return;
    this.#saving = true;
    const index = this.#applied;
    store.saveSnapshot(
      { index, term: view.term(index), confState: this.#confState },
      replicated.snapshot(),
      this.#tailStart(index),
    ).catch((error) => {
      // A newer snapshot from the leader has arrived meanwhile.
      const overtaken = error instanceof ConveyorError &&
        error.code === Code.Aborted && !(error instanceof StorageError);
      if (!overtaken) throw error;
    }).then(() => {
      this.#logBytesKept = store.logBytes;
      this.#savedAtMs = clock.monotonicMs();
      this.#saving = false;
    }).catch(fail);
  }

  /**
   * The first index to keep in the log behind a snapshot at `index`. Both the number and the bytes
   * of these entries are limited.
   */
  #tailStart(index: number): number {
    const { store: { view }, settings } = this.#parts;
    const first = Math.max(
      view.firstIndex(),
      index - settings.logTailEntries + 1,
    );
    let start = index + 1;
    let bytes = 0;
    while (start > first) {
      bytes += view.entries(start - 1, start, 0)[0]!.data.length;
      if (bytes > settings.snapshotLogBytes / 2) break;
      start--;
    }
    return start;
  }

  #applySome(batch: readonly Entry[]): void {
    const end = Math.min(batch.length, this.#at + entriesPerLook);
    while (this.#at < end) this.#applyOne(batch[this.#at++]!);
    if (this.#at < batch.length) return;
    this.#batches.shift();
    this.#at = 0;
  }

  #applyOne(entry: Entry): void {
    const { replicated, onApplied, onMembers } = this.#parts;
    const applied = replicated.apply(entry);
    this.#applied = entry.index;
    const { index } = entry;
    switch (applied.kind) {
      case "command":
        this.#proposals.settle(applied.request, {
          index,
          answer: applied.answer,
        });
        onApplied(index, applied.events, applied.replaced);
        return;
      case "membership":
        this.#confState = this.#node.applyConfChange(applied.change);
        onMembers();
        if (applied.request !== undefined) {
          this.#proposals.settle(applied.request, { index, answer: noBytes });
        }
        return;
      case "unreadable":
        throw applied.error;
      case "nothing":
        return;
      default:
        applied satisfies never;
    }
  }
}
