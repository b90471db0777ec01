/**
 * Goal: a cluster of the last release without limited tokens is updated under load, and its pods change to the role
 * `sidecar`. No record is lost, and no old process takes a limited token for a full one. Method: routers and sidecars
 * of both versions as processes, while four producers push. No leak checks: grpc-js may still dial a process that is gone.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { AdminClient, Code, ConveyorError, SourceClient } from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import {
  runServer,
  type ServerProcess,
} from "../../fixtures/process/server_process.ts";
import { line } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { compareStates } from "../../update/rolling_update.ts";
import {
  allTokens,
  as,
  MixedCluster,
  oldTokens,
  type Pod,
  type PodPlan,
} from "./mixed_cluster.ts";
import { fileSink, Producer } from "./steady_load.ts";
import {
  checkAsksForPipeline,
  checkForeignLetters,
  checkListsOwnLetters,
  foreignPipeline,
  makeLetters,
  ownPipeline,
} from "./team_letters.ts";

/** The longest pause of a producer, beyond the time in which a sidecar starts. */
const standstillMsMax = 30_000;

const local = { address: "127.0.0.1:0", signals: false };
const released: PodPlan = {
  version: "released",
  token: "node",
  known: oldTokens,
};
const updated: PodPlan = { ...released, version: "present" };
const limited: PodPlan = { ...updated, token: "pods", known: allTokens };

/** A pipeline that has the name of its source. */
function pipeline(id: string, ...services: string[]) {
  const { stages, ...rest } = line(...services);
  const [source, ...others] = stages;
  const first = { ...source!, serviceSelector: { serviceName: id } };
  return { ...rest, id, stages: [first, ...others] };
}

/** The cluster with its pods and its load. The pod `legacy` is never updated. */
async function startShop(folder: string, stack: AsyncDisposableStack) {
  const cluster = stack.use(await MixedCluster.start(folder));
  const sinkAt = async (name: string) =>
    `${name}=sink@${stack.use(await fileSink(`${folder}/${name}`)).url}`;
  const model = stack.use(await serveTransform((record) => record, local));
  const picky = stack.use(
    await serveSink(() => {
      throw new ConveyorError(Code.InvalidArgument, "no");
    }, local),
  );
  const legacy = cluster.pod(
    "shop-legacy",
    "shop-orders=source",
    await sinkAt("shop-archive"),
    `picky=sink@${picky.url}`,
  );
  const front = cluster.pod(
    "shop-front",
    "shop-carts=source",
    `shop-model=transform@${model.url}`,
  );
  const back = cluster.pod(
    "shop-back",
    "shop-stock=source",
    await sinkAt("shop-store"),
  );
  await cluster.startSidecar(legacy, released);
  await cluster.startSidecar(front, released);
  await cluster.startSidecar(back, updated);
  for (const pod of [legacy, front, back]) await cluster.sidecarOf(pod).url();

  await using admin = await AdminClient.connect(cluster.urls, as("admin"));
  for (const id of [ownPipeline, foreignPipeline]) {
    await admin.createPipeline(pipeline(id, "picky"));
  }
  await makeLetters(cluster);
  const flows: [string, Pod | undefined, ...string[]][] = [
    ["shop-carts", front, "shop-model", "shop-store"],
    ["shop-orders", legacy, "shop-store"],
    ["shop-stock", back, "shop-archive"],
    ["shop-clicks", undefined, "shop-model", "shop-store"],
  ];
  const files = new Map<Producer, string>();
  for (const [id, pod, ...services] of flows) {
    await admin.createPipeline(pipeline(id, ...services));
    const source = pod
      ? await SourceClient.connectToSidecar(pod.url, id, as("producer"))
      : await SourceClient.connect(cluster.urls, id, as("producer"));
    const producer = new Producer(id, stack.use(source));
    stack.defer(() => producer.stop());
    files.set(producer, `${folder}/${services.at(-1)}`);
  }
  return { cluster, legacy, front, back, files };
}

