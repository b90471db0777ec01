import { assertEquals } from "@std/assert";
import {
  isSelected,
  ofType,
  routerListings,
  takesCalls,
} from "../../../../../lib/core/cluster/state/listings.ts";
import { ServiceType } from "../../../../../proto/messages/common.ts";
import { withPods } from "../../../../fixtures/state/pods.ts";

Deno.test("isSelected() applies labels and groups to the services of pods", () => {
  const { state } = withPods(
    [{}],
    [{ traits: { labels: { region: "eu" } } }],
    [{ traits: { groupIds: ["g"] } }],
  );
  const selected = (groupId: string, ...labels: [string, string][]) =>
    routerListings(state).map((each) =>
      isSelected({ serviceName: "store", groupId, labels }, each)
    );
  assertEquals(selected(""), [true, true, true]);
  assertEquals(selected("", ["region", "eu"]), [false, true, false]);
  assertEquals(selected("g"), [false, false, true]);
});

Deno.test("takesCalls() leaves out a sidecar without traits, a draining one, and an unhealthy service", () => {
  const machine = withPods([{ traits: undefined }], [{}], [{}], [{}]);
  const of = (sidecarId: string) => ({ sidecarId, registrationId: "r" });
  machine.run({ setSidecarDraining: { ...of("pod-2"), draining: true } });
  machine.run({ setSidecarHealth: { ...of("pod-3"), unhealthy: ["store"] } });
  assertEquals(routerListings(machine.state).map(takesCalls), [
    false,
    false,
    false,
    true,
  ]);
});

Deno.test("ofType() gives a service without a type any role that no namesake in its pod has", () => {
  const any = { serviceType: 0, localEndpoint: "http://localhost:2" };
  const all = routerListings(withPods([{}, any], [any]).state);
  assertEquals(ofType(all, ServiceType.Sink), [all[0], all[2]]);
  assertEquals(ofType(all, ServiceType.Lookup), [all[1], all[2]]);
});
