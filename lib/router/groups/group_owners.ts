// Pure: no I/O, no clock, no randomness.
/** Decides whether the member of a partition may get calls. There is one of these for each assignment of a group. */
import type { GroupCall } from "../../../proto/messages/placement.ts";
import type { Group } from "../../../proto/messages/state.ts";

/** A `reason` continues a sentence about the partition. "moving" ends by itself. */
export type Owner =
  | { readonly kind: "member"; readonly serviceId: string }
  | {
    readonly kind: "moving" | "none";
    readonly reason: string;
    /** The member that the reason is about. */
    readonly serviceId?: string | undefined;
  };

export class GroupOwners {
  readonly #partitions: number;
  readonly #owners: Map<number, string> = new Map();
  readonly #releasing: Map<number, string> = new Map();
  /** The calls of all routers that an earlier assignment has left open. Undefined until all have answered. */
  #earlier: readonly GroupCall[] | undefined;
  #silence = "the other routers";

  constructor({ members, partitions }: Pick<Group, "members" | "partitions">) {
    this.#partitions = partitions;
    for (const { serviceId, assigned, givingUp } of members) {
      for (const each of assigned) this.#owners.set(each, serviceId);
      for (const each of givingUp) this.#releasing.set(each, serviceId);
    }
  }

  /** True if no call of an earlier assignment is left. */
  get isSettled(): boolean {
    return this.#earlier?.length === 0;
  }

  /** Takes the open calls of all routers. Each router must know this assignment, so that it begins no outdated call. */
  noteCalls(calls: readonly GroupCall[]): void {
    this.#earlier = calls.filter(({ serviceId, partition, partitions }) =>
      partitions !== this.#partitions ||
      this.#owners.get(partition) !== serviceId
    );
  }

  noteSilence(nodeId: number, reason: string): void {
    this.#silence = `router ${nodeId}: ${reason}`;
  }

  ownerOf(partition: number): Owner {
    const releasing = this.#releasing.get(partition);
    if (releasing) return waitFor("a member to release it", releasing);
    const serviceId = this.#owners.get(partition);
    if (!serviceId) return { kind: "none", reason: "has no live member" };
    if (!this.#earlier) return waitFor(this.#silence);
    // Under another number of partitions, a call can have records of any partition.
    const call = this.#earlier.find((each) =>
      each.partition === partition || each.partitions !== this.#partitions
    );
    return call
      ? waitFor("the last call to a member", call.serviceId)
      : { kind: "member", serviceId };
  }
}

export function waitFor(what: string, serviceId?: string): Owner {
  return { kind: "moving", reason: `waits for ${what}`, serviceId };
}
