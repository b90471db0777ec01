/**
 * Goal: the page says only what is true. Method: drawn pushes, pauses, outages, replays and restarts happen to a real
 * flow in virtual time. After each survey, the frames are compared with what the sinks and the producers got.
 */
import { assert, assertEquals } from "@std/assert";
import type { Frame } from "../../../../lib/router/dashboard/types.ts";
import { WatchedFlow } from "../../../fixtures/routers/watched_flow.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

const sources = { archive: "orders", billing: "orders", visits: "clicks" };
const moods = ["works", "works", "works", "down", "hangs", "refuses"] as const;

function isGreen({ problems, longWaitMs }: Frame): boolean {
  return problems.open.total === 0 && !problems.isUndecided && longWaitMs === 0;
}

async function assertTrue(day: WatchedFlow): Promise<number> {
  let longWaits = 0;
  for (const [id, source] of Object.entries(sources)) {
    const frame = await day.frame(`view=pipeline&pipeline=${id}`);
    assert(frame.view.kind === "pipeline");
    const { graph } = frame.view;
    assertEquals(
      [graph.written, graph.deadLetters, graph.rejected],
      [day.written(id), day.letters(id), day.rejected(source)],
      id,
    );
    if (day.calmMs(id) > 12_000) {
      assertEquals(graph.rate, 0, id);
      assert(!["flowing", "behind"].includes(graph.activity), graph.activity);
    }
    if (day.waitedMs(source) < 30_000) continue;
    longWaits++;
    assert(!isGreen(await day.frame("")), `the overview is green for ${id}`);
    if (!graph.enabled) continue;
    assert(!isGreen(frame), `the page of ${id} is green`);
    assert(!["idle", "flowing"].includes(graph.activity), graph.activity);
  }
  return longWaits;
}

for (const seed of testSeeds(3)) {
  Deno.test(`the frames of a drawn day are true (SEED=${seed})`, async () => {
    await using day = await WatchedFlow.start(sources);
    const random = seededRandom(seed);
    const any = <T>(all: readonly T[]) =>
      all[Math.floor(random() * all.length)]!;
    const pipeline = () => any(Object.keys(sources));
    const push = () => day.push(any(["orders", "clicks"]), any([1, 3, 40]));
    const steps = [
      ...[push, push, push, push],
      () => day.setEnabled(pipeline(), random() < 0.5),
      () => day.moods.set(pipeline(), any(moods)),
      () => day.moods.set(pipeline(), any(moods)),
      () => day.replay(pipeline()),
      () => random() < 0.3 && day.restart(),
    ];
    let longWaits = 0;
    for (let step = 0; step < 60; step++) {
      await any(steps)();
      for (let left = any([1, 1, 2, 4, 18]); left > 0; left--) {
        await day.pass(2_000);
        longWaits += await assertTrue(day);
      }
    }
    assert(longWaits > 0, "no producer has waited");

    day.moods.clear();
    for (const id of Object.keys(sources)) await day.setEnabled(id, true);
    await day.pass(120_000);
    for (const id of Object.keys(sources)) day.replay(id);
    await day.pass(120_000);
    assertEquals(await assertTrue(day), 0);
    assert(isGreen(await day.frame("")), "the page is not green at the end");
  });
}
