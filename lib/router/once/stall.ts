// Pure: no I/O, no clock, no randomness.
/** Decides when a run gives up: it has trouble, and no record moves. */
import type { Failure } from "../../core/flow/failure.ts";
import { lastingTroubleMs } from "./limits.ts";

/** Why a stage waits. */
export interface Trouble extends Failure {
  readonly stageId: string;
}

/** These last until someone changes the pipeline, a file or a server. */
const lastingCodes: ReadonlySet<string> = new Set([
  "FAILED_PRECONDITION",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
  "UNIMPLEMENTED",
]);

/** A router waits for an operator at a gap, and at the limit of dead letters. That is impossible while a run has the data directory. */
export function isLasting({ code, problem }: Failure): boolean {
  return problem?.kind === "gap" || problem?.kind === "dead_letters_full" ||
    lastingCodes.has(code);
}

export class Stall {
  readonly #waitMs: number;
  #progress = 0;
  /** The time with trouble since the last progress. A retry hides a trouble for a moment, and does not reset it. */
  #troubledMs = 0;
  #lastingMs = 0;

  constructor(waitMs: number) {
    this.#waitMs = waitMs;
  }

  /**
   * `progress` rises with each record that passes a stage. A call takes `callMs`, with its wait for a rate.
   * Returns the trouble that ends the run.
   */
  observe(
    elapsedMs: number,
    progress: number,
    troubles: readonly Trouble[],
    callMs = 0,
  ): Trouble | undefined {
    if (progress !== this.#progress) {
      this.#progress = progress;
      this.#troubledMs = this.#lastingMs = 0;
      return undefined;
    }
    const lasting = troubles.find(isLasting);
    if (troubles.length > 0) this.#troubledMs += elapsedMs;
    if (lasting) this.#lastingMs += elapsedMs;
    if (lasting && this.#lastingMs >= lastingTroubleMs) return lasting;
    // A trouble stays until the next answer, so the call after a failure needs time to end.
    const patienceMs = this.#waitMs + 2 * callMs;
    return this.#troubledMs > patienceMs ? lasting ?? troubles[0] : undefined;
  }
}
