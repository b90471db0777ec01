import { assertEquals } from "@std/assert";
import { serviceCharsMax } from "../../../../../lib/core/cluster/state/service_rules.ts";
import {
  podReplicas,
  unregisteredReplicas,
} from "../../../../../lib/core/cluster/state/pod_replicas.ts";
import { serviceNamed } from "../../../../fixtures/state/machine.ts";
import { withPods } from "../../../../fixtures/state/pods.ts";

Deno.test("a service that is registered and in a pod counts once, and keeps its labels", () => {
  const machine = withPods([{}], [{}], [{}]);
  const labels = { region: "eu" };
  for (
    const [host, sidecarId] of [["10.0.0.1", ""], ["other", "pod-2"]] as const
  ) {
    const service = serviceNamed(host, {
      identity: { serviceId: host, name: "store" },
      endpoint: { host, port: 1 },
      metadata: { labels },
      sidecarId,
    });
    machine.run({ registerService: { service } });
  }
  assertEquals(
    unregisteredReplicas(machine.state).map(({ sidecarId }) => sidecarId),
    ["pod-3"],
  );
  assertEquals(
    podReplicas(machine.state, "store").map(({ service }) =>
      service?.traits?.labels
    ),
    [labels, labels, {}],
  );
});

Deno.test("the state takes traits of any size, as the versions that cannot read them do", () => {
  const version = "1".repeat(serviceCharsMax);
  assertEquals(withPods([{ traits: { version } }]).state.sidecars.size, 1);
});
