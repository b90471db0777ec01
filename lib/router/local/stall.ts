// Pure: no I/O, no clock, no randomness.
/** Decides when a run gives up: it has trouble, and no record moves. */
import type { Failure } from "../../records/flow/failure.ts";
import { lastingTroubleMs } from "../limits.ts";

/** Why a stage waits. */
export interface Trouble extends Failure {
  readonly stageId: string;
}

/** These last until someone changes the pipeline, a file or a server. */
const lastingCodes: ReadonlySet<string> = new Set([
  "FAILED_PRECONDITION",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
]);

/** Nobody can replay or discard dead letters while a run has the data directory. */
export function isFullOfLetters({ message }: Failure): boolean {
  return message.includes("Cannot store another dead letter");
}

export function isLasting(failure: Failure): boolean {
  const { code, message } = failure;
  if (isFullOfLetters(failure)) return true;
  // A router retries a connector without its library, because someone can install it meanwhile.
  return lastingCodes.has(code) || message.includes("library is not installed");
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

  /** `progress` rises with each record that passes a stage. Returns the trouble that ends the run. */
  observe(
    elapsedMs: number,
    progress: number,
    troubles: readonly Trouble[],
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
    return this.#troubledMs > this.#waitMs ? lasting ?? troubles[0] : undefined;
  }
}
