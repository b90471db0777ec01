/**
 * Goal: the readers of a source change together at each router and sidecar, whoever dies halfway. Method: three
 * routers and a sidecar are processes. Under load, teams of three readers are created, paused, resumed and deleted.
 * In each round, one of these commands meets a SIGKILL. Each sink must have each acked record.
 */
import { assertEquals } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { Killable } from "../../fixtures/process/killable.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { readers, SharedLoad } from "../../fixtures/routers/shared_load.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { until } from "../../fixtures/time/until.ts";

const rounds = 20;
/** The first team runs in the routers, and the second in the sidecar. Only a part of the third lies in the pod. */
const teams = [
  { ids: ["a", "b", "c"], sources: ["pulled", "pushed"] },
  { ids: ["d", "e", "f"], sources: ["own"] },
  { ids: ["g", "h", "i"], sources: ["guest"] },
];
const inPod = ["d", "e", "f", "g", "h"];
const allIds = teams.flatMap(({ ids }) => ids);
const loopback = {
  deno: ["read", "write", "env", "sys", "net=127.0.0.1"]
    .map((right) => `--allow-${right}`),
};

interface Site {
  readonly cluster: RouterCluster;
  readonly admin: AdminClient;
  readonly sidecar: Killable;
  readonly load: SharedLoad;
}

type Kill = (site: Site, words: string[], afterMs: number) => Promise<void>;

const killLeader: Kill = async ({ cluster, admin, load }, words, afterMs) => {
  let leaderId = 0n;
  await until(async () => {
    ({ leaderId } = await admin.clusterStatus());
    return leaderId > 0n;
  });
  const command = load.attempt(...words);
  await delay(afterMs);
  await cluster.restart([cluster.nodes[Number(leaderId) - 1]!], loopback);
  await command;
};

const killSidecar: Kill = async ({ sidecar, load }, words, afterMs) => {
  const command = load.attempt(...words);
  await delay(afterMs);
  await sidecar.kill();
  await Promise.all([command, sidecar.start()]);
};

/** The command dies as soon as it has changed any pipeline. */
const killCommand: Kill = async ({ cluster, admin }, words) => {
  const running = async () => (await admin.listPipelines()).length;
  const before = await running();
  await using _command = new ServerProcess(words, {
    script: "clients/ctl/conveyor.ts",
    env: { CONVEYOR_ROUTER: cluster.urls.join() },
  });
  await until(async () => await running() !== before, 5);
};

async function startSite(stack: AsyncDisposableStack): Promise<Site> {
  const cluster = stack.use(await RouterCluster.start(3, loopback));
  const { urls } = cluster;
  const admin = stack.use(await AdminClient.connect(urls));
  const processes = stack.use(new AsyncDisposableStack());
  const load = stack.use(new SharedLoad(urls, 20));
  const local = ["own=source"];
  for (const id of allIds) {
    const { host } = new URL(await load.sink(id, inPod.includes(id)));
    if (inPod.includes(id)) local.push(`${id}=sink@${host}`);
  }
  const [port] = freePorts(1);
  const sidecar = new Killable(
    new URL("../../../lib/cli/sidecar_main.ts", import.meta.url),
    ...["--sidecar-id", "pod", "--cluster-endpoint", urls.join()],
    ...["--listen-host", "127.0.0.1", "--grpc-port", `${port}`],
    ...["--heartbeat-interval-secs", "1", "--local-services", local.join()],
  );
  await processes.use(sidecar).start();
  await load.servePulled();
  load.keepPushing(await SourceClient.connect(urls, "pushed"));
  for (const source of ["own", "guest"]) {
    const url = `http://127.0.0.1:${port}`;
    load.keepPushing(await SourceClient.connectToSidecar(url, source));
  }
  return { cluster, admin, sidecar, load };
}

async function assertNoTeamSplit({ admin }: Site): Promise<void> {
  const running = new Set((await admin.listPipelines()).map(({ id }) => id));
  for (const { ids } of teams) {
    const found = ids.filter((id) => running.has(id));
    if (found.length > 0) assertEquals(found, ids);
  }
}

Deno.test("each reader has each acked record, though the leader, the sidecar and the command are killed", async (t) => {
  await using stack = new AsyncDisposableStack();
  const site = await startSite(stack);
  const { load } = site;
  const random = seededRandom(1);
  const file = load.file(teams.flatMap((it) => readers(it.ids, it.sources)));
  const commands = [
    ["apply", "-f", file],
    ["disable", ...allIds],
    ["enable", ...allIds],
  ];
  for (let round = 0; round < rounds; round++) {
    const kill = [killLeader, killSidecar, killCommand][round % 3]!;
    const hit = commands[Math.floor(round / 3) % 3]!;
    const name = `round ${round + 1}: ${kill.name} during ${hit[0]}`;
    const isWhole = await t.step(name, async () => {
      if (round > 0) await load.run("delete", "--force", ...allIds);
      for (const words of commands) {
        if (words === hit) await kill(site, words, random() * 100);
        await assertNoTeamSplit(site);
        await load.run(...words);
        if (words[0] === "disable") continue;
        await Promise.all(
          teams.map(({ ids, sources }) => load.assertWhole(ids, sources)),
        );
      }
    });
    if (!isWhole) return;
  }
});
