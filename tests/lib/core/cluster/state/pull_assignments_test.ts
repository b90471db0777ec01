import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { pullPartitionsMax } from "../../../../../lib/core/cluster/limits.ts";
import { idCharsMax } from "../../../../../lib/core/cluster/state/rules.ts";
import {
  assignmentOf,
  badPullPartitions,
  badSourceId,
  ownedAssignments,
  partitionsLabel,
  sourceIdLabel,
} from "../../../../../lib/core/cluster/state/pull_assignments.ts";
import {
  Machine,
  nodeNamed,
  serviceNamed,
} from "../../../../fixtures/state/machine.ts";

function withSource(partitions?: string): Machine {
  const machine = new Machine();
  for (const id of [1, 2, 3]) machine.run({ registerNode: nodeNamed(id) });
  machine.run({
    registerService: {
      service: serviceNamed(
        "shop",
        partitions === undefined
          ? {}
          : { metadata: { labels: { [partitionsLabel]: partitions } } },
      ),
    },
  });
  return machine;
}

function owned({ state }: Machine) {
  const sources = [state.services.get("shop")!];
  return [1, 2, 3].map((nodeId) =>
    ownedAssignments(sources, state.nodes, nodeId).map(({ partition }) =>
      partition
    )
  );
}

Deno.test("ownedAssignments() assigns an undivided source to one node", () => {
  const machine = withSource();
  const owner = machine.state.nodes.pullOwner("shop", 0)!.nodeId;
  assertEquals(
    owned(machine),
    [1, 2, 3].map((id) => id === owner ? [undefined] : []),
  );
});

Deno.test("ownedAssignments() assigns each partition of a divided source to one node", () => {
  const assignments = owned(withSource("64"));
  assert(assignments.every(({ length }) => length > 0));
  assertEquals(
    assignments.flat().sort((a, b) => a! - b!),
    Array.from({ length: 64 }, (_, partition) => partition),
  );
});

function withReplicas(...ids: readonly string[]): Machine {
  const machine = new Machine();
  for (const id of [1, 2, 3]) machine.run({ registerNode: nodeNamed(id) });
  const labels = { [sourceIdLabel]: "shop", [partitionsLabel]: "64" };
  for (const id of ids) {
    const service = serviceNamed(id, { metadata: { labels } });
    machine.run({ registerService: { service } });
  }
  return machine;
}

/** The replica that is pulled from, by partition. */
function activeReplicas({ state }: Machine): ReadonlyMap<number, string> {
  const services = state.services.list({ includeUnhealthy: true });
  const assignments = [1, 2, 3].flatMap((id) =>
    ownedAssignments(services, state.nodes, id)
  );
  assertEquals(assignments.length, 64);
  assert(assignments.every(({ sourceId }) => sourceId === "shop"));
  return new Map(
    assignments.map(({ partition, source }) => [
      partition!,
      source.identity.serviceId,
    ]),
  );
}

Deno.test("ownedAssignments() chooses one replica of a source for each partition", () => {
  const two = activeReplicas(withReplicas("shop-a", "shop-b"));
  assertEquals(new Set(two.values()).size, 2);
  const three = activeReplicas(withReplicas("shop-a", "shop-b", "shop-c"));
  for (const [partition, replica] of three) {
    // All partitions that move go to the new replica.
    if (replica !== "shop-c") assertEquals(two.get(partition), replica);
  }
  assert([...three.values()].includes("shop-c"));
});

Deno.test("badSourceId() refuses an id that no offset can be committed for", () => {
  const refused = (id: string) =>
    badSourceId({ labels: { [sourceIdLabel]: id } });
  assertEquals(refused("shop"), undefined);
  for (const id of ["", "x".repeat(idCharsMax + 1)]) {
    assertEquals(
      refused(id)?.refusal.field,
      `metadata.labels["${sourceIdLabel}"]`,
    );
  }
});

Deno.test("assignmentOf() returns the partition whose owner pulls", () => {
  const whole = withSource().state.services.get("shop");
  const divided = withSource("4").state.services.get("shop");
  assertEquals([0, 3, 9].map((at) => assignmentOf(whole, at)), [0, 0, 0]);
  assertEquals([0, 3, 9].map((at) => assignmentOf(divided, at)), [0, 3, 1]);
  assertEquals(assignmentOf(undefined, 9), 9);
});

Deno.test("badPullPartitions() refuses an invalid number of partitions and names it", () => {
  const refusal = (value: string) =>
    badPullPartitions({
      labels: { [partitionsLabel]: value },
      recordTypesHandled: [],
      maxConcurrentRequests: 0,
      weight: 0,
    })?.refusal;
  assertEquals(refusal("1"), undefined);
  assertEquals(refusal(`${pullPartitionsMax}`), undefined);
  for (const value of ["0", "", "-1", "1.5", `${pullPartitionsMax + 1}`]) {
    assertEquals(refusal(value)?.code, Code.InvalidArgument, value);
    assertEquals(
      refusal(value)?.field,
      `metadata.labels["${partitionsLabel}"]`,
    );
  }
});
