import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { groupPartitionsMax } from "../../../../../lib/core/cluster/state/groups.ts";
import { LeaseKind } from "../../../../../proto/messages/state.ts";
import {
  configOf,
  Machine,
  serviceNamed,
} from "../../../../fixtures/state/machine.ts";

function withServices(...ids: readonly string[]): Machine {
  const machine = new Machine();
  for (const id of ids) {
    machine.run({ registerService: { service: serviceNamed(id) } });
  }
  return machine;
}

function join(
  machine: Machine,
  serviceId: string,
  preferences: readonly number[] = [],
) {
  const stageId = "mid";
  return machine.run({
    joinGroup: { serviceId, groupId: "g", stageId, preferences },
  });
}

/** In the form "a:0,1 b:2". */
function shares(machine: Machine): string {
  return machine.state.groups.get("g")?.members
    .map(({ serviceId, assigned }) => `${serviceId}:${assigned}`).join(" ") ??
    "none";
}

/** In the form "revoked a 2 assigned b 2". */
function moves({ events }: ReturnType<Machine["run"]>): string {
  return events.flatMap((event) =>
    event.kind === "partitionsRevoked" || event.kind === "partitionsAssigned"
      ? [
        event.kind.slice("partitions".length).toLowerCase(),
        event.service.identity.serviceId,
        event.partitions,
      ]
      : []
  ).join(" ");
}

function withStage(parallelism: number): Machine {
  const machine = withServices("a", "b", "c");
  machine.run({
    createPipeline: {
      pipelineId: "p",
      config: configOf([{ id: "mid", service: "enrich", parallelism }]),
    },
  });
  return machine;
}

Deno.test("Groups.join() divides the partitions of the stage, and returns those of the member", () => {
  const machine = withStage(4);
  const first = join(machine, "a");
  assertEquals(first.answer.group, {
    generation: machine.index,
    partitions: [0, 1, 2, 3],
  });
  assertEquals(moves(first), "assigned a 0,1,2,3");
  const second = join(machine, "b", [0]);
  assertEquals(second.answer.group, {
    generation: machine.index,
    partitions: [0, 3],
  });
  assertEquals(moves(second), "revoked a 0,3 assigned b 0,3");
  assertEquals(machine.state.groups.groupsOf("b"), ["g"]);
  assertEquals(machine.state.groups.list().length, 1);
});

Deno.test("Groups.join() of an unchanged member changes nothing", () => {
  const machine = withStage(4);
  const first = join(machine, "a", [1]).answer;
  const again = join(machine, "a", [1]);
  assertEquals(again.answer, first);
  assertEquals(again.events, []);
  // Without a stage the group keeps its current one.
  const { answer } = machine.run({
    joinGroup: { serviceId: "b", groupId: "g" },
  });
  assertEquals(answer.group?.partitions.length, 2);
  assertEquals(machine.state.groups.get("g")?.stageId, "mid");
});

Deno.test("Groups.join() uses 16 partitions if the stage does not set a number", () => {
  for (const machine of [withServices("a"), withStage(0)]) {
    assertEquals(join(machine, "a").answer.group?.partitions.length, 16);
  }
});

Deno.test("Groups.join() refuses unregistered services and invalid sizes", () => {
  const machine = withServices("a");
  const refused = (more: object) =>
    machine.refused({
      joinGroup: { serviceId: "a", groupId: "g", stageId: "mid", ...more },
    });
  assertEquals(refused({ serviceId: "x" }).code, Code.NotFound);
  assertEquals(refused({ groupId: "" }).field, "group_id");
  assertEquals(refused({ stageId: "x".repeat(513) }).field, "stage_id");
  const preferences = Array(groupPartitionsMax + 1).fill(0);
  assertEquals(refused({ preferences }).field, "partition_preferences");
});

Deno.test("Groups.leave() gives the partitions to the other members, and the last member ends the group", () => {
  const machine = withStage(4);
  join(machine, "a");
  join(machine, "b");
  const leave = (serviceId: string) =>
    machine.run({ leaveGroup: { serviceId, groupId: "g" } });
  assertEquals(shares(machine), "a:0,1 b:2,3");
  assertEquals(moves(leave("a")), "revoked a 0,1 assigned b 0,1");
  const { generation } = machine.state.groups.get("g")!;
  assertEquals(moves(leave("b")), "revoked b 0,1,2,3");
  assertEquals(machine.state.groups.size, 0);
  assertEquals(
    machine.refused({ leaveGroup: { serviceId: "b", groupId: "g" } }).field,
    "group_id",
  );
  join(machine, "a");
  assertEquals(machine.state.groups.get("g")!.generation > generation, true);
  assertEquals(
    machine.refused({ leaveGroup: { serviceId: "b", groupId: "g" } }).field,
    "service_id",
  );
});

