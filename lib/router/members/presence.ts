/**
 * A member of a cluster that has founders. While it leads, its steward works. It greets the founders
 * that are out of touch, so that an empty one joins this cluster and does not found another. Without
 * a leader, it asks whether it is still a member, and tells its address.
 */
import type { GreetResponse } from "../../../proto/messages/cluster.ts";
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { removed } from "../../core/cluster/consensus/refusal.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import { memberLooksPerElection } from "../limits.ts";
import { greetAll, type Seat } from "./greeting.ts";
import { Steward, type StewardParts } from "./steward.ts";

/** Election timeouts for which a starting founder waits for its vote. Then it works without. */
const ownVoteElections = 10;

export interface PresenceParts extends Omit<StewardParts, "seat"> {
  /** Makes the seat, whose calls end with `signal`. */
  readonly seatOf: (signal: AbortSignal) => Seat;
  readonly identity: NodeIdentity;
  /** True until a router of the cluster has begun its work. */
  readonly isNew: () => boolean;
  /** Called if the leader says that this node was removed. */
  readonly fail: (reason: Error) => void;
}

const patienceLooks = ownVoteElections * memberLooksPerElection;

export class Presence {
  readonly steward: Steward;
  readonly #parts: PresenceParts & StewardParts;
  readonly #closing = new AbortController();
  readonly #lookMs: number;
  #running: Promise<unknown> | undefined;
  #isDraining = false;

  constructor(parts: PresenceParts) {
    this.#parts = { ...parts, seat: parts.seatOf(this.#closing.signal) };
    this.steward = new Steward(this.#parts);
    this.#lookMs = this.#parts.seat.electionMs / memberLooksPerElection;
  }

  /** Each has its own loop, because a greeting or a change can take long. */
  start(): void {
    const { signal } = this.#closing, { seat } = this.#parts;
    this.#running = Promise.all([
      this.#repeat(this.#lookMs, () => this.steward.count(this.#lookMs)),
      this.#repeat(this.#lookMs, () => this.steward.tend(signal)),
      this.#repeat(seat.electionMs, () => this.#reachOut()),
    ]);
  }

  /** Answers another router. */
  greet(): GreetResponse {
    const { seat: { run, founders }, identity, metadata } = this.#parts;
    return {
      run,
      founders: [...founders],
      heardFrom: "",
      clusterId: identity.clusterId,
      nodeId: BigInt(identity.nodeId),
      leader: metadata.leader?.address ?? "",
      isDraining: this.#isDraining,
    };
  }

  /**
   * Resolves when the router may begin its work. A new cluster waits for all its voters, or one lost
   * disk could take its first writes along. A founder waits a while for its own vote, so that a
   * rollout does not stop the next voter too early.
   */
  async seated(signal: AbortSignal): Promise<void> {
    const { seat, metadata, identity, isNew } = this.#parts;
    const { founders, address } = seat;
    for (let waited = 0;; await pause(this.#lookMs, signal, seat.timers)) {
      signal.throwIfAborted();
      const { voters } = metadata.status();
      if (++waited % patienceLooks === 0) {
        log.warn("Waiting until the founders vote", { voters: voters.join() });
      }
      if (isNew() && voters.length < founders.length) continue;
      const lacksVote = founders.includes(address) &&
        !voters.includes(identity.nodeId);
      if (!lacksVote || waited >= patienceLooks) return;
    }
  }

  /**
   * Runs the `drain` of a stopping router. A voter then stays for up to `ms` while `others` drain. If
   * all routers stop together, the last one would otherwise find no majority for its offsets.
   */
  async drainTogether(
    drain: () => Promise<void>,
    others: () => readonly number[],
    ms: number,
  ): Promise<void> {
    const { seat, metadata, identity } = this.#parts;
    this.#isDraining = true;
    await drain().finally(() => this.#isDraining = false);
    if (!metadata.status().voters.includes(identity.nodeId)) return;
    const late = new AbortController();
    const cancel = seat.timers.after(ms, () => late.abort());
    while (!late.signal.aborted) {
      const ids = others();
      const urls = metadata.members.filter(({ id }) => ids.includes(id))
        .map(({ address }) => address);
      const greetings = await greetAll(seat, urls, { member: seat.address });
      // A router that is too busy to answer may be draining. If it is cut off, its lease ends.
      const isNeeded = greetings.values().some((each) =>
        each instanceof Error
          ? each.code === Code.DeadlineExceeded
          : each.isDraining
      );
      if (!isNeeded) break;
      await pause(this.#lookMs, late.signal, seat.timers);
    }
    cancel();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
  }

  async #repeat(ms: number, work: () => Promise<void> | void): Promise<void> {
    const { signal } = this.#closing;
    for (let failures = 0; !signal.aborted;) {
      try {
        await work();
        failures = 0;
      } catch (error) {
        // Single failures are usual while the lead moves.
        if (++failures === patienceLooks) {
          log.warn("Cannot change the members, trying again", {
            reason: messageOf(error),
          });
        }
      }
      await pause(ms, signal, this.#parts.seat.timers);
    }
  }

  async #reachOut(): Promise<void> {
    const { seat, metadata, identity } = this.#parts;
    const { address, founders } = seat, { leader, members } = metadata;
    const addressOf = (nodeId: number) =>
      members.find(({ id }) => id === nodeId)?.address;
    if (leader && addressOf(identity.nodeId) !== address) {
      const leads = leader.id === identity.nodeId;
      return await this.#askLeader(leads ? address : leader.address);
    }
    const { role, peers } = metadata.status();
    if (leader && role !== "leader") return;
    const inTouch = peers.filter(({ recentActive }) => recentActive)
      .map(({ id }) => addressOf(id));
    const silent = founders.filter((url) => !inTouch.includes(url));
    const greetings = await greetAll(seat, silent, { member: address });
    if (metadata.leader) return;
    for (const each of greetings.values()) {
      if (each instanceof Error || each.leader === "") continue;
      if (each.clusterId !== identity.clusterId) continue;
      return await this.#askLeader(each.leader);
    }
  }

  async #askLeader(url: string): Promise<void> {
    const { seat: { address, run, port }, identity: { nodeId } } = this.#parts;
    try {
      await port.join(url, { address, run, nodeId: BigInt(nodeId) });
    } catch (error) {
      if (!hasCode(error, Code.NotFound)) throw error;
      this.#parts.fail(removed(nodeId));
    }
  }
}
