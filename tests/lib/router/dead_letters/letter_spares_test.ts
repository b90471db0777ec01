/**
 * Goal: a dead letter outlives any one disk, is stored once, and stays deleted. Method: real stores in one process,
 * first in single situations and then under seeded faults at each call.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { cpSync, rmSync } from "node:fs";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { firstSidecarNumber } from "../../../../lib/core/dead_letters/letter_id.ts";
import { LetterReplay } from "../../../../lib/core/dead_letters/letter_replay.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import {
  filesWith,
  letter,
  markOf,
  marks,
  unbounded,
} from "../../../fixtures/flow/letters.ts";
import {
  type SpareRouter,
  SpareWorld,
} from "../../../fixtures/flow/spare_world.ts";
import { memoryDirectory } from "../../../fixtures/process/memory_directory.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";
import { until } from "../../../fixtures/time/until.ts";

type Three = [SpareRouter, SpareRouter, SpareRouter];

function worldTest(
  name: string,
  test: (world: SpareWorld, routers: Three) => Promise<void>,
): void {
  Deno.test(name, async () => {
    const folder = await memoryDirectory();
    try {
      await using world = new SpareWorld(folder);
      await test(world, [
        await world.join(),
        await world.join(),
        await world.join(),
      ]);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
}

function put({ run }: SpareRouter, ...numbers: number[]): Promise<number> {
  // Each seventh needs several values and several calls.
  const letters = numbers.map((n) =>
    letter(n, { stageId: `${n}`, bytes: n % 7 ? 100 : 130_000 })
  );
  return run!.letters.put(letters, unbounded);
}

function discard({ run }: SpareRouter, mark: number): Promise<number> {
  return run!.letters.discard({ stageId: `${mark}` });
}

/** The replay of the last dead letter fails. */
async function replace({ run }: SpareRouter): Promise<void> {
  const { letters } = run!, old = await letters.get(letters.lastId);
  if (!old || !letters.hold(old.id)) return;
  const again = letter(markOf(old), { stageId: old.stageId, replayOf: old.id });
  await letters.put([again], unbounded).then(() => letters.replace(old.id))
    .catch(() => {});
  letters.release(old.id);
}

async function healed(world: SpareWorld): Promise<number[]> {
  await world.heal();
  const all = await Promise.all(
    world.routers.map(({ run }) => marks(run!.letters)),
  );
  return all.flat().sort((a, b) => a - b);
}

function wipe({ directory }: SpareRouter): void {
  rmSync(directory, { recursive: true });
}

worldTest(
  "the holder adopts the dead letters of a removed router, whose disk then returns without them",
  async (world, [one, two]) => {
    await put(one, 1, 2, 7);
    assertEquals(await marks(two.run!.letters), []);
    await world.remove(one);
    assertEquals(await healed(world), [1, 2, 7]);
    assertEquals(await discard(two, 2), 1);
    await world.join(one.directory);
    assertEquals([await healed(world), [...world.gaps]], [[1, 7], []]);
  },
);

worldTest(
  "the spares of a router that is down expire with the max_age of their pipeline",
  async (world) => {
    const hourMs = 3_600_000;
    let passedMs = 0;
    world.storeOptions = {
      ageOf: (id) => ({ short: hourMs, long: 3 * hourMs })[id],
      clock: {
        nowMs: () => Date.now() + passedMs,
        monotonicMs: () => performance.now() + passedMs,
      },
    };
    for (const router of world.routers) await world.kill(router);
    await world.heal();
    const owner = world.routers[0]!;
    const letters = ["short", "long", "endless"]
      .map((pipelineId, at) => letter(at + 1, { pipelineId }));
    await owner.run!.letters.put(letters, unbounded);
    await world.heal();
    const { lot } = owner.run!.letters.spares;
    const { lots } = world.holderOf(owner)!.run!.letters.spares.spareStore;
    await world.kill(owner);
    passedMs = 2 * hourMs;
    await until(() => lots.get(lot)!.spares.size < 3);
    assertEquals(lots.get(lot)!.spares.size, 2);
    await world.remove(owner);
    assertEquals(await healed(world), [2, 3]);
  },
);

const cutWrites: Record<string, (router: SpareRouter) => Promise<unknown>> = {
  "a failed replay": replace,
  "a put of several calls": (router) => put(router, 6, 7).catch(() => {}),
};

