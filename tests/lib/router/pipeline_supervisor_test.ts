import { assert, assertEquals } from "@std/assert";
import { BackupClient } from "../../../clients/backup_client.ts";
import { commitOffsets } from "../../../lib/core/cluster/consensus/offset_changes.ts";
import type { ReplicatedState } from "../../../lib/core/cluster/consensus/replicated_state.ts";
import { offsetLookupTimeoutMs } from "../../../lib/router/limits.ts";
import {
  type PipelinesPort,
  pipelinesSliceMs,
  PipelineSupervisor,
} from "../../../lib/router/pipeline_supervisor.ts";
import { adminService } from "../../../proto/services.ts";
import { until } from "../../fixtures/consensus/metadata_cluster.ts";
import { edge, pipelineConfig, stage } from "../../fixtures/flow/pipelines.ts";
import { FlowWorld } from "../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../fixtures/flow/world_services.ts";
import { order } from "../../fixtures/flow/world_source.ts";
import { configCodec } from "../../../proto/shared_codecs.ts";
import { register } from "../../fixtures/state/services.ts";
import { StateCluster } from "../../fixtures/state/state_cluster.ts";
import { configOf, serviceNamed } from "../../fixtures/state/machine.ts";
import { ServiceType } from "../../../proto/messages/common.ts";

/** The calls that a node got, in order. */
function recorded(): { port: PipelinesPort; told: string[] } {
  const told: string[] = [];
  const port: PipelinesPort = {
    setPipeline: ({ id }) => void told.push(`runs ${id}`),
    removePipeline: (id) => {
      told.push(`stops ${id}`);
      return Promise.resolve();
    },
    giveUpPipeline: (id) => void told.push(`gives up ${id}`),
    servicesChanged: () => void told.push("services"),
    positionChanged: (sourceId, partition) =>
      void told.push(`position of ${sourceId}/${partition}`),
    holdSources: () => () => {},
    positionsChanged: () => {},
    skipRefused: (sourceId, partition) =>
      void told.push(`skips ${sourceId}/${partition}`),
    sourceReset: (sourceId) => void told.push(`reset ${sourceId}`),
    checkpointSaved: () => {},
    pullsChanged: () => {},
  };
  return { port, told };
}

function supervisorOf(
  { time }: StateCluster,
  replicated: ReplicatedState,
  port: PipelinesPort,
): PipelineSupervisor {
  return new PipelineSupervisor(replicated, port, time, time);
}

Deno.test("PipelineSupervisor.caughtUp() resolves once a node that was behind runs all confirmed pipelines", async () => {
  await using cluster = await StateCluster.start(3);
  const behind = await cluster.follower();
  const leader = cluster.node(await cluster.raft.leader());
  const { port, told } = recorded();
  const { replicated } = cluster.node(behind);
  const supervisor = supervisorOf(cluster, replicated, port);
  await supervisor.start();
  told.length = 0;
  cluster.raft.isolate(behind);
  await leader.calls.unary(adminService.methods.createPipeline, {
    config: pipelineConfig(),
  });
  await register(leader, "a");
  assertEquals(told, []);
  cluster.raft.heal();
  await supervisor.caughtUp();
  assertEquals(told, ["runs orders", "services"]);
  await supervisor.close();
});

Deno.test("PipelineSupervisor.caughtUp() resolves after a timeout if there is no majority", async () => {
  await using cluster = await StateCluster.start(3);
  const alone = await cluster.follower();
  const { port } = recorded();
  const { replicated } = cluster.node(alone);
  const supervisor = supervisorOf(cluster, replicated, port);
  cluster.raft.isolate(alone);
  const caughtUp = supervisor.caughtUp();
  await cluster.time.advance(offsetLookupTimeoutMs);
  await caughtUp;
});

Deno.test("PipelineSupervisor runs a restored pipeline, though the current one has the same id and version", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated, calls } = cluster.node(1);
  const ran: (string | undefined)[] = [];
  const port: PipelinesPort = {
    ...recorded().port,
    setPipeline: ({ stages }) => void ran.push(stages.at(-1)?.id),
  };
  const supervisor = supervisorOf(cluster, replicated, port);
  await supervisor.start();
  const create = (sink: string) =>
    calls.unary(adminService.methods.createPipeline, {
      config: pipelineConfig({
        stages: [stage("in", "source"), stage(sink, "sink")],
        edges: [edge("in", sink)],
      }),
    });
  const backup = new BackupClient(calls);
  await create("first");
  await backup.create("then");
  await calls.unary(adminService.methods.deletePipeline, {
    pipelineId: "orders",
    force: true,
  });
  await create("second");
  await until(() => ran.length === 2);
  await backup.restore("then");
  await until(() => ran.length === 3);
  assertEquals(ran, ["first", "second", "first"]);
  await supervisor.close();
});

