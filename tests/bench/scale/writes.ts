/** The time of a metadata write in a cluster, and what its routers use while they are idle. */
import { cpus } from "node:os";
import { assertEquals } from "@std/assert";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { pause } from "../../../lib/base/pause.ts";
import type { RouterNode } from "../../fixtures/routers/router_cluster.ts";
import { percentile } from "../load.ts";
import { cpuMsOf, pssOf } from "../process_usage.ts";
import { startPods } from "./cluster.ts";

export interface RouterFigures {
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Of one core. */
  readonly idlePercent: number;
  readonly mib: number;
}

/** `other` is a learner if the cluster has one, and else a follower. */
export type WriteFigures = Record<"leader" | "other", RouterFigures>;

const writingMs = 3_000;
const idleMs = 5_000;

/**
 * The voters, the measured learner and the client get one core, in clusters of all sizes. The further
 * learners get another one, as if they had their own machines. With `sharesCores`, all compete for all cores.
 */
export async function measureWrites(
  routers: number,
  sharesCores: boolean,
): Promise<WriteFigures> {
  await using pods = await startPods(routers);
  const { address } = (await pods.nodes(1)).find(({ role }) =>
    /leader/i.test(role)
  )!;
  const leader = pods.all.find(({ raft }) => address.endsWith(raft))!;
  const both = [leader, pods.all.findLast((pod) => pod !== leader)!];
  using pins = new DisposableStack();
  if (!sharesCores) {
    const further = pods.all.slice(3, -1);
    for (const pod of pods.all) {
      pin(pod.process.pid, further.includes(pod) ? "1" : "0");
    }
    pin(Deno.pid, "0");
    pins.defer(() => pin(Deno.pid, `0-${cpus().length - 1}`));
  }
  // The first writes are spent on compilation.
  for (const pod of [...both, ...both]) await writeTimes(pod);
  const times = [await writeTimes(both[0]!), await writeTimes(both[1]!)];
  const beforeMs = both.map(({ process }) => cpuMsOf(process.pid));
  await pause(idleMs);
  const [first, second] = both.map(({ process: { pid } }, at) => ({
    p50Ms: percentile(times[at]!, 0.5),
    p99Ms: percentile(times[at]!, 0.99),
    idlePercent: 100 * (cpuMsOf(pid) - beforeMs[at]!) / idleMs,
    mib: pssOf(pid) / 2 ** 20,
  }));
  return { leader: first!, other: second! };
}

/** One client commits offsets, one after the other. The times are sorted. */
async function writeTimes({ url }: RouterNode): Promise<number[]> {
  await using client = await CheckpointClient.connect(url);
  const sourceId = crypto.randomUUID(), times: number[] = [];
  const untilMs = performance.now() + writingMs;
  for (let offset = 1n; performance.now() < untilMs; offset++) {
    const beganMs = performance.now();
    await client.commitOffset(sourceId, 0, offset);
    times.push(performance.now() - beganMs);
  }
  const stored = await client.committedPositions(sourceId);
  assertEquals(stored.get(0)?.offset, BigInt(times.length));
  return times.sort((a, b) => a - b);
}

function pin(pid: number, cores: string): void {
  const args = ["--all-tasks", "--cpu-list", "--pid", cores, `${pid}`];
  assertEquals(new Deno.Command("taskset", { args }).outputSync().code, 0);
}