for (const [what, write] of Object.entries(cutWrites)) {
  for (const steps of [0, 1, 2, 3]) {
    worldTest(
      `a disk that returns after the adoption has no second copy, if its router died after ${steps} steps of ${what}`,
      async (world, [one]) => {
        await put(one, 1, 2);
        one.run!.stepsLeft = steps;
        await write(one);
        const stored = await marks(one.run!.letters);
        await world.remove(one);
        await world.heal();
        await world.join(one.directory);
        assertEquals([await healed(world), [...world.gaps]], [stored, []]);
      },
    );
  }
}

worldTest(
  "a holder that was down adopts nothing that was discarded meanwhile, and erases it",
  async (world, [one, two]) => {
    await put(one, 1, 2);
    await world.kill(two);
    assertEquals(filesWith(two.directory, "record 2 is"), ["letters.kv"]);
    await discard(one, 2);
    await world.remove(one);
    await world.start(two);
    assertEquals(await healed(world), [1]);
    for (const router of world.routers) {
      await world.kill(router);
      assertEquals(filesWith(router.directory, "record 2 is"), []);
    }
  },
);

worldTest(
  "an owner that returns before the holder keeps its dead letters",
  async (world, [one, two]) => {
    await put(one, 1, 2);
    await Promise.all([world.kill(two), world.remove(one)]);
    const returned = await world.join(one.directory);
    assertEquals(await discard(returned, 2), 1);
    assertEquals([await healed(world), [...world.gaps]], [[1], []]);
  },
);

worldTest(
  "an older copy of a store loses nothing, and brings nothing back",
  async (world, [one]) => {
    await put(one, 1, 2);
    await world.kill(one);
    cpSync(one.directory, `${one.directory}-copy`, { recursive: true });
    await world.start(one);
    await put(one, 3);
    await discard(one, 2);
    await world.report();
    await world.kill(one);
    wipe(one);
    cpSync(`${one.directory}-copy`, one.directory, { recursive: true });
    assertEquals([await healed(world), [...world.gaps]], [[1, 3], []]);
  },
);

for (const how of ["removed", "emptied"]) {
  worldTest(
    `the loss is a gap if the holder is ${how} too`,
    async (world, [one, two]) => {
      await put(one, 1, 2);
      await world.report();
      await Promise.all([world.kill(two), world.remove(one)]);
      if (how === "removed") await world.remove(two);
      wipe(two);
      assertEquals(
        [await healed(world), [...world.gaps]],
        [[], ["Router 1 was removed with 2 dead letters"]],
      );
    },
  );
}

worldTest(
  "a dead letter waits for a second router",
  async (world, [one, two, three]) => {
    await Promise.all([world.kill(two), world.kill(three)]);
    await assertRejects(() => put(one, 1), Error, "on a second router");
    assertEquals(one.run!.letters.count, 0);
    await world.start(two);
    await put(one, 2);
    assertEquals(one.run!.letters.count, 1);
    await until(() => world.holderOf(one) === two);
  },
);

worldTest(
  "a discard that cannot delete the spare is refused, and so is its repeat",
  async (world, [one]) => {
    await put(one, 1, 2, 3);
    const { letters } = one.run!;
    const refused = (mark: number) =>
      assertRejects(() => discard(one, mark), Error, "their spares stay");
    world.fails = () => true;
    await refused(1);
    assertEquals(await marks(letters), [1, 2, 3]);
    world.fails = () => letters.count < 3;
    await refused(1);
    await refused(1);
    world.fails = () => false;
    assertEquals(await discard(one, 1), 0);
    await world.remove(one);
    assertEquals(await healed(world), [2, 3]);
  },
);

worldTest(
  "a replay deletes the spare before it ends",
  async (world, [one]) => {
    await put(one, 1, 2);
    const { letters } = one.run!;
    letters.hold(letters.lastId);
    await letters.settle(letters.lastId);
    await world.remove(one);
    assertEquals(await healed(world), [1]);
  },
);

worldTest(
  "a replay sends nothing while no holder answers, and fails if the holder goes meanwhile",
  async (world, [one]) => {
    await put(one, 1, 2);
    const sent: string[] = [];
    const replay = (stageId: string) =>
      Array.fromAsync(new LetterReplay(
        {
          letters: one.run!.letters,
          scheduler: systemScheduler,
          flow: {
            replayFirst: (replays) =>
              replays.map(() => {
                sent.push(stageId);
                return Promise.resolve({ kind: "settled" });
              }),
          },
        },
        false,
        new AbortController().signal,
      ).run({ stageId }));
    world.fails = () => true;
    await assertRejects(() => replay("1"), Error, "their spares stay");
    assertEquals([sent, await marks(one.run!.letters)], [[], [1, 2]]);
    world.fails = () => sent.length > 0;
    await assertRejects(() => replay("1"), Error, "their spares stay");
    world.fails = () => false;
    await replay("1");
    await world.remove(one);
    assertEquals([sent, await healed(world)], [["1"], [2]]);
  },
);

