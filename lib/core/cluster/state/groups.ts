/**
 * Groups of services that share partitions. A group gets a new generation if a member joins,
 * leaves, registers again, loses its lease or gets it back. `registry/group.ts` then reassigns the
 * partitions.
 *
 * The number of a generation is the number of the command that made it. So generations rise over
 * all groups, also if a group is deleted and created again. One command makes at most one
 * generation of a group, even if it affects many members.
 */
import { Code } from "../../../base/errors.ts";
import { groupPartitions } from "../limits.ts";
import { assignPartitions, partitionMoves } from "../registry/group.ts";
import type {
  Group,
  GroupMember,
  JoinGroup,
  LeaveGroup,
  ReleasePartitions,
  SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import { isSameList, nextMembers } from "./handing_over.ts";
import { NameIndex } from "./name_index.ts";
import { OrderedTable } from "./ordered_table.ts";
import type { PipelinesView } from "./pipelines.ts";
import { badId, done, noRoomFor, notFound, refuse } from "./rules.ts";
import type { ServicesView } from "./services.ts";
import type {
  Aggregate,
  AppliedAt,
  Outcome,
  Refused,
  RegisteredService,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";

/** Groups with members. One more is ResourceExhausted. */
export const groupsMax = 10_000;
/** Members of a group. One more is ResourceExhausted. */
export const groupMembersMax = 10_000;
/** Upper bound for the partitions of a group. A larger parallelism counts as this. */
export const groupPartitionsMax = 10_000;

/** Read access to the groups. */
export interface GroupsView {
  readonly size: number;
  get(groupId: string): Readonly<Group> | undefined;
  member(groupId: string, serviceId: string): Readonly<GroupMember> | undefined;
  /** All groups, in order of their id. */
  list(): Readonly<Group>[];
  /** Ids of the groups that a service has joined, in order. */
  groupsOf(serviceId: string): string[];
}

/** The other parts of the state that groups depend on. */
export interface GroupContext {
  readonly services: ServicesView;
  readonly pipelines: PipelinesView;
}

/** The groups, by id. */
export class Groups implements Aggregate, GroupsView {
  readonly #table: OrderedTable<Readonly<Group>> = new OrderedTable();
  readonly #byMember: NameIndex = new NameIndex();
  readonly #byStage: NameIndex = new NameIndex();
  /** Groups whose partitions must be reassigned before the command ends. */
  readonly #marked: Set<string> = new Set();

  get size(): number {
    return this.#table.size;
  }

  get(groupId: string): Readonly<Group> | undefined {
    return this.#table.get(groupId);
  }

  member(groupId: string, serviceId: string): GroupMember | undefined {
    return memberOf(this.#table.get(groupId), serviceId);
  }

  list(): Readonly<Group>[] {
    return [...this.#table.values()];
  }

  groupsOf(serviceId: string): string[] {
    return this.#byMember.ids(serviceId);
  }

  join(
    command: JoinGroup,
    at: AppliedAt,
    context: GroupContext,
  ): Outcome {
    const { serviceId, groupId, preferences } = command;
    const before = this.#table.get(groupId);
    const bad = this.#badJoin(command, before, context.services);
    if (bad) return bad;
    const member = memberOf(before, serviceId);
    const stageId = command.stageId || (before?.stageId ?? "");
    if (
      member && before?.stageId === stageId &&
      isSameList(member.preferences, preferences)
    ) {
      return done([], { group: assignmentOf(before, member) });
    }
    this.#byMember.add(serviceId, groupId);
    const { assigned = [], givingUp = [] } = member ?? {};
    const others = before?.members.filter((each) => each !== member) ?? [];
    this.#put({
      groupId,
      stageId,
      partitions: 0,
      generation: 0,
      members: [...others, { serviceId, preferences, assigned, givingUp }]
        .sort((a, b) => a.serviceId < b.serviceId ? -1 : 1),
      handsOver: command.handsOver || (before?.handsOver ?? false),
    });
    const moved = this.#reassign(groupId, at, context);
    const service = context.services.get(serviceId)!;
    const events = member ? moved : [membersOf(groupId, service), ...moved];
    const group = this.#table.get(groupId)!;
    return done(events, {
      group: assignmentOf(group, memberOf(group, serviceId)!),
    });
  }

  leave(
    { serviceId, groupId }: LeaveGroup,
    at: AppliedAt,
    context: GroupContext,
  ): Outcome {
    const before = this.#table.get(groupId);
    if (!before) return notFound("group_id", "group", groupId);
    const member = memberOf(before, serviceId);
    if (!member) {
      return notFound("service_id", "member of the group", serviceId);
    }
    const service = context.services.get(serviceId)!;
    const revoked: StateEvent[] = member.assigned.length === 0 ? [] : [{
      kind: "partitionsRevoked",
      groupId,
      service,
      partitions: member.assigned,
      generation: at.index,
    }];
    this.#removeMember(before, serviceId);
    return done([
      membersOf(groupId, service),
      ...revoked,
      ...this.#reassign(groupId, at, context),
    ]);
  }

  /**
   * Assigns the partitions that a member has released to their next owners, in the same generation.
   */
  release(
    { serviceId, groupId, generation }: ReleasePartitions,
    at: AppliedAt,
    context: GroupContext,
  ): Outcome {
    const group = this.#table.get(groupId);
    const member = memberOf(group, serviceId);
    if (
      !group || !member || group.generation !== generation ||
      member.givingUp.length === 0
    ) return done([]);
    const members = group.members.map((each) =>
      each === member ? { ...member, givingUp: [] } : each
    );
    this.#table.set(groupId, { ...group, members });
    return done(
      this.#reassign(groupId, { ...at, index: generation }, context),
    );
  }

  /**
   * Updates the groups that an event affects, and marks those whose partitions must be reassigned.
   */
  markAffected(event: StateEvent, pipelines: PipelinesView): void {
    switch (event.kind) {
      case "serviceRemoved": {
        const { serviceId } = event.service.identity;
        for (const id of this.groupsOf(serviceId)) {
          this.#removeMember(this.#table.get(id)!, serviceId);
          this.#marked.add(id);
        }
        break;
      }
      case "serviceModified":
      case "serviceHealthChanged": {
        const { service, before } = event;
        // A replaced process knows the old generation, and must no longer commit under it.
        const replaced = service.registrationId !== before.registrationId;
        if (service.expired === before.expired && !replaced) break;
        if (replaced) this.#clearGivingUp(service.identity.serviceId);
        for (const id of this.groupsOf(service.identity.serviceId)) {
          this.#marked.add(id);
        }
        break;
      }
      case "pipelineChanged":
        for (const group of this.#serving(event.stageIds)) {
          if (partitionsOf(group, pipelines) !== group.partitions) {
            this.#marked.add(group.groupId);
          }
        }
        break;
    }
  }

  /** Reassigns the partitions of the marked groups. */
  reassignMarked(at: AppliedAt, context: GroupContext): StateEvent[] {
    if (this.#marked.size === 0) return [];
    const ids = [...this.#marked].sort();
    this.#marked.clear();
    return ids.flatMap((id) => this.#reassign(id, at, context));
  }

  freeze(): SnapshotEntries {
    return this.#table.fork().map((group) => ({ group }));
  }

  load({ group }: SnapshotEntry): boolean {
    if (!group) return false;
    this.#put(group);
    for (const { serviceId } of group.members) {
      this.#byMember.add(serviceId, group.groupId);
    }
    return true;
  }

  /** Makes a new generation of a group, or deletes the group if it has no members. */
  #reassign(
    groupId: string,
    { index }: AppliedAt,
    { services, pipelines }: GroupContext,
  ): StateEvent[] {
    const before = this.#table.get(groupId)!;
    if (before.members.length === 0) {
      this.#table.delete(groupId);
      this.#byStage.remove(before.stageId, groupId);
      return [];
    }
    const partitions = partitionsOf(before, pipelines);
    const live = before.members.filter(({ serviceId }) =>
      !services.get(serviceId)!.expired
    );
    const assignments = assignPartitions(live, partitions);
    const members = nextMembers(before, live, assignments);
    this.#table.set(groupId, {
      ...before,
      partitions,
      generation: index,
      members,
    });
    return movesOf(before, members, index, services);
  }

  #put(group: Readonly<Group>): void {
    const before = this.#table.get(group.groupId);
    if (before) this.#byStage.remove(before.stageId, group.groupId);
    this.#byStage.add(group.stageId, group.groupId);
    this.#table.set(group.groupId, group);
  }

  /**
   * Clears the partitions that a service still had to release, because its new process never had
   * them.
   */
  #clearGivingUp(serviceId: string): void {
    for (const groupId of this.groupsOf(serviceId)) {
      const group = this.#table.get(groupId)!;
      const members = group.members.map((member) =>
        member.serviceId === serviceId && member.givingUp.length > 0
          ? { ...member, givingUp: [] }
          : member
      );
      this.#table.set(groupId, { ...group, members });
    }
  }

  #removeMember(group: Readonly<Group>, serviceId: string): void {
    const members = group.members.filter((each) =>
      each.serviceId !== serviceId
    );
    this.#byMember.remove(serviceId, group.groupId);
    this.#table.set(group.groupId, { ...group, members });
  }

  /** The groups that serve one of these stages. */
  #serving(stageIds: readonly string[]): Readonly<Group>[] {
    const ids = new Set(stageIds.flatMap((id) => [...this.#byStage.ids(id)]));
    return [...ids].map((id) => this.#table.get(id)!);
  }

  #badJoin(
    { serviceId, groupId, stageId, preferences }: JoinGroup,
    before: Readonly<Group> | undefined,
    services: ServicesView,
  ): Refused | undefined {
    const bad = badId("group_id", groupId) ??
      (stageId === "" ? undefined : badId("stage_id", stageId));
    if (bad) return bad;
    if (!services.get(serviceId)) {
      return notFound("service_id", "registered service", serviceId);
    }
    if (preferences.length > groupPartitionsMax) {
      return refuse(
        Code.InvalidArgument,
        "partition_preferences",
        `must name at most ${groupPartitionsMax} partitions`,
        preferences,
      );
    }
    if (!before && this.size >= groupsMax) {
      return noRoomFor("group_id", "groups", groupsMax);
    }
    const members = before?.members.length ?? 0;
    return members >= groupMembersMax && !memberOf(before, serviceId)
      ? noRoomFor("service_id", "members of a group", groupMembersMax)
      : undefined;
  }
}

function memberOf(
  group: Readonly<Group> | undefined,
  serviceId: string,
): GroupMember | undefined {
  return group?.members.find((each) => each.serviceId === serviceId);
}

function membersOf(groupId: string, service: RegisteredService): StateEvent {
  return { kind: "groupMembersChanged", groupId, service };
}

function assignmentOf({ generation }: Readonly<Group>, member: GroupMember): {
  readonly generation: number;
  readonly partitions: readonly number[];
} {
  return { generation, partitions: member.assigned };
}

/**
 * The number of partitions is the parallelism of the stage that the group serves. If several stages
 * have its id, the one that selects this group counts.
 */
function partitionsOf(
  { groupId, stageId }: Readonly<Group>,
  pipelines: PipelinesView,
): number {
  const stages = pipelines.stagesNamed(stageId);
  const stage = stages.find((each) => each.groupId === groupId) ?? stages[0];
  return Math.min(stage?.parallelism || groupPartitions, groupPartitionsMax);
}

/** Events for the partitions that members lost, then for those that members gained. */
function movesOf(
  before: Readonly<Group>,
  members: readonly GroupMember[],
  generation: number,
  services: ServicesView,
): StateEvent[] {
  const { groupId } = before;
  const revoked: StateEvent[] = [];
  const assigned: StateEvent[] = [];
  members.forEach((member, i) => {
    const had = before.members[i]!;
    if (had === member) return;
    const service = services.get(member.serviceId)!;
    const moves = partitionMoves(had.assigned, member.assigned);
    if (moves.revoke.length > 0) {
      const partitions = moves.revoke;
      const kind = "partitionsRevoked";
      revoked.push({ kind, groupId, service, partitions, generation });
    }
    if (moves.assign.length > 0) {
      const partitions = moves.assign;
      const kind = "partitionsAssigned";
      assigned.push({ kind, groupId, service, partitions, generation });
    }
  });
  return [...revoked, ...assigned];
}
