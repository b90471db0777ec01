/**
 * Tests a server when no ordinary record can, because the failing record is the last one, or holds up the rest of its
 * key. A probe runs a record and drops the result. If 5 always fails, and all records have the same key:
 *
 *   5 fails, 4 passes.   4 is the witness: it has passed before, so it overtakes nothing when an outage ends.
 *   5 fails, 6 passes.   The stage has lent 6. The server can have 4 in a cache, so a new record is the better proof.
 *   5 fails.             It becomes a dead letter, and 6 runs in its turn.
 *
 * A probe repeats a request, and can overtake 5 if an outage has just ended. So a function gets probes only if it
 * merely reads, or if its stage has `replaces_by: nothing`. The stage no longer holds a witness, and cannot repair its
 * late write. So a request that replaces, such as a PUT, is never a witness.
 */
import { BatchView } from "../../../data/batch_view.ts";
import { lentProbeRounds, witnessPassesMax } from "../limits.ts";
import type { Steering } from "../../network_protocol.ts";
import type { Effect } from "../../../records/pipeline/types.ts";
import { type Job, jobAt } from "./jobs.ts";

/** A job, and a batch that begins with its record. */
export interface JobRecord {
  readonly job: Job;
  readonly batch: BatchView;
}

export interface ProbePorts {
  readonly ask: Steering;
  readonly run: (probe: JobRecord, isLent: boolean) => Promise<void>;
  readonly effect: Effect;
}

interface Search {
  /** The number of records behind the suspect that have proved nothing. */
  skipped: number;
  rounds: number;
  /** True if the latest probe has passed. */
  isUp: boolean;
}

export class Probes {
  /** The latest record that a server has served. No newer record of its key has run. */
  #witness: JobRecord | undefined;
  #witnessPasses = 0;
  readonly #searches: WeakMap<Job, Search> = new WeakMap();

  /** Notes the end of an ordinary run. */
  ended(record: JobRecord): void {
    const { result, servedBy, key } = record.job;
    if (!result) return;
    if (servedBy?.length) {
      this.#witness = record;
      this.#witnessPasses = 0;
    } else if (key !== "" && key === this.#witness?.job.key) {
      this.#witness = undefined;
    }
  }

  /** Resolves with the job of a probe that has run. Undefined if no record may run now. */
  async run(
    suspect: Job,
    origin: string,
    { ask, run, effect }: ProbePorts,
  ): Promise<Job | undefined> {
    const search = this.#searches.get(suspect) ??
      { skipped: 0, rounds: 0, isUp: false };
    this.#searches.set(suspect, search);
    const { loan } = ask({ borrows: search.skipped });
    if (!loan) return undefined;
    if (effect !== "reads" && !loan.replacesNothing) return undefined;
    const { request } = loan;
    const witness = this.#witnessFor(origin, effect);
    // A witness can fail merely because it is a repeat. So some rounds do without it.
    const isTurn = search.rounds++ % lentProbeRounds === (witness ? 1 : 0);
    const batch = request && (search.isUp || isTurn)
      ? BatchView.ofRequest(Uint8Array.fromBase64(request))
      : witness;
    const probe = batch && { job: jobAt(batch, 0), batch };
    if (probe) await run(probe, batch !== witness);
    search.isUp = probe?.job.servedBy?.includes(origin) === true;
    if (batch === witness && probe?.job.result) this.#witnessPasses++;
    if (search.isUp) return probe?.job;
    if (!request) search.skipped = 0;
    else if (batch !== witness) search.skipped++;
    return probe?.job;
  }

  #witnessFor(
    origin: string,
    effect: Effect,
  ): BatchView | undefined {
    if (!this.#witness || this.#witnessPasses >= witnessPassesMax) return;
    const { job: { servedBy }, batch } = this.#witness;
    if (!servedBy?.includes(origin)) return undefined;
    const mayRepeat = effect === "reads" ||
      effect === "writes";
    return mayRepeat ? batch : undefined;
  }
}
