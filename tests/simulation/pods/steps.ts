/** Steps that the tests of pods share. `SEEDS=500` runs more seeds. */
import { assert } from "@std/assert";
import { testSeed } from "../../fixtures/test_seed.ts";
import { type Pod, Volume } from "./pod.ts";
import { addressOf } from "./pod_network.ts";
import { Site } from "./site.ts";

const seeds = Number(Deno.env.get("SEEDS") ?? 2);

/** Gives a pod another volume, and returns its old volume. */
export function exchange(pod: Pod, volume: Volume = new Volume()): Volume {
  const before = pod.volume;
  pod.kill();
  pod.volume = volume;
  return before;
}

/** True if the founders vote, and each member runs or keeps something. */
export function isWhole(site: Site): boolean {
  const { leader, pods, founders, keepers } = site;
  const running = pods.filter(({ process }) => process);
  if (!leader || !running.every(({ up }) => up?.isReady)) return false;
  const { metadata } = leader.node, { voters, commit } = metadata.status();
  const idOf = ({ up }: Pod) => up?.identity.nodeId;
  return voters.length === founders.length &&
    founders.every((pod) => voters.includes(idOf(pod) ?? 0)) &&
    running.every(({ up }) => up!.node.metadata.appliedIndex >= commit) &&
    running.every((pod) =>
      metadata.members.some(({ id, address, removed }) =>
        id === idOf(pod) && !removed && address === addressOf(pod.number)
      )
    ) &&
    metadata.members.every(({ id, removed }) =>
      removed || keepers.has(id) || running.some((pod) => idOf(pod) === id)
    );
}

/** Starts these pods, and fails unless the cluster becomes whole and takes a write. */
export async function heals(site: Site, pods: readonly Pod[]): Promise<void> {
  site.network.heal();
  site.network.loss = 0;
  for (const pod of pods) pod.start();
  const { length } = site.acked;
  const isHealed = () => site.acked.length > length && isWhole(site);
  await site.pass(90_000, isHealed);
  const status = JSON.stringify(site.leader?.node.metadata.members);
  assert(isHealed(), `the cluster does not heal: ${status}`);
}

export function testSeeds(
  name: string,
  run: (site: Site) => Promise<void>,
): void {
  Deno.test(name, async () => {
    for (let seed = testSeed; seed < testSeed + seeds; seed++) {
      await run(new Site(seed, seed % 4 === 0 ? 5 : 3, 2)).catch((cause) => {
        throw new Error(`SEED=${seed}: ${cause.message}`, { cause });
      });
    }
  });
}
