import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { Sidecars } from "../../../../../lib/core/cluster/state/sidecars.ts";
import type { StateEvent } from "../../../../../lib/core/cluster/state/types.ts";
import { StageType } from "../../../../../proto/messages/router.ts";
import { ServiceType } from "../../../../../proto/messages/sidecar.ts";
import {
  LeaseKind,
  type Sidecar,
} from "../../../../../proto/messages/state.ts";
import { Machine, sidecarNamed } from "../../../../fixtures/state/machine.ts";

const held = { sidecarId: "s", registrationId: "s-registration" };
const lease = {
  kind: LeaseKind.Sidecar,
  id: "s",
  registrationId: "s-registration",
};

function withSidecar(): Machine {
  const machine = new Machine();
  machine.run({ registerSidecar: sidecarNamed("s", ["enrich", "archive"]) });
  return machine;
}

function shown(events: readonly StateEvent[]): string[] {
  return events.map((event) =>
    event.kind === "sidecarChanged" ? event.change : event.kind
  );
}

Deno.test("Sidecars.register() adds a sidecar, and a later registration replaces it", () => {
  const machine = new Machine();
  const register = (registrationId: string) =>
    machine.run({ registerSidecar: sidecarNamed("s", [], { registrationId }) });
  assertEquals(shown(register("one").events), ["added", "leaseStarted"]);
  assertEquals(shown(register("two").events), ["modified", "leaseStarted"]);
  assertEquals(machine.state.sidecars.get("s")?.registrationId, "two");
  assertEquals(machine.state.sidecars.list().length, 1);
  assertEquals(machine.state.leases(), [
    {
      lease: { ...lease, registrationId: "two" },
      ttlMs: 15_000,
      expired: false,
    },
  ]);
});

Deno.test("Sidecars refuse calls from a replaced or unknown registration", () => {
  const machine = withSidecar();
  const codes = (holder: { sidecarId: string; registrationId: string }) => [
    machine.refused({ deregisterSidecar: holder }).code,
    machine.refused({ setSidecarHealth: holder }).code,
    machine.refused({ setSidecarDraining: holder }).code,
    machine.refused({ tellSidecar: holder }).code,
  ];
  assertEquals(
    codes({ ...held, registrationId: "older" }),
    Array(4).fill(Code.FailedPrecondition),
  );
  assertEquals(
    codes({ ...held, sidecarId: "x" }),
    Array(4).fill(Code.NotFound),
  );
  assertEquals(machine.refused({ registerSidecar: {} }).field, "sidecar");
});

Deno.test("Sidecars.deregister() removes the sidecar", () => {
  const machine = withSidecar();
  const { events } = machine.run({ deregisterSidecar: held });
  assertEquals(shown(events), ["removed", "leaseEnded"]);
  assertEquals(machine.state.sidecars.size, 0);
});

Deno.test("Sidecars.setHealth() keeps only services of the sidecar, and sends events for changes only", () => {
  const machine = withSidecar();
  const set = (unhealthy: readonly string[]) =>
    shown(
      machine.run({ setSidecarHealth: { ...held, unhealthy } }).events,
    );
  assertEquals(set(["other"]), []);
  assertEquals(set(["enrich", "archive", "enrich"]), ["modified"]);
  assertEquals(machine.state.sidecars.get("s")?.unhealthy, [
    "archive",
    "enrich",
  ]);
  assertEquals(set(["archive", "enrich"]), []);
});

Deno.test("Sidecars with an expired lease return with their next heartbeat, or are removed", () => {
  const machine = withSidecar();
  const leases = [lease, { ...lease, registrationId: "older" }];
  const run = (
    kind: "expireLeases" | "reviveLeases" | "removeExpired",
  ) => shown(machine.run({ [kind]: { leases } }).events);
  assertEquals(run("removeExpired"), []);
  const older = { expireLeases: { leases: leases.slice(1) } };
  assertEquals(machine.run(older).events, []);
  assertEquals(run("expireLeases"), ["leaseExpired", "modified"]);
  assertEquals(run("expireLeases"), []);
  assertEquals(run("reviveLeases"), ["leaseRevived", "modified"]);
  run("expireLeases");
  assertEquals(run("removeExpired"), ["removed", "leaseEnded"]);
});

Deno.test("Sidecars.tell() records the assignments that were sent, without an event", () => {
  const machine = withSidecar();
  const told = { q: 2, p: 1 };
  const { events } = machine.run({
    tellSidecar: { ...held, told, toldDraining: true },
  });
  assertEquals(events, []);
  const sidecar = machine.state.sidecars.get("s")!;
  assertEquals(Object.entries(sidecar.told), [["p", 1], ["q", 2]]);
  assertEquals(sidecar.toldDraining, true);
});

Deno.test("Sidecars.hosting() returns sidecars with a healthy service for the stage", () => {
  const sidecars = new Sidecars();
  const load = (sidecarId: string, more: Partial<Sidecar>) =>
    sidecars.load({
      sidecar: {
        sidecarId,
        podName: "",
        namespace: "",
        endpoint: "",
        registrationId: "r",
        leaseTtlMs: 1,
        registeredAtMs: 0,
        expired: false,
        draining: false,
        unhealthy: [],
        told: {},
        toldDraining: false,
        services: [{
          serviceName: "enrich",
          serviceType: ServiceType.Transform,
          localEndpoint: "http://localhost",
        }],
        ...more,
      },
    });
  load("b", {});
  load("a", {});
  load("expired", { expired: true });
  load("draining", { draining: true });
  load("sick", { unhealthy: ["enrich"] });
  load("other", { services: [] });
  const ids = (stageType: StageType) =>
    sidecars.hosting("enrich", stageType).map(({ id }) => id);
  assertEquals(ids(StageType.Transform), ["a", "b"]);
  assertEquals(ids(StageType.Lookup), ["a", "b"]);
  assertEquals(ids(StageType.Sink), []);
});