Deno.test("PipelineSupervisor stops pipelines that a restored state does not have", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated, calls } = cluster.node(1);
  const { port, told } = recorded();
  const supervisor = supervisorOf(cluster, replicated, port);
  const backup = new BackupClient(calls);
  await backup.create("before");
  await supervisor.start();
  await calls.unary(adminService.methods.createPipeline, {
    config: pipelineConfig(),
  });
  await until(() => told.includes("runs orders"));
  told.length = 0;
  await backup.restore("before");
  await until(() => told.length === 3);
  assertEquals(told, ["stops orders", "gives up orders", "services"]);
  await supervisor.close();
});

Deno.test("PipelineSupervisor names the changed services, and looks for pulls only if one is or was a source", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const told: string[] = [];
  const supervisor = supervisorOf(cluster, replicated, {
    ...recorded().port,
    servicesChanged: (names) => void told.push(...names ?? ["all"]),
    pullsChanged: () => void told.push("pulls"),
  });
  await supervisor.start();
  assertEquals(told.splice(0), ["all", "pulls"]);
  const toldOf = async (name: string, serviceType: ServiceType) => {
    const service = serviceNamed("a", { identity: { name, serviceType } });
    await replicated.change("register", { registerService: { service } });
    await supervisor.caughtUp();
    return told.splice(0).join();
  };
  assertEquals(await toldOf("shop", ServiceType.Source), "shop,pulls");
  assertEquals(await toldOf("store", ServiceType.Sink), "store,shop,pulls");
  assertEquals(await toldOf("store", ServiceType.Sink), "store");
  await supervisor.close();
});

/** A node with the pipelines "p0", "p1" and so on, and a supervisor that starts one per turn. */
async function oneATurn(cluster: StateCluster, count: number) {
  const { replicated, calls } = cluster.node(1);
  for (let n = 0; n < count; n++) {
    await calls.unary(adminService.methods.createPipeline, {
      config: pipelineConfig({ id: `p${n}` }),
    });
  }
  const { port, told } = recorded();
  let ms = 0;
  const clock = {
    ...cluster.time,
    monotonicMs: () => (ms += pipelinesSliceMs),
  };
  const supervisor = new PipelineSupervisor(
    replicated,
    port,
    clock,
    cluster.time,
  );
  return { supervisor, told, calls };
}

Deno.test("PipelineSupervisor.start() gives other work a turn between pipelines", async () => {
  await using cluster = await StateCluster.start(1);
  const { supervisor, told } = await oneATurn(cluster, 10);
  const starting = supervisor.start();
  const seen: number[] = [];
  while (told.length < 11) {
    seen.push(told.length);
    await new Promise((resolve) => setImmediate(resolve));
  }
  await starting;
  assert(seen.length >= 10, seen.join());
  assertEquals(
    told.slice(1).sort(),
    Array.from({ length: 10 }, (_, n) => `runs p${n}`),
  );
  await supervisor.close();
});

Deno.test("PipelineSupervisor applies changes that were made during its start", async () => {
  await using cluster = await StateCluster.start(1);
  const { supervisor, told, calls } = await oneATurn(cluster, 10);
  const starting = supervisor.start();
  const { methods } = adminService;
  await calls.unary(methods.deletePipeline, { pipelineId: "p9", force: true });
  await calls.unary(methods.disablePipeline, { pipelineId: "p8", leave: true });
  await calls.unary(methods.createPipeline, {
    config: pipelineConfig({ id: "later" }),
  });
  await starting;
  await supervisor.caughtUp();
  const runs = new Set<string>();
  for (const each of told) {
    const [verb, id] = each.split(" ");
    if (verb === "runs") runs.add(id!);
    if (verb === "stops") runs.delete(id!);
  }
  assertEquals([...runs].sort(), [
    "later",
    ...Array.from({ length: 8 }, (_, n) => `p${n}`),
  ]);
  await supervisor.close();
});

