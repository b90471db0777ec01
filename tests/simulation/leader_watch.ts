/**
 * Checks the duties of a running leader. It is never silent for long, whatever its disk does. If a
 * hand-over of its lead fails, it accepts proposals again.
 */
import type { ConsensusSettings } from "../../lib/core/cluster/consensus/settings.ts";
import type { Status } from "../../lib/core/cluster/raft/types.ts";

/** The slowest clock runs at four fifths of the normal speed. */
const slowestClock = 0.8;
const heartbeatsMissedMax = 5;
/** How many election timeouts a hand-over may take. The leader gives up after one. */
const transferTimeoutsMax = 2;

/** A leader in one term. */
interface Lead {
  readonly term: number;
  readonly sinceMs: number;
  readonly transferee: number;
  readonly transferSinceMs: number;
}

export class LeaderWatch {
  readonly #silentMsMax: number;
  readonly #transferMsMax: number;
  readonly #leads = new Map<number, Lead>();
  readonly #sentMs = new Map<number, number>();

  constructor({ tickMs, heartbeatTicks, electionTicks }: ConsensusSettings) {
    this.#silentMsMax = heartbeatsMissedMax * heartbeatTicks * tickMs /
      slowestClock;
    this.#transferMsMax = transferTimeoutsMax * electionTicks * tickMs /
      slowestClock;
  }

  /** Records that a node has sent messages. */
  sent(node: number, nowMs: number): void {
    this.#sentMs.set(node, nowMs);
  }

  /** Checks a node that has run without a pause since `runsSinceMs`. Returns the fault, if there is one. */
  observed(
    node: number,
    { role, term, leadTransferee }: Status,
    nowMs: number,
    runsSinceMs: number,
  ): string | undefined {
    if (role !== "leader") {
      this.#leads.delete(node);
      return undefined;
    }
    const before = this.#leads.get(node);
    const same = before?.term === term ? before : undefined;
    const transfers = same?.transferee === leadTransferee;
    const lead = same && transfers ? same : {
      term,
      sinceMs: same?.sinceMs ?? nowMs,
      transferee: leadTransferee,
      transferSinceMs: nowMs,
    };
    this.#leads.set(node, lead);
    const spoke = Math.max(
      this.#sentMs.get(node) ?? 0,
      lead.sinceMs,
      runsSinceMs,
    );
    if (nowMs - spoke > this.#silentMsMax) {
      return `node ${node} leads and is silent for ${
        Math.round(nowMs - spoke)
      } ms`;
    }
    const asked = Math.max(lead.transferSinceMs, runsSinceMs);
    return leadTransferee !== 0 && nowMs - asked > this.#transferMsMax
      ? `node ${node} waits for ${
        Math.round(nowMs - asked)
      } ms for node ${leadTransferee} to take the lead`
      : undefined;
  }
}
