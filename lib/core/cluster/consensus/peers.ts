/**
 * Addresses of the other members. They usually come from the applied log. But a node that is behind
 * may not know its leader, or only an old address of it. The leader can then get no answers, and
 * never brings the node up to date. So an address that a member sends itself is used until the log
 * entry with it is applied here.
 */
import { knownPeersMax } from "../limits.ts";
import type { Status } from "../raft/types.ts";
import type { Members } from "./members.ts";

interface SentAddress {
  readonly address: string;
  /** Index of the log at which the node was a member. */
  readonly memberAt: number;
}

export class Peers {
  readonly #sent = new Map<number, SentAddress>();

  /**
   * Stores an address that a node has sent. It was a member at index `memberAt`. Returns true if
   * the address is new.
   */
  learn(nodeId: number, address: string, memberAt: number): boolean {
    const known = this.#sent.get(nodeId);
    if (known !== undefined && known.memberAt >= memberAt) return false;
    // The peer that connected last is forgotten last.
    this.#sent.delete(nodeId);
    this.#sent.set(nodeId, { address, memberAt });
    if (this.#sent.size > knownPeersMax) {
      this.#sent.delete(this.#sent.keys().next().value!);
    }
    return known?.address !== address;
  }

  /** Addresses by node id, for a node that has applied the log up to `applied`. */
  at(
    applied: number,
    { id: own, voters, votersOutgoing, learners, learnersNext }: Status,
    members: Members,
  ): ReadonlyMap<number, string> {
    const ids = [...voters, ...votersOutgoing, ...learners, ...learnersNext];
    // A joining node does not know the membership yet. It uses the members that it got when it
    // joined.
    const known = ids.length > 0 ? ids : members.list().map(({ id }) => id);
    const peers = new Map<number, string>();
    for (const id of known) {
      if (id !== own) peers.set(id, members.get(id)?.address ?? "");
    }
    for (const [id, { address, memberAt }] of this.#sent) {
      if (memberAt > applied) peers.set(id, address);
      else this.#sent.delete(id);
    }
    return peers;
  }
}
