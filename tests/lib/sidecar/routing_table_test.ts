import { assertEquals } from "@std/assert";
import type { ChannelPool } from "../../../lib/net/channel_pool.ts";
import type {
  InstanceRequest,
  ServedKind,
} from "../../../lib/records/flow/ports.ts";
import { RoutingTable } from "../../../lib/sidecar/routing_table.ts";
import type { StageAssignment } from "../../../proto/messages/sidecar.ts";
import { askAll, UnpluggedPool } from "../../fixtures/net/unplugged_pool.ts";
import { podOf } from "../../fixtures/sidecars/local_instances.ts";

const routers = ["http://10.0.0.8:50051", "http://10.0.0.9:50051"];

const once = {
  serviceName: "once",
  serviceType: 3,
  localEndpoint: "http://here:1",
  exactlyOnce: true,
};

const services = [once];

function tableOf(...stages: Partial<StageAssignment>[]): RoutingTable {
  const table = new RoutingTable({
    sidecarId: "pod-1",
    pool: new UnpluggedPool(),
    ownUrl: () => "http://10.0.0.1:9091",
    services: podOf(() => services),
    routers,
  });
  table.set({
    pipelineId: "p",
    isLocalComplete: false,
    pipelineVersion: 1n,
    stages: stages.map((stage) => ({
      stageId: "s",
      stageType: 4,
      serviceName: "once",
      nextStages: [],
      ...stage,
    })),
  }, new Set(["pulled"]));
  return table;
}

async function picked(table: RoutingTable, request: InstanceRequest) {
  await askAll(table, request);
  const found = table.pick(request);
  return typeof found === "object" ? found : undefined;
}

function pick(
  table: RoutingTable,
  kind: ServedKind,
  stageId = "s",
  leaveOut: (id: string) => boolean = () => false,
) {
  return picked(table, {
    kind,
    pipelineId: "p",
    stageId,
    selector: {
      serviceName: "once",
      groupId: "",
      labels: new Map(),
      loadBalance: "round_robin",
    },
    pulled: false,
    keyHash: 0,
    leaveOut,
  });
}

Deno.test("RoutingTable knows which sinks of the pod drop duplicates", async () => {
  const here = { localEndpoint: "http://here:1" };
  const once = await pick(tableOf(here), "sink");
  assertEquals([once?.id, once?.exactlyOnce], ["http://here:1", true]);
  const other = await pick(tableOf({ ...here, serviceName: "often" }), "sink");
  assertEquals(other?.exactlyOnce, false);
});

Deno.test("RoutingTable sends records of a stage in another pod to that pod, and makes no other calls to it", async () => {
  const remoteSidecar = { sidecarId: "pod-2", endpoint: "http://there:1" };
  const table = tableOf({ remoteSidecar });
  assertEquals(await pick(table, "sink"), undefined);
  assertEquals((await pick(table, "relay"))?.id, "pod-2 http://there:1");
  assertEquals(await pick(table, "relay", "s", () => true), undefined);
  table.delete("p");
  assertEquals(await pick(table, "relay"), undefined);
});

Deno.test("RoutingTable sends records of a pulled stage to a router, or to the next one", async () => {
  const table = tableOf({ stageId: "pulled" });
  assertEquals(await pick(table, "sink", "pulled"), undefined);
  const ids = routers.map((url) => `router ${url}`);
  assertEquals((await pick(table, "relay", "pulled"))?.id, ids[0]);
  const second = await pick(table, "relay", "pulled", (id) => id === ids[0]);
  assertEquals(second?.id, ids[1]);
});

Deno.test("RoutingTable closes the connection to a pod once no pipeline has a stage there", () => {
  const kept: string[][] = [];
  let local = ["http://here:1", "http://here:2"];
  const table = new RoutingTable({
    sidecarId: "pod-1",
    pool: {
      keepOnly: (urls: ReadonlySet<string>) => void kept.push([...urls].sort()),
    } as ChannelPool,
    ownUrl: () => "http://own",
    services: podOf(() =>
      local.map((localEndpoint) => ({ ...once, localEndpoint }))
    ),
    routers: [],
  });
  const set = (pipelineId: string, ...endpoints: string[]) =>
    table.set({
      pipelineId,
      isLocalComplete: false,
      pipelineVersion: 1n,
      stages: endpoints.map((endpoint, at) => ({
        stageId: `s${at}`,
        stageType: 3,
        serviceName: "sink",
        nextStages: [],
        remoteSidecar: { sidecarId: "other", endpoint },
      })),
    });
  for (let n = 0; n < 10; n++) set(`p${n}`, "http://a", "http://b");
  set("p0", "http://a", "http://a");
  table.delete("p1");
  assertEquals(kept, []);
  for (let n = 2; n < 10; n++) set(`p${n}`, "http://a");
  const others = ["http://here:1", "http://here:2", "http://own"];
  assertEquals(kept, [["http://a", ...others]]);
  local = ["http://here:2", "http://here:3"];
  set("p2", "http://a");
  const changed = ["http://here:2", "http://here:3", "http://own"];
  assertEquals(kept.slice(1), [["http://a", ...changed]]);
  for (let n = 0; n < 10; n++) table.delete(`p${n}`);
  assertEquals(kept.slice(2), [changed]);
});

Deno.test("RoutingTable balances a stage over services of one name, and skips a broken one", async () => {
  const second = { ...once, localEndpoint: "http://here:2" };
  const unnamed = { ...once, localEndpoint: "http://here:3", isAlias: true };
  const broken = new Set<string>();
  const table = new RoutingTable({
    sidecarId: "pod-1",
    pool: new UnpluggedPool(),
    ownUrl: () => "http://10.0.0.1:9091",
    services: podOf(() => [once, second, unnamed], broken),
    routers,
  });
  const selector = {
    serviceName: "once",
    groupId: "",
    labels: new Map(),
    loadBalance: "round_robin" as const,
  };
  table.set({
    pipelineId: "p",
    isLocalComplete: true,
    pipelineVersion: 1n,
    stages: [{
      stageId: "s",
      stageType: 3,
      serviceName: "once",
      nextStages: [],
      localEndpoint: "http://here:1",
    }],
  });
  const next = async (leftOut?: string) =>
    (await picked(table, {
      kind: "sink",
      pipelineId: "p",
      stageId: "s",
      selector,
      pulled: false,
      keyHash: 0,
      leaveOut: (id) => id === leftOut,
    }))?.id;
  assertEquals([await next(), await next(), await next()], [
    "http://here:1",
    "http://here:2",
    "http://here:1",
  ]);
  assertEquals([await next("http://here:2"), await next("http://here:2")], [
    "http://here:1",
    "http://here:1",
  ]);
  broken.add("http://here:1");
  assertEquals([await next(), await next()], [
    "http://here:2",
    "http://here:2",
  ]);
  // It does not replace one that only failed a moment ago.
  assertEquals(await next("http://here:2"), undefined);
  broken.add("http://here:2");
  assertEquals(new Set([await next(), await next()]).size, 2);
});

Deno.test("RoutingTable gives a stage only the services of its role", async () => {
  const lookup = { ...once, serviceType: 0, localEndpoint: "http://here:2" };
  const table = tableOf({ localEndpoint: "http://here:2" });
  services.push(lookup);
  const ids = [await pick(table, "sink"), await pick(table, "lookup")].map((
    each,
  ) => each?.id);
  services.pop();
  assertEquals(ids, ["http://here:1", "http://here:2"]);
});
