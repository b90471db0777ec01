/**
 * Ids of dead letters: the time in ms, a counter and the node, in hex of fixed length. As text they
 * sort by time. They rise even if the clock is set back, so a client that reads page by page misses
 * none.
 */

const idPattern = /^([0-9a-f]{12})-([0-9a-f]{6})-(\d+)$/;
const perMsMax = 0xff_ffff;

/** The time in an id, in ms since 1970. Undefined if it is not such an id. */
export function namedAtMs(id: string): number | undefined {
  const [, ms] = idPattern.exec(id) ?? [];
  return ms === undefined ? undefined : parseInt(ms, 16);
}

/** A sidecar ends its ids with a random number from here on, in place of a node id. */
export const firstSidecarNumber = 2 ** 52;

export function isNamedBySidecar(id: string): boolean {
  return Number(id.slice(id.lastIndexOf("-") + 1)) >= firstSidecarNumber;
}

/** Creates the ids for one node, or for another process that names its own dead letters. */
export class LetterIds {
  readonly #nodeId: number;
  #ms = 0;
  #number = 0;

  /** New ids come after `last`, the highest known one. */
  constructor(nodeId: number, last: string | undefined) {
    this.#nodeId = nodeId;
    const [, ms, number] = idPattern.exec(last ?? "") ?? [];
    if (ms === undefined || number === undefined) return;
    this.#ms = parseInt(ms, 16);
    this.#number = parseInt(number, 16);
  }

  next(nowMs: number): string {
    if (nowMs > this.#ms) {
      this.#ms = Math.floor(nowMs);
      this.#number = 0;
    } else if (++this.#number > perMsMax) {
      this.#ms++;
      this.#number = 0;
    }
    return `${hex(this.#ms, 12)}-${hex(this.#number, 6)}-${this.#nodeId}`;
  }
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
