/**
 * Sends each partition to its member of a group. After each change of the group, the router asks all routers for their
 * open calls. A member gets a partition only when no other member works on it.
 */
import type {
  GetGroupCallsRequest,
  GetGroupCallsResponse,
  GroupCall,
} from "../../../proto/messages/placement.ts";
import type { Group } from "../../../proto/messages/state.ts";
import { placementService } from "../../../proto/services.ts";
import { systemClock } from "../../base/clock.ts";
import { messageOf, quote } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import { pause } from "../../base/pause.ts";
import { askMs } from "../hosting/placement/limits.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { ChannelPool } from "../../core/net/channel_pool.ts";
import type {
  GroupsPort,
  InstanceRequest,
  PickedMember,
  ServiceDirectory,
  ServiceInstance,
} from "../../core/flow/ports.ts";
import { relatedNames } from "../../base/related.ts";
import { OpenCalls } from "./open_calls.ts";
import { GroupOwners, type Owner, waitFor } from "./group_owners.ts";

/** Pause between two questions for the open calls of a group whose partitions move. */
const groupAskPauseMs = 50;
/** A partition that waits longer for its next member is a trouble of its stage. */
const groupMoveMs = 30_000;

/** What the router keeps for one assignment of a group. */
interface Routes {
  readonly owners: GroupOwners;
  /** By partition. */
  readonly waitsSinceMs: Map<number, number>;
  /** For each replica, its instance for each partition. */
  readonly instances: WeakMap<ServiceInstance, ServiceInstance[]>;
}

export class GroupRoutes implements GroupsPort {
  readonly #replicated: ReplicatedState;
  readonly #directory: ServiceDirectory;
  readonly #peers: Peers;
  readonly #channels: ChannelPool;
  readonly #calls = new OpenCalls();
  /** The state replaces the object of a group with each change. */
  readonly #routes: WeakMap<Group, Routes> = new WeakMap();
  readonly #closing = new AbortController();

  constructor(
    replicated: ReplicatedState,
    directory: ServiceDirectory,
    peers: Peers,
  ) {
    this.#replicated = replicated;
    this.#directory = directory;
    this.#peers = peers;
    this.#channels = peers.newChannels();
  }

  partitionsOf(groupId: string): number | undefined {
    return this.#replicated.state.groups.get(groupId)?.partitions;
  }

  pick(request: InstanceRequest): PickedMember {
    const { groupId } = request.selector;
    const group = this.#replicated.state.groups.get(groupId);
    if (!group) {
      return { absence: `no service has joined the group ${quote(groupId)}` };
    }
    const { partitions } = group, partition = request.keyHash % partitions;
    const { owners, waitsSinceMs, instances } = this.#routesOf(group);
    const absent = (reason: string, serviceId?: string): PickedMember => ({
      absence: `partition ${partition} of group ${quote(groupId)} ${reason}`,
      ...serviceId && { related: [relatedNames("service", [serviceId])] },
    });
    const owner = this.#unlessLeaving(owners.ownerOf(partition));
    if (owner.kind !== "member") {
      const nowMs = systemClock.monotonicMs();
      const sinceMs = waitsSinceMs.get(partition) ?? nowMs;
      waitsSinceMs.set(partition, sinceMs);
      const isUsual = owner.kind === "moving" && nowMs - sinceMs < groupMoveMs;
      return isUsual
        ? { picked: "busy" }
        : absent(owner.reason, owner.serviceId);
    }
    waitsSinceMs.delete(partition);
    const { serviceId } = owner;
    const picked = this.#directory.pick({
      ...request,
      leaveOut: (id) => id !== serviceId || request.leaveOut(id),
    });
    if (typeof picked === "string") return { picked };
    if (!picked) {
      const why = "is unhealthy, or does not fit the stage or the record type";
      return absent(`belongs to a member which ${why}`, serviceId);
    }
    const listed = instances.get(picked) ?? [];
    instances.set(picked, listed);
    const call = { serviceId, partition, partitions };
    listed[partition] ??= this.#calls.listing(picked, groupId, call);
    return { picked: listed[partition] };
  }

  /** Answers another router. */
  readonly getGroupCalls = (
    { groupId }: GetGroupCallsRequest,
  ): GetGroupCallsResponse => ({
    appliedIndex: BigInt(this.#replicated.metadata.appliedIndex),
    calls: this.#calls.of(requiredString("group_id", groupId)),
  });

  close(): Promise<void> {
    this.#closing.abort();
    return this.#channels.close();
  }

  #unlessLeaving(owner: Owner): Owner {
    const { services } = this.#replicated.state;
    return owner.kind === "member" && services.get(owner.serviceId)?.draining
      ? waitFor("a member to deregister", owner.serviceId)
      : owner;
  }

  #routesOf(group: Group): Routes {
    let routes = this.#routes.get(group);
    if (routes) return routes;
    const owners = new GroupOwners(group);
    routes = { owners, waitsSinceMs: new Map(), instances: new WeakMap() };
    this.#routes.set(group, routes);
    void this.#settle(group, owners);
    return routes;
  }

  /** Asks until the calls of earlier assignments have ended, or the group changes again. */
  async #settle(group: Group, owners: GroupOwners): Promise<void> {
    const { state, metadata: { appliedIndex } } = this.#replicated;
    const { groupId } = group, { signal } = this.#closing;
    while (!signal.aborted && state.groups.get(groupId) === group) {
      const answers = await Promise.all(
        this.#peers.live.map((nodeId) =>
          this.#callsAt(nodeId, groupId, appliedIndex)
            .catch((error) => owners.noteSilence(nodeId, messageOf(error)))
        ),
      );
      if (answers.every((calls) => calls !== undefined)) {
        owners.noteCalls([...this.#calls.of(groupId), ...answers.flat()]);
      }
      if (owners.isSettled) return;
      await pause(groupAskPauseMs, signal);
    }
  }

  async #callsAt(
    nodeId: number,
    groupId: string,
    leastIndex: number,
  ): Promise<GroupCall[]> {
    const { signal } = this.#closing;
    const { appliedIndex, calls } = await this.#peers.call(
      nodeId,
      placementService.methods.getGroupCalls,
      { groupId },
      { timeoutMs: askMs, channels: this.#channels, signal },
    );
    if (appliedIndex >= leastIndex) return calls;
    throw new Error("it does not know the group's latest change");
  }
}
