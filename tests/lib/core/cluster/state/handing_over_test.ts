import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { groupPartitions } from "../../../../../lib/core/cluster/limits.ts";
import { LeaseKind } from "../../../../../proto/messages/state.ts";
import { Machine, serviceNamed } from "../../../../fixtures/state/machine.ts";
import { testSeed as seed } from "../../../../fixtures/test_seed.ts";

const all = Array.from({ length: groupPartitions }, (_, at) => at);

function join(machine: Machine, serviceId: string, handsOver = true): void {
  machine.run({ registerService: { service: serviceNamed(serviceId) } });
  machine.run({ joinGroup: { serviceId, groupId: "g", handsOver } });
}

function release(
  machine: Machine,
  serviceId: string,
  generation = machine.state.groups.get("g")!.generation,
): void {
  const round = { serviceId, groupId: "g", generation };
  machine.run({ releasePartitions: round });
}

/** For each member, its number of partitions, and how many it still has to give up. */
function sharesOf({ state }: Machine): Record<string, [number, number]> {
  return Object.fromEntries(
    state.groups.get("g")!.members.map((member) => [
      member.serviceId,
      [member.assigned.length, member.givingUp.length],
    ]),
  );
}

Deno.test("a group with hand-over moves a partition once its previous owner has given it up", () => {
  const machine = new Machine();
  join(machine, "a");
  join(machine, "b");
  assertEquals(sharesOf(machine), { a: [8, 8], b: [0, 0] });
  const { generation } = machine.state.groups.get("g")!;
  release(machine, "a", generation - 1);
  assertEquals(sharesOf(machine).b, [0, 0]);
  release(machine, "a");
  assertEquals(sharesOf(machine), { a: [8, 0], b: [8, 0] });
  // The generation stays the same, so the members can continue to commit.
  assertEquals(machine.state.groups.get("g")!.generation, generation);
});

Deno.test("a group with hand-over moves partitions when the lease of their owner expires", () => {
  const machine = new Machine();
  join(machine, "a");
  join(machine, "b");
  const lease = { kind: LeaseKind.Service, id: "a" };
  const { registrationId } = machine.state.services.get("a")!;
  machine.run({ expireLeases: { leases: [{ ...lease, registrationId }] } });
  assertEquals(sharesOf(machine), { a: [0, 0], b: [16, 0] });
});

Deno.test("a group without hand-over moves partitions at once", () => {
  const machine = new Machine();
  join(machine, "a", false);
  join(machine, "b", false);
  assertEquals(sharesOf(machine), { a: [8, 0], b: [8, 0] });
  join(machine, "c");
  assertEquals(sharesOf(machine).c, [0, 0]);
});

Deno.test("a group with hand-over never assigns a partition twice, and finally assigns each once", () => {
  const random = seededRandom(seed);
  const machine = new Machine();
  const ids = ["a", "b", "c", "d", "e"];
  const membersNow = () => machine.state.groups.get("g")?.members ?? [];
  for (let step = 0; step < 400; step++) {
    const serviceId = ids[Math.floor(random() * ids.length)]!;
    const isMember = membersNow().some((each) => each.serviceId === serviceId);
    if (!isMember) join(machine, serviceId);
    else if (random() < 0.7) release(machine, serviceId);
    else machine.run({ leaveGroup: { serviceId, groupId: "g" } });
    const held = membersNow().flatMap((each) => [
      ...each.assigned,
      ...each.givingUp,
    ]);
    assertEquals(new Set(held).size, held.length, `SEED ${seed}`);
  }
  for (const { serviceId } of membersNow()) release(machine, serviceId);
  const given = membersNow().flatMap(({ assigned }) => assigned);
  assert(given.length === 0 || given.length === all.length, `SEED ${seed}`);
});
