/**
 * Goal: whichever pod dies at whatever moment, its stages run elsewhere within one lease and one heartbeat,
 * and every acked record is at a sink, whole. Method: a router and three pods, each with a sidecar and its
 * services in their own processes. Each service runs in two of the pods and no pod has all of them, so
 * records pass from pod to pod. While real records flow, one pod after the other is killed with SIGKILL and
 * restarted.
 */
import { assert, assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli";
import { AdminClient, CoordinatorClient, SourceClient } from "@conveyor/grpc";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import {
  leaseSweepMs,
  leaseTtlPerHeartbeat,
} from "../../../lib/core/cluster/limits.ts";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import { manyRows } from "../../demo/dataset.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { RouterNode } from "../../fixtures/routers/router_cluster.ts";
import { line } from "../../fixtures/routers/router_setup.ts";
import { Pod } from "../../fixtures/sidecars/pod.ts";

/** The number of records, and the seed for the moments of the kills. */
export interface SidecarKillPlan {
  readonly records: number;
  /** The pods to kill, in order, as indexes from 0 to 2. */
  readonly victims: readonly number[];
  readonly seed: number;
  /** Allowed slowdown of a stage move on a busy machine, as a factor. */
  readonly patience?: number;
}

/** Counts of one run. */
export interface SidecarKillOutcome {
  readonly duplicates: number;
  readonly seconds: number;
  /** How long it took until the stages of each killed pod ran elsewhere, in ms. */
  readonly movedMs: readonly number[];
}

const heartbeatMs = 1_000;
/** Until the lease of the last heartbeat ends, the sweep sees it, and the other pods know. */
const movedMsMax = (leaseTtlPerHeartbeat + 1) * heartbeatMs + leaseSweepMs;

const encoder = new TextEncoder();

/** Runs a plan and checks every promise. The error of a broken one names the seed. */
export async function runSidecarKills(
  plan: SidecarKillPlan,
): Promise<SidecarKillOutcome> {
  const folder = await Deno.makeTempDir();
  const [grpcPort, raftPort] = freePorts(2);
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const router = new RouterNode(1, folder, [grpcPort!, raftPort!], []);
  stack.defer(() => router.kill());
  try {
    router.start();
    await router.ready();
    return await killPods(plan, router.url, folder, stack);
  } catch (error) {
    throw new Error(`SEED ${plan.seed}`, { cause: error });
  }
}

async function killPods(
  { records: count, victims, seed, patience = 1 }: SidecarKillPlan,
  router: string,
  folder: string,
  stack: AsyncDisposableStack,
): Promise<SidecarKillOutcome> {
  await using admin = await AdminClient.connect(router);
  await admin.createPipeline(line("clean", "enrich", "store"));
  const files = [`${folder}/2.txt`, `${folder}/3.txt`] as const;
  const pods = [
    new Pod({
      name: "pod-1",
      routers: [router],
      transforms: ["clean", "enrich"],
    }),
    new Pod({
      name: "pod-2",
      routers: [router],
      transforms: ["enrich"],
      sinks: { store: files[0] },
    }),
    new Pod({
      name: "pod-3",
      routers: [router],
      transforms: ["clean"],
      sinks: { store: files[1] },
    }),
  ];
  for (const pod of pods) stack.use(pod);
  await Promise.all(pods.map((pod) => pod.start()));

  const startMs = performance.now();
  const rows = (await manyRows()).slice(0, count);
  assertEquals(rows.length, count);
  await using source = await SourceClient.connectToSidecar(
    [pods[0]!.url, pods[2]!.url],
    "numbers",
  );
  const random = seededRandom(seed);
  const movedMs: number[] = [];
  let acked = 0;
  // Some records are kept for each kill, so that it happens while records flow.
  const parts = victims.length + 1;
  const part = Math.ceil(count / parts);
  for (let at = 0; at < parts; at++) {
    const some = rows.slice(at * part, (at + 1) * part).map((row, i) => ({
      id: { sourceId: "numbers", sequenceNumber: BigInt(at * part + i + 1) },
      payload: encoder.encode(`${at * part + i + 1} ${row}`),
    }));
    const killAt = at * part + Math.floor(random() * part * 0.5);
    const pauseMs = random() * 60;
    const victim = pods[victims[at] ?? -1];
    let killed: Promise<number> | undefined;
    const onOutcome = (): void => {
      if (++acked < killAt || !victim) return;
      // A random pause, because right after an ack there is little in flight.
      killed ??= new Promise<void>((resolve) => setTimeout(resolve, pauseMs))
        .then(() => kill(router, pods, victim));
    };
    await source.pushAll(some, { onOutcome });
    if (killed === undefined) continue;
    const ms = await killed;
    assert(
      ms <= patience * movedMsMax,
      `the stages took ${ms.toFixed(0)} ms to move`,
    );
    movedMs.push(ms);
    await victim!.start();
  }
  assertEquals(acked, count, "records acked");
  const duplicates = check(rows, await linesOf(files));
  assert(
    duplicates <= victims.length * creditWindowRecords,
    `${duplicates} records twice after ${victims.length} kills`,
  );
  return { duplicates, movedMs, seconds: (performance.now() - startMs) / 1e3 };
}

/** Kills a pod. Returns how long it took until no other pod sends records there. */
async function kill(
  router: string,
  pods: readonly Pod[],
  victim: Pod,
): Promise<number> {
  const ids = pods.map((_, at) => `pod-${at + 1}`);
  const dead = ids[pods.indexOf(victim)]!;
  const others = ids.filter((id) => id !== dead);
  const startMs = performance.now();
  await victim.kill();
  await using coordinator = await CoordinatorClient.connect(router);
  await Promise.all(others.map(async (id) => {
    const watched = coordinator.watchAssignments(id);
    for await (const { assignment } of watched) {
      const places = assignment?.stages ?? [];
      const isThere = places.some(({ remoteSidecar }) =>
        remoteSidecar?.sidecarId === dead
      );
      if (!isThere) return;
    }
  }));
  return performance.now() - startMs;
}

/** The lines of all files. */
async function linesOf(files: readonly string[]): Promise<string[]> {
  const texts = await Promise.all(files.map((file) => Deno.readTextFile(file)));
  return texts.flatMap((text) => text.split("\n"));
}

/** Fails unless every row is stored as its stages write it. Returns how many were stored twice. */
function check(rows: readonly string[], lines: readonly string[]): number {
  const stored = new Map<string, number>();
  // A line that was cut by a kill belongs to a batch without an answer.
  for (const text of lines) stored.set(text, (stored.get(text) ?? 0) + 1);
  let duplicates = 0;
  rows.forEach((row, at) => {
    const times = stored.get(`${at + 1} ${row} clean enrich`) ?? 0;
    assert(times > 0, `record ${at + 1} was acked and is at no sink`);
    duplicates += times - 1;
  });
  return duplicates;
}

if (import.meta.main) {
  const flags = parseArgs(Deno.args) as { _: unknown[]; seed?: number };
  const [records = "50000", seed = flags.seed ?? 1] = flags._;
  const outcome = await runSidecarKills({
    records: Number(records),
    victims: [0, 1, 2],
    seed: Number(seed),
  });
  const moved = outcome.movedMs.map((ms) => ms.toFixed(0)).join(", ");
  // deno-lint-ignore no-console -- it reports on the console
  console.log(
    `three pods killed in turn: ${records} records acked and stored, ${outcome.duplicates} of them twice, in ${
      outcome.seconds.toFixed(1)
    } s; stages moved in ${moved} ms`,
  );
}