Deno.test("PipelineSupervisor never runs a pipeline that was disabled or deleted before its turn", async () => {
  await using cluster = await StateCluster.start(1);
  const { supervisor, told, calls } = await oneATurn(cluster, 200);
  const starting = supervisor.start();
  const { methods } = adminService;
  const list = cluster.node(1).replicated.state.pipelines.list();
  const [disabled, deleted] = list.slice(-2).map((each) => each.pipelineId);
  await calls.unary(methods.disablePipeline, {
    pipelineId: disabled!,
    leave: true,
  });
  await calls.unary(methods.deletePipeline, {
    pipelineId: deleted!,
    force: true,
  });
  await starting;
  await supervisor.caughtUp();
  assertEquals(told.filter((each) => each.startsWith("runs ")).length, 198);
  assert(!told.includes(`runs ${disabled}`));
  assert(!told.includes(`runs ${deleted}`));
  await supervisor.close();
});

Deno.test("PipelineSupervisor stops a pipeline that is disabled while others still start", async () => {
  await using cluster = await StateCluster.start(1);
  const { supervisor, told, calls } = await oneATurn(cluster, 200);
  let begins = true;
  const starting = supervisor.start().then(() => begins = false);
  const first = await until(() => told.find((each) => /^runs/.test(each)));
  const id = first.replace("runs ", "");
  await calls.unary(adminService.methods.disablePipeline, {
    pipelineId: id,
    leave: true,
  });
  await until(() => told.includes(`stops ${id}`));
  assert(begins, "it had begun");
  await starting;
  await supervisor.close();
});

Deno.test("PipelineSupervisor.close() ends an unfinished start", async () => {
  await using cluster = await StateCluster.start(1);
  const { supervisor, told } = await oneATurn(cluster, 10);
  const starting = supervisor.start();
  await supervisor.close();
  await starting;
  assert(told.length < 10, told.join());
});

Deno.test("PipelineSupervisor informs the flow of offsets that operators have changed", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const { port, told } = recorded();
  const supervisor = supervisorOf(cluster, replicated, port);
  await supervisor.start();
  told.length = 0;
  const hold = { first: 11n, last: 12n };
  await commitOffsets(replicated, [
    { sourceId: "a", partition: 0, offset: 10n, hold, epoch: 0 },
  ]);
  await replicated.change("skip", { skipRefused: { sourceId: "a" } });
  await replicated.change("reset", { resetOffsets: { sourceId: "a" } });
  await until(() => told.includes("reset a"));
  assertEquals([...new Set(told)], ["position of a/0", "skips a/0", "reset a"]);
  await supervisor.close();
});

Deno.test("PipelineSupervisor names a pipeline that it cannot run, until it is disabled", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(await cluster.raft.leader());
  const supervisor = supervisorOf(cluster, replicated, recorded().port);
  const pipelineId = "odd";
  const config = configOf([{ id: "alone", service: "enrich" }]);
  await replicated.change("create", {
    createPipeline: { pipelineId, config, enabled: true },
  });
  await supervisor.start();
  assertEquals([...supervisor.invalidIds], [pipelineId]);
  await replicated.change("disable", { setPipelineEnabled: { pipelineId } });
  await supervisor.caughtUp();
  assertEquals([...supervisor.invalidIds], []);
  await supervisor.close();
});

/** One command creates two readers. A record arrives after the start of each, and both sinks must get both. */
async function assertStartTogether(isWatching: boolean): Promise<void> {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const world = new FlowWorld();
  await using flow = world.flow;
  const source = world.source();
  let pushed = 0;
  const port: PipelinesPort = {
    ...recorded().port,
    holdSources: () => flow.holdSources(),
    setPipeline(pipeline) {
      flow.setPipeline(pipeline);
      source.push([order(++pushed)]);
    },
  };
  let ms = 0;
  const { time } = cluster;
  const clock = { ...time, monotonicMs: () => (ms += pipelinesSliceMs) };
  const supervisor = new PipelineSupervisor(replicated, port, clock, time);
  const steps = ["a", "b"].map((id) => {
    world.serve(id, writesAll);
    const config = configCodec.encode({
      id,
      stages: [stage("orders", "source"), stage(id, "sink")],
      edges: [edge("orders", id)],
    });
    return { createPipeline: { pipelineId: id, config, enabled: true } };
  });
  if (isWatching) {
    await supervisor.start();
    await supervisor.caughtUp();
  }
  await replicated.change("create", { changePipelines: { steps } });
  if (!isWatching) await supervisor.start();
  await supervisor.caughtUp();
  await supervisor.close();
  world.time.pass(1_000);
  assertEquals(world.sequencesOf("a").flat(), [1, 2]);
  assertEquals(world.sequencesOf("b").flat(), [1, 2]);
}

Deno.test("PipelineSupervisor lets no record in between the events of a command", () =>
  assertStartTogether(true));

Deno.test("PipelineSupervisor lets no record in between the slices of a whole state", () =>
  assertStartTogether(false));
