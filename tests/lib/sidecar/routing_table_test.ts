/** Goal: a sidecar finds the replicas and relays of a stage. Method: made-up addresses, which nothing dials. */
import { assertEquals } from "@std/assert";
import { rawMethod } from "../../../proto/service.ts";
import { podService } from "../../../proto/services.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { nextTurn } from "../../../lib/base/pause.ts";
import type { InstanceRequest } from "../../../lib/core/flow/ports.ts";
import { compilePipeline } from "../../../lib/core/topology/pipeline.ts";
import { RoutingTable } from "../../../lib/sidecar/routing_table.ts";
import { podReplicas } from "../../../lib/core/cluster/state/pod_replicas.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { edge, pipelineConfig, stage } from "../../fixtures/flow/pipelines.ts";
import { UnpluggedPool } from "../../fixtures/net/unplugged_pool.ts";
import { podOf } from "../../fixtures/sidecars/local_instances.ts";
import { withPods } from "../../fixtures/state/pods.ts";

const routers = ["http://localhost:8", "http://localhost:9"];
const own = ["http://localhost:1", "http://localhost:2"];
const replicas = podReplicas(
  withPods(own.map((localEndpoint) => ({ localEndpoint })), [{}]).state,
);

/** The table of a pod, and the selector of the sink "store". */
function podWith(sidecarId = "pod-1") {
  const broken = new Set<string>(), pool = new UnpluggedPool();
  const kept: string[][] = [];
  pool.keepOnly = (urls) =>
    void kept.push(Iterator.from(urls.keys()).toArray());
  const stated = replicas.filter((each) => each.sidecarId === sidecarId).map((
    { service },
  ) => service!);
  const services = podOf(stated, broken);
  const table = new RoutingTable({
    sidecarId,
    pool,
    services,
    routers,
  });
  const config = pipelineConfig({
    stages: [stage("orders", "source"), stage("store", "sink")],
    edges: [edge("orders", "store")],
  });
  const compiled = compilePipeline(config, true);
  if (compiled.kind === "invalid") throw new Error("invalid pipeline");
  const { selector } = compiled.pipeline.stages[1]!;
  const pick = async (
    more: Partial<InstanceRequest> = {},
  ): Promise<string | undefined> => {
    const picked = table.pick({
      kind: "sink",
      pipelineId: "p",
      stageId: "store",
      selector,
      pulled: false,
      keyHash: 0,
      leaveOut: () => false,
      ...more,
    });
    // A replica is first asked for its limits.
    if (picked === "busy") return await nextTurn().then(() => pick(more));
    return typeof picked === "object" ? picked.id : picked;
  };
  return { table, broken, kept, selector, pick };
}

Deno.test("RoutingTable takes turns in its own pod, and leaves it if no service there works", async () => {
  const { table, broken, pick } = podWith();
  table.setPods({ version: "1", replicas });
  assertEquals([await pick(), await pick()].sort(), [
    "pod-1/store@localhost:1",
    "pod-1/store@localhost:2",
  ]);
  for (const url of own) broken.add(url);
  table.servicesChanged();
  assertEquals(await pick(), "pod-2/store@localhost:1");
});

Deno.test("RoutingTable gives a key the same replica in all pods", async () => {
  const [first, second] = await Promise.all(["pod-1", "pod-2"].map((id) => {
    const pod = podWith(id);
    pod.table.setPods({ version: "1", replicas });
    const selector = {
      ...pod.selector,
      loadBalance: "consistent_hash",
    } as const;
    return Array.fromAsync(
      { length: 40 },
      (_, at) => pod.pick({ selector, keyHash: at * 100_000_007 }),
    );
  }));
  assertEquals(first, second);
  assertEquals(new Set(first).size, 3);
});

Deno.test("RoutingTable sends the records of a pulled stage to a router, or to the next one", async () => {
  const { pick } = podWith();
  const [first, second] = routers.map((url) => `router ${url}`);
  assertEquals(await pick({ kind: "relay" }), first);
  assertEquals(
    await pick({ kind: "relay", leaveOut: (id) => id === first }),
    second,
  );
});

Deno.test("RoutingTable keeps its connections to routers when a pod leaves, as they can have relayed records", () => {
  const { table, kept } = podWith("pod-3");
  table.setPods({ version: "1", replicas });
  table.setPods({ version: "2", replicas: [] });
  assertEquals(kept.at(-1), routers);
});

Deno.test("a sidecar asks for the new token at once if a restarted sidecar refuses the old one", async () => {
  const pool = new UnpluggedPool(), endpoint = "http://localhost:4";
  let asked = 0;
  const { channels } = new RoutingTable({
    sidecarId: "pod-1",
    pool,
    services: podOf([], new Set()),
    routers,
    onOldToken: () => asked++,
  });
  for (
    const [callee, code, total] of [
      [endpoint, Code.PermissionDenied, 0],
      [{ endpoint, secret: "old" }, Code.Unavailable, 0],
      [{ endpoint, secret: "old" }, Code.PermissionDenied, 1],
    ] as const
  ) {
    pool.call = () => Promise.reject(new ConveyorError(code, "no"));
    const method = rawMethod(podService.methods.passCall);
    const limits = { signal: new AbortController().signal, timeoutMs: 1_000 };
    await rejection(
      channels.call(callee, method, new Uint8Array(), limits),
      code,
    );
    assertEquals(asked, total);
  }
});