async function updateUnderLoad(t: Deno.TestContext, folder: string) {
  await using stack = new AsyncDisposableStack();
  const { cluster, legacy, front, back, files } = await startShop(
    folder,
    stack,
  );
  const { nodes, urls } = cluster, producers = [...files.keys()];
  const first = nodes[0]!, second = nodes[1]!, third = nodes[2]!;
  const flows = () => Promise.all(producers.map((each) => each.flows()));
  const wayBack = async () =>
    (await cluster.ctl("admin", first.url, "nodes")).stderr;
  let startingMs = 0;
  const move = async (pod: Pod, plan: PodPlan) => {
    const sidecar = await cluster.startSidecar(pod, plan);
    const startMs = performance.now();
    await sidecar.url();
    startingMs += Math.round(performance.now() - startMs);
  };
  /** Each step needs the earlier ones, so a failure ends the test. */
  const step = async (name: string, work: () => Promise<unknown>) => {
    const hasPassed = await t.step(name, async () => {
      startingMs = 0;
      await work();
      await flows();
      const pauses = producers.map((each) => each.takeStandstillMs());
      report(
        `pauses of ${pauses.join(", ")} ms; sidecar start ${startingMs} ms`,
      );
      const longestMs = Math.max(...pauses) - startingMs;
      assert(longestMs < standstillMsMax, "The load stood still");
    });
    assert(hasPassed, cluster.logs);
  };

  await step("an old router refuses a file with a new line", async () => {
    const refusal = /line 4 must begin with a role/;
    const tokens = ["oncall", "pods", "anyPod"] as const;
    await Promise.all(tokens.map(async (token, at) => {
      const known = [...oldTokens, token], node = nodes[at]!;
      const { code, stderr } = await runServer([
        ...["--listen-addr", "127.0.0.1:0", "--http-addr", "off"],
        ...["--data-dir", `${folder}/${token}`],
        ...cluster.accessFlags(token, "node", known),
      ], cluster.versions.released);
      assertEquals(code, 64);
      assertMatch(stderr, refusal);
      const logged = await cluster.reload(node, known);
      assertStringIncludes(logged, "the old contents stay in use");
      assertMatch(logged, refusal);
      const refused = await cluster.ctl(token, node.url, "services");
      assertStringIncludes(refused.stderr, "is not in the tokens file");
      assertEquals((await cluster.ctl("admin", node.url, "services")).code, 0);
    }));
  });

  for (const node of [first, second]) {
    await step(
      `router ${node.id} is updated, and its old peers get no limited call`,
      async () => {
        await cluster.restart(node, "present", allTokens);
        await flows();
        await checkForeignLetters(cluster, node.url);
        await checkAsksForPipeline(cluster, node.url);
      },
    );
  }

  await step("the role sidecar waits for the last old router", async () => {
    const early = cluster.pod("shop-early", "shop-early=source");
    const plan = { ...limited, routers: [first.url, second.url] };
    const sidecar = await cluster.startSidecar(early, plan);
    assertStringIncludes(
      await sidecar.line("node 3 must be updated"),
      "The router refuses this sidecar",
    );
    await cluster.killSidecar(early);
  });

  await step("the last router is updated", async () => {
    await cluster.restart(third, "present", oldTokens);
    await move(front, updated);
    assertMatch(await wayBack(), /39ed5f10 is possible/);
  });

  await step("a router goes back, and gets no limited call", async () => {
    await cluster.restart(third, "released", oldTokens);
    await flows();
    for (const { url } of [first, second]) {
      await checkForeignLetters(cluster, url);
    }
  });

  await step("all routers are updated, and get the new lines", async () => {
    await cluster.restart(third, "present", oldTokens);
    assertMatch(await cluster.reload(third, allTokens), /Tokens reloaded/);
    await flows();
    for (const url of urls) {
      await checkListsOwnLetters(cluster, url);
      await checkForeignLetters(cluster, url);
    }
  });

  await step("an old sidecar cannot use the role sidecar", async () => {
    const stale = cluster.pod("shop-stale", "shop-stale=source");
    const plan: PodPlan = { ...released, token: "pods" };
    const sidecar = await cluster.startSidecar(stale, plan);
    await sidecar.line("update it to use the role sidecar");
    await cluster.killSidecar(stale);
    assertMatch(await wayBack(), /39ed5f10 is possible/);
  });

  await step("the first pod with the role ends the way back", async () => {
    await move(back, limited);
    await cluster.sidecarOf(legacy).line("Passing a source to a router");
    const said = await wayBack();
    assertMatch(said, /needs a backup from before the upgrade: .*role sidecar/);
    assert(!said.includes("fresh backup"), said);
  });

  await step("the leader is killed", async () => {
    let leaderId = 0n;
    await until(async () =>
      ({ leaderId } = await cluster.statusAt(first)).leaderId > 0n
    );
    const leader = nodes[Number(leaderId) - 1]!;
    await leader.kill();
    await flows();
    await cluster.restart(leader, "present", allTokens);
  });

  await step("the second pod gets the role", () => move(front, limited));

  await step("a limited sidecar is killed", async () => {
    await cluster.killSidecar(back);
    await move(back, limited);
  });

  await step("the release cannot use a data directory any more", async () => {
    assertEquals(await third.stop(), 0);
    cluster.writeTokens(third.id, oldTokens);
    const process = third.start(cluster.versions.released);
    await process.line("version of the router");
    assert(await process.ended() !== 0);
    await third.kill();
    await cluster.restart(third, "present", allTokens);
    for (const node of nodes) {
      assertEquals((await cluster.statusAt(node)).wayBack?.possible, false);
    }
  });

  for (const producer of producers) producer.stop();
  for (const [producer, file] of files) {
    const repeats = await producer.checkArrived(file);
    report(`${producer.sourceId}: ${producer.acked} acked, ${repeats} repeats`);
  }
  await compareStates(urls, as("admin"));
  // A restarted sidecar refuses its old secret for a moment, so only the other processes count.
  const refusalsOf = ({ lines }: ServerProcess) =>
    lines.filter((line) => line.includes("Call refused"));
  assertEquals(refusalsOf(cluster.sidecarOf(legacy)), []);
  assertEquals(
    nodes.flatMap(({ process }) => refusalsOf(process))
      .filter((line) => line.includes("pods")),
    [],
  );
}

function report(text: string): void {
  // deno-lint-ignore no-console -- the figures belong in the job's log
  console.log(text);
}

Deno.test({
  name: "a released cluster changes to limited tokens under load",
  sanitizeOps: false,
  sanitizeResources: false,
}, (t) => inFolder((folder) => updateUnderLoad(t, folder)));
