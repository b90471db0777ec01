/**
 * The group commands for the services on one stream of heartbeats: partitions to release, then the
 * present partitions. Every member gets each new generation, even if its partitions stay the same,
 * as it must commit offsets under that.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { RouterCommand } from "../../../../proto/messages/registry.ts";
import { partitionMoves } from "../../../core/cluster/registry/group.ts";
import type { GroupsView } from "../../../core/cluster/state/groups.ts";
import { isSameList } from "../../../core/cluster/state/handing_over.ts";

interface SentAssignment {
  readonly generation: number;
  readonly partitions: readonly number[];
}

export class GroupCommands {
  /** By service, then by group. */
  readonly #sent: Map<string, Map<string, SentAssignment>> = new Map();

  /** The commands that a service must get now. */
  next(
    serviceId: string,
    groups: GroupsView,
  ): MessageInit<RouterCommand>[] {
    const known = this.#sent.get(serviceId);
    const ids = groups.groupsOf(serviceId);
    if (known === undefined && ids.length === 0) return [];
    const revokes: MessageInit<RouterCommand>[] = [];
    const assigns: MessageInit<RouterCommand>[] = [];
    const sent = new Map<string, SentAssignment>();
    for (const groupId of ids) {
      const { generation } = groups.get(groupId)!;
      const partitions = groups.member(groupId, serviceId)!.assigned;
      const before = known?.get(groupId);
      sent.set(groupId, { generation, partitions });
      if (
        before?.generation === generation &&
        isSameList(before.partitions, partitions)
      ) continue;
      const { revoke } = partitionMoves(before?.partitions ?? [], partitions);
      const round = { groupId, generation: BigInt(generation) };
      if (revoke.length > 0) {
        revokes.push({ revoke: { ...round, partitions: revoke } });
      }
      assigns.push({ assign: { ...round, partitions } });
    }
    for (const [groupId, { partitions, generation }] of known ?? []) {
      if (sent.has(groupId) || partitions.length === 0) continue;
      const now = groups.get(groupId)?.generation ?? generation;
      revokes.push({
        revoke: { groupId, partitions, generation: BigInt(now) },
      });
    }
    if (sent.size > 0) this.#sent.set(serviceId, sent);
    else this.#sent.delete(serviceId);
    return [...revokes, ...assigns];
  }

  /**
   * The groups in which a service has released partitions. It got the command with the answer to an
   * earlier heartbeat, and applied it before sending the next one.
   */
  givenUp(
    serviceId: string,
    groups: GroupsView,
  ): { readonly groupId: string; readonly generation: number }[] {
    const known = this.#sent.get(serviceId) ??
      new Map<string, SentAssignment>();
    return Array.from(known, ([groupId, { generation }]) => ({
      groupId,
      generation,
    })).filter(({ groupId, generation }) =>
      groups.get(groupId)?.generation === generation &&
      (groups.member(groupId, serviceId)?.givingUp.length ?? 0) > 0
    );
  }

  /** The service no longer uses this stream. */
  forget(serviceId: string): void {
    this.#sent.delete(serviceId);
  }
}
