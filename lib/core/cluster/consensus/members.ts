/**
 * Addresses of the members, and ids of removed nodes. They are replicated beside the membership
 * that Raft itself keeps. An id is never used again. Otherwise a node that returns with an empty
 * disk could vote twice in a term that it has forgotten. The address of a removed node is kept,
 * because its vote is needed until a joint membership ends. Only the removed nodes with the highest
 * ids stay listed, and every unknown id below those counts as removed.
 */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { removedMembersMax } from "../limits.ts";
import type { ConfChange } from "../raft/types.ts";
import { asV2 } from "../raft/conf_change.ts";

/** A member or former member. */
export interface Member {
  readonly id: number;
  /** Address of its Raft server: `http://host:port`. */
  readonly address: string;
  /** True if it was removed permanently. */
  readonly removed: boolean;
}

/** Members by id, after the last applied change. */
export class Members {
  readonly #members = new Map<number, Member>();
  #list: readonly Member[] = [];
  /** Unknown ids below this one count as removed. */
  #removedBelow = 0;

  constructor(members: readonly Member[] = []) {
    for (const member of members) this.#members.set(member.id, member);
    this.#changed();
  }

  /** The present and the latest former members, in the order of their ids. */
  list(): readonly Member[] {
    return this.#list;
  }

  get(id: number): Member | undefined {
    return this.#members.get(id) ??
      (id > 0 && id < this.#removedBelow
        ? { id, address: "", removed: true }
        : undefined);
  }

  /** Drops the entries that `get` does not need to tell that a node was removed. */
  compact(): void {
    for (const { id, removed } of this.#list) {
      if (removed && id < this.#removedBelow) this.#members.delete(id);
    }
    this.#changed();
  }

  /**
   * The error for a `change` that is not permitted. `address` belongs to the nodes that it adds.
   */
  refusal(change: ConfChange, address: string): ConveyorError | undefined {
    for (const { type, nodeId } of asV2(change).changes) {
      const member = this.get(nodeId);
      if (member?.removed) {
        return new ConveyorError(
          Code.AlreadyExists,
          `Cannot add node ${nodeId}: a node with this id was removed, and ids are never used again; choose a new id`,
        );
      }
      if (member !== undefined) continue;
      if (type === "removeNode" || type === "updateNode") {
        return new ConveyorError(
          Code.NotFound,
          `Cannot change node ${nodeId}: it is not a member`,
        );
      }
      if (address === "") {
        return invalidArgument(
          "address",
          "must be given for a new node",
          address,
        );
      }
    }
    return undefined;
  }

  /** Applies a committed change. `address` belongs to the nodes that it adds. */
  apply(change: ConfChange, address: string): void {
    for (const { type, nodeId } of asV2(change).changes) {
      if (nodeId === 0) continue;
      const known = this.#members.get(nodeId);
      this.#members.set(nodeId, {
        id: nodeId,
        address: address || (known?.address ?? ""),
        removed: type === "removeNode",
      });
    }
    this.#changed();
  }

  #changed(): void {
    this.#list = [...this.#members.values()].sort((a, b) => a.id - b.id);
    this.#removedBelow =
      this.#list.filter(({ removed }) => removed).at(-removedMembersMax)?.id ??
        0;
  }
}
