/**
 * Keeps the age of a lag whose cursors stand still. A router counts an age from its own first measurement, so a
 * restart or a moved partition would otherwise make an old lag look new.
 */
import type { Clock } from "../../../base/clock.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { oldLagMs } from "../../../core/monitoring/limits.ts";
import { storedCursor } from "./start_cursors.ts";
import type { VersionNotes } from "./version_notes.ts";

export interface LagNote {
  readonly sinceMs: number;
  readonly partitions: readonly number[];
  /** A digest of their cursors. The note counts until one of them moves. */
  readonly cursors: string;
}

interface Source {
  readonly stage: StageName;
  readonly sourceId: string;
}

export class StandingLags {
  readonly #state: State;
  readonly #notes: VersionNotes<LagNote>;
  readonly #clock: Clock;
  /** The cursors at the last measurement of an old lag. A source that catches up needs no note. */
  readonly #seen = new WeakMap<Source, string>();

  constructor(state: State, notes: VersionNotes<LagNote>, clock: Clock) {
    this.#state = state;
    this.#notes = notes;
    this.#clock = clock;
  }

  /** Notes a measurement of these partitions, and returns the whole age of their lag. */
  add(
    source: Source,
    partitions: readonly number[],
    { amount, ageMs }: Pick<Lag, "amount" | "ageMs">,
  ): number {
    const note = this.#notes.get(source.stage);
    if (!note || note.cursors !== this.#cursorsOf(source, note.partitions)) {
      if (ageMs > oldLagMs) this.#keep(source, partitions, ageMs);
      return ageMs;
    }
    const own = new Set(partitions);
    const noted = new Set(note.partitions);
    if (amount === 0 && own.isSupersetOf(noted)) {
      this.#notes.set(source.stage, undefined);
    }
    if (amount === 0 || own.isDisjointFrom(noted)) return ageMs;
    return Math.max(ageMs, Math.round(this.#clock.nowMs() - note.sinceMs));
  }

  #keep(source: Source, partitions: readonly number[], ageMs: number): void {
    const cursors = this.#cursorsOf(source, partitions);
    if (this.#seen.get(source) === cursors) {
      const sinceMs = this.#clock.nowMs() - ageMs;
      this.#notes.set(source.stage, { sinceMs, partitions, cursors });
    }
    this.#seen.set(source, cursors);
  }

  #cursorsOf({ sourceId }: Source, partitions: readonly number[]): string {
    return digest(
      partitions.map((partition) =>
        storedCursor(this.#state, sourceId, partition)?.cursor ?? ""
      ),
    );
  }
}
