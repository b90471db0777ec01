/**
 * Moves the lead to another voter. The cluster accepts no writes during a transfer, so a leader that
 * stops does all waiting before or after it. Learners have no part in any step.
 */
import type { PeerStatus, Status } from "../raft/types.ts";
import type { Metadata, MetadataParts } from "./metadata.ts";

/** The best successor: the answering voter with the longest log. */
export function successorIn(status: Status): number | undefined {
  return otherVoters(status).filter(({ recentActive }) => recentActive)
    .sort((a, b) => b.match - a.match)[0]?.id;
}

/** The transfers of one node. */
export class Handover<Event> {
  readonly #metadata: Metadata<Event>;
  readonly #parts: MetadataParts<Event>;
  readonly #electionMs: number;

  constructor(metadata: Metadata<Event>, parts: MetadataParts<Event>) {
    this.#metadata = metadata;
    this.#parts = parts;
    this.#electionMs = parts.settings.electionTicks * parts.settings.tickMs;
  }

  /** Resolves with true if another node leads within `ms`, and early with false if `nodeId` is silent. */
  to(nodeId: number, ms: number): Promise<boolean> {
    const { clock } = this.#parts;
    const silentFromMs = clock.monotonicMs() + this.#electionMs;
    return this.#transfer(ms, ({ id, peers }) => {
      const peer = peers.find((peer) => peer.id === nodeId);
      if (!peer?.recentActive && clock.monotonicMs() > silentFromMs) return;
      return peer?.lost ? id : nodeId;
    });
  }

  /**
   * Prepares the stop of this node, if it leads. Each step waits for an election timeout at most. Without
   * the first and the last, the next write would wait for a voter that is still catching up.
   */
  async leave(): Promise<void> {
    const { driver, scheduler } = this.#parts, { commit } = driver.status();
    if (driver.role.role !== "leader") return;
    await this.#until(this.#electionMs, (now) => othersHave(commit, now));
    let next: number | undefined;
    const isLed = await this.#transfer(this.#electionMs, (status) => {
      // Two successors would compete for the votes, so only a lost one is replaced.
      const stays = otherVoters(status).some(({ id }) => id === next);
      return next = stays ? next : successorIn(status);
    });
    if (!isLed) return;
    // A read succeeds once the next leader has committed. Until then it may need this node's ack.
    const late = new AbortController();
    const cancel = scheduler.after(this.#electionMs, () => late.abort());
    await this.#metadata.read(late).catch(() => {}).finally(cancel);
  }

  /** `choose` returns the successor, this node to accept writes meanwhile, or undefined to give up. */
  async #transfer(
    ms: number,
    choose: (status: Status) => number | undefined,
  ): Promise<boolean> {
    const { driver } = this.#parts, { id } = driver.status();
    const isLed = () => ![0, id].includes(driver.role.lead);
    await this.#until(ms, (status) => {
      if (status.role !== "leader") return isLed();
      const successor = choose(status);
      // The successor may have missed the last request, or had to apply a membership change first.
      driver.requests.transferLeader(successor ?? id);
      return successor === undefined && status.leadTransferee === 0;
    });
    return isLed();
  }

  /** Checks `holds` at each tick and each change of the leader, for `ms` at most. */
  async #until(ms: number, holds: (status: Status) => boolean): Promise<void> {
    const { driver, clock, settings } = this.#parts;
    const untilMs = clock.monotonicMs() + ms;
    while (
      !driver.stopped && clock.monotonicMs() < untilMs &&
      !holds(driver.status())
    ) await this.#metadata.roleChangeWithin(settings.tickMs);
  }
}

/** True if a majority without the leader has the log up to `index`, or all that it can reach have it. */
function othersHave(index: number, status: Status): boolean {
  const others = otherVoters(status);
  const majority = (status.voters.length >> 1) + 1;
  return others.filter(({ match }) => match >= index).length >=
    Math.min(majority, others.length);
}

function otherVoters({ id, peers }: Status): PeerStatus[] {
  return peers.filter((peer) => peer.id !== id && !peer.learner && !peer.lost);
}