worldTest(
  "a dead letter that a sidecar has sent to two routers is not adopted, also after its discard and a restart",
  async (world, [one, , three]) => {
    for (const { run } of [one, three]) {
      const sent = [1, 2].map((n) =>
        letter(n, {
          stageId: `${n}`,
          keptAs: `00000000000${n}-000000-${firstSidecarNumber}`,
        })
      );
      await run!.letters.put(sent, unbounded);
    }
    await discard(three, 2);
    await world.kill(three);
    await world.start(three);
    await world.remove(one);
    assertEquals(await healed(world), [1]);
  },
);

worldTest(
  "a late call of an earlier session brings no spare back",
  async (world, [one]) => {
    await put(one, 1);
    world.fails = () => world.lateCalls.length === 0;
    await put(one, 2);
    await world.heal();
    await discard(one, 2);
    // The lot returns to the router that the call was meant for.
    await world.kill(world.holderOf(one)!);
    await put(one, 3);
    await world.lateCalls[0]!().catch(() => {});
    await world.remove(one);
    assertEquals(await healed(world), [1, 3]);
  },
);

for (const seed of testSeeds(4)) {
  worldTest(
    `dead letters outlive kills, failed calls and lost disks, seed ${seed}`,
    async (world) => {
      const random = seededRandom(seed);
      const pick = <T>(all: readonly T[]): T =>
        all[Math.floor(random() * all.length)]!;
      /** A dead letter whose put or discard has failed is in neither set. */
      const kept = new Set<number>(), deleted = new Set<number>();
      let last = 0;
      const store = async (router: SpareRouter) => {
        const some = [++last, ++last];
        await put(router, ...some).then(
          () => some.forEach((mark) => kept.add(mark)),
          () => {},
        );
      };
      const remove = async (router: SpareRouter) => {
        const mark = pick([...kept]);
        const { letters } = router.run!,
          has = async () =>
            (await marks(letters, { stageId: `${mark}` })).length > 0;
        if (!await has()) return;
        const count = await discard(router, mark).catch(() => 0);
        if (count > 0) deleted.add(mark);
        if (!await has()) kept.delete(mark);
      };
      const restart = async (router: SpareRouter) => {
        router.run!.stepsLeft = Math.floor(random() * 8);
        await Promise.all(world.running.map(store));
        await world.kill(router);
        const down = world.routers.filter(({ run }) => !run);
        if (down.length > 1) await world.start(pick(down));
      };
      const arriveLate = () => pick(world.lateCalls)?.().catch(() => {});
      const work = async (
        steps: number,
        kinds: ((router: SpareRouter) => unknown)[],
      ) => {
        for (let step = 0; step < steps; step++) {
          await pick(kinds)(pick(world.running));
        }
      };
      const usual = [
        store,
        remove,
        remove,
        restart,
        arriveLate,
        () => world.report(),
      ];
      for (let round = 0; round < 6; round++) {
        world.fails = () => random() < 0.05;
        await work(8, [...usual, replace]);
        const lost = pick(world.routers);
        const how = pick(["replaced", "emptied", "returning"]);
        if (lost.run) {
          lost.run.stepsLeft = Math.floor(random() * 6);
          await pick([store, replace])(lost);
        }
        await (how === "emptied" ? world.kill(lost) : world.remove(lost));
        if (how !== "returning") wipe(lost);
        else if (random() < 0.5) await world.heal();
        await (how === "emptied"
          ? world.start(lost)
          : world.join(how === "returning" ? lost.directory : undefined));
        await work(4, usual);
        world.fails = () => false;
        const found = await healed(world);
        assertEquals(found, [...new Set(found)], "stored twice");
        assertEquals([...kept.difference(new Set(found))], [], "lost");
        assertEquals(found.filter((mark) => deleted.has(mark)), [], "returned");
        assertEquals([...world.gaps], []);
      }
      assert(kept.size > 0);
    },
  );
}