Deno.test("Groups move the partitions of a member with an expired lease, and return them when it is back", () => {
  const machine = withStage(4);
  for (const id of ["a", "b", "c"]) join(machine, id);
  assertEquals(shares(machine), "a:0,1 b:2 c:3");
  const lease = (id: string) => ({
    kind: LeaseKind.Service,
    id,
    registrationId: `${id}-registration`,
  });
  const leases = [lease("a"), lease("b")];
  const expired = machine.run({ expireLeases: { leases } });
  // One command raises the generation once, however many members it affects.
  assertEquals(moves(expired), "revoked a 0,1 revoked b 2 assigned c 0,1,2");
  assertEquals(shares(machine), "a: b: c:0,1,2,3");
  assertEquals(machine.state.groups.get("g")?.generation, machine.index);
  machine.run({ reviveLeases: { leases: [lease("a")] } });
  assertEquals(shares(machine), "a:2,3 b: c:0,1");
  const removed = machine.run({ removeExpired: { leases: [lease("b")] } });
  assertEquals(moves(removed), "");
  assertEquals(shares(machine), "a:2,3 c:0,1");
  machine.run({
    deregisterService: { serviceId: "a", registrationId: "a-registration" },
  });
  assertEquals(shares(machine), "c:0,1,2,3");
  assertEquals(machine.state.groups.groupsOf("a"), []);
});

Deno.test("Groups send an event when members join or leave, also if they have no partition", () => {
  const machine = withStage(1);
  const changes = ({ events }: ReturnType<Machine["run"]>): number =>
    events.filter(({ kind }) => kind === "groupMembersChanged").length;
  const leave = (serviceId: string) =>
    machine.run({ leaveGroup: { serviceId, groupId: "g" } });
  assertEquals(changes(join(machine, "a")), 1);
  const idle = join(machine, "b");
  assertEquals([moves(idle), changes(idle)], ["", 1]);
  assertEquals(changes(join(machine, "b", [1])), 0);
  assertEquals([changes(leave("b")), changes(leave("a"))], [1, 1]);
});

Deno.test("Groups keep a member whose service registers again, in a new generation", () => {
  const machine = withStage(4);
  join(machine, "a");
  const service = serviceNamed("a", { registrationId: "newer" });
  assertEquals(moves(machine.run({ registerService: { service } })), "");
  assertEquals(shares(machine), "a:0,1,2,3");
  const { generation } = machine.state.groups.get("g")!;
  assertEquals(generation, machine.index);
  const draining = { serviceId: "a", registrationId: "newer", draining: true };
  machine.run({ setServiceDraining: draining });
  assertEquals(machine.state.groups.get("g")!.generation, generation);
});

Deno.test("Groups follow the parallelism of their stage", () => {
  const machine = withStage(4);
  join(machine, "a");
  join(machine, "b");
  const update = (parallelism: number, groupId = "") =>
    machine.run({
      updatePipeline: {
        pipelineId: "p",
        config: configOf([
          { id: "mid", service: "enrich", parallelism, groupId },
        ]),
      },
    });
  assertEquals(moves(update(4)), "");
  assertEquals(moves(update(2)), "revoked a 1 revoked b 2,3 assigned b 1");
  assertEquals(shares(machine), "a:0 b:1");
  // If several stages have this id, the one that selects the group counts.
  machine.run({
    createPipeline: {
      pipelineId: "q",
      config: configOf([
        { id: "mid", service: "enrich", parallelism: 3, groupId: "g" },
      ]),
    },
  });
  assertEquals(shares(machine), "a:0,2 b:1");
  machine.run({ deletePipeline: { pipelineId: "q" } });
  assertEquals(shares(machine), "a:0 b:1");
  machine.run({ deletePipeline: { pipelineId: "p" } });
  assertEquals(machine.state.groups.get("g")?.partitions, 16);
});
