/**
 * Goal: a clone disturbs nobody, an older disk catches up, and routers with different histories become one
 * cluster with one state. Method: pods on virtual time, whose volumes are copied. The site compares the
 * writes of all ready routers after each event.
 */
import { assert, assertEquals } from "@std/assert";
import { configureLog } from "../../../lib/base/log.ts";
import { encodeKvCommand } from "../../fixtures/consensus/kv_machine.ts";
import type { Pod } from "./pod.ts";
import type { Site } from "./site.ts";
import { exchange, heals, isWhole, testSeeds } from "./steps.ts";

configureLog({ level: "CRITICAL" });

/** Copies the volumes. The result kills the pods, and gives them the copies. */
function snapshot(pods: readonly Pod[]): () => void {
  const copies = pods.map(({ volume }) => volume.copy());
  return () => pods.forEach((pod, at) => exchange(pod, copies[at]!.copy()));
}

function writesOf({ up }: Pod): string {
  return up?.machine.get("writes") ?? "";
}

async function serves(
  site: Site,
  pods: readonly Pod[],
  ms = 60_000,
): Promise<void> {
  for (const pod of pods) pod.start();
  const areReady = () => pods.every(({ up }) => up?.isReady);
  await site.pass(ms, areReady);
  assert(areReady(), "the routers do not become ready");
}

async function restart(site: Site, pods: readonly Pod[]): Promise<void> {
  for (const pod of pods) pod.kill();
  await serves(site, pods);
}

/** Writes through a pod, and fails unless each write takes effect. */
async function write(site: Site, pod: Pod, count = 1): Promise<string> {
  const values = Array.from({ length: count }, () => `<${site.newName()}>`);
  for (const value of values) {
    const command = encodeKvCommand({ op: "append", key: "writes", value });
    pod.up!.node.metadata.propose(command).catch(() => {});
  }
  const hasAll = () => values.every((value) => writesOf(pod).includes(value));
  await site.pass(20_000, hasAll);
  assert(hasAll(), "a write has no effect");
  return values[0]!;
}

function followerOf({ founders, leader }: Site): Pod {
  return founders.find(({ up }) => up !== leader)!;
}

testSeeds(
  "one older disk catches up under its id, and its writes count",
  async (site) => {
    await heals(site, site.founders);
    const pod = followerOf(site), restore = snapshot([pod]);
    for (const count of [1, 60, 1]) {
      await restart(site, [pod]);
      await write(site, pod, count);
      restore();
      // Later, the next snapshot of the leader would bring it back too.
      await serves(site, [pod], 4_000);
      await write(site, pod);
      assertEquals(pod.up!.identity.nodeId, pod.number);
    }
    await heals(site, site.founders);
  },
);

for (
  const [situation, elections, lostWrites, newWrites] of [
    ["as many elections", 1, 1, 15],
    ["more elections and the longer log", 5, 80, 1],
    ["a fork behind the others' snapshot", 0, 1, 80],
  ] as const
) {
  testSeeds(
    `a survivor with ${situation} joins the restored majority`,
    async (site) => {
      const [survivor, ...others] = site.founders as [Pod, Pod];
      await heals(site, site.founders);
      const restore = snapshot(others);
      for (let at = 0; at < elections; at++) await restart(site, site.founders);
      const lost = await write(site, survivor, lostWrites);
      await site.pass(2_000);
      survivor.kill();
      site.mayFork = true;
      restore();
      await serves(site, others);
      const kept = await write(site, others[0], newWrites);
      // The others then know the fork only from their snapshots.
      if (elections === 0) await restart(site, others);
      const { term } = site.leader!.node.metadata;
      await heals(site, site.founders);
      assertEquals([site.losers, site.leader!.node.metadata.term], [[1], term]);
      for (const writes of site.founders.map(writesOf)) {
        assert(writes.includes(kept) && !writes.includes(lost));
      }
    },
  );
}

testSeeds(
  "a survivor that runs during the restore loses nothing",
  async (site) => {
    await heals(site, site.founders);
    const [survivor, ...others] = site.founders, restore = snapshot(others);
    // The others ask for votes first.
    survivor!.process!.clock.setRate(0.6);
    for (let time = 0; time < 8; time++) {
      await write(site, survivor!);
      restore();
      await site.pass(3_000);
      await heals(site, site.founders);
    }
  },
);

testSeeds(
  "snapshots that are seconds apart become a whole cluster in any order of starts",
  async (site) => {
    const { pods } = site, chance = site.world.chance("restores");
    const shelves = pods.map((): (() => void)[] => []);
    await heals(site, pods);
    site.mayFork = true;
    for (let round = 0; round < 3; round++) {
      for (const [at, pod] of pods.entries()) {
        site.world.after(
          chance.between(0, 4_000),
          0,
          () => shelves[at]!.push(snapshot([pod])),
        );
      }
      await site.pass(5_000);
      for (const [at, pod] of pods.entries()) {
        shelves[at]!.at(-1)!();
        site.world.after(chance.between(0, 6_000), 0, () => pod.start());
      }
      await site.pass(6_000);
      await heals(site, pods);
      // One disk goes back further, perhaps into a history that has lost.
      chance.pick(chance.pick(shelves))();
      await heals(site, pods);
    }
  },
);

for (const isDrill of [true, false]) {
  testSeeds(
    `clones that name ${
      isDrill ? "each other" : "the founders"
    } disturb no original`,
    async (site) => {
      const { founders, chance } = site,
        clones = site.pods.slice(founders.length);
      await heals(site, founders);
      for (const [at, clone] of clones.entries()) {
        exchange(clone, founders[at]!.volume.copy());
        if (isDrill) clone.founders = clones;
      }
      for (let start = 0; start < 4; start++) {
        const restarted = isDrill
          ? chance.pick(founders.slice(0, 2))
          : undefined;
        for (const pod of [...clones, restarted]) pod?.kill();
        for (const clone of clones) clone.start();
        await site.pass(6_000);
        await serves(site, founders);
        const streams = site.streams;
        await site.pass(2_000, () => clones.some(({ up }) => up?.isReady));
        assertEquals(clones.filter(({ up }) => up?.isReady).length, 0);
        if (!isDrill) {
          assertEquals(site.streams, streams, "streams are replaced");
        }
      }
      for (const clone of clones) clone.kill();
      await site.pass(2_000, () => isWhole(site));
      assert(isWhole(site));
      for (const { up, number } of founders) {
        assertEquals(up!.identity.nodeId, number);
      }
    },
  );
}
