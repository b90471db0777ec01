/**
 * Goal: a healthy source flows beside stuck pipelines, in bounded memory, and all of them drain in the end. Method:
 * drawn neighbours in virtual time, whose sinks go down one after the other or together.
 */
import { assert, assertEquals } from "@std/assert";
import type { Random } from "../../../../lib/base/random.ts";
import { batches } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  heldBytes,
  Team,
  type TeamShape,
} from "../../../fixtures/flow/neighbourhood.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

const bufferBytesMax = 2 * 1024 * 1024;
const bufferRecordsMax = 4_000;
const neighbourCount = 24;

function pick<T>(random: Random, ...choices: readonly T[]): T {
  return choices[Math.floor(random() * choices.length)]!;
}

/** A batch has up to 1/64 of the buffer, as under a memory limit of 512 MiB. */
function drawShape(random: Random): TeamShape {
  const recordBytes = pick(random, 20, 300, 3_000);
  return {
    recordBytes,
    batchRecords: Math.min(20, Math.floor(32_000 / recordBytes)),
    outputBytes: pick(random, [], [recordBytes], [4_000], [4_000, 4_000], [10]),
    producers: pick(random, 1, 1, 3),
    stage: {
      parallelism: pick(random, 0, 1, 3),
      ...pick(random, {}, {}, batches(200, 50)),
    },
  };
}

function run(seed: number): void {
  const world = new FlowWorld({ bufferBytesMax, bufferRecordsMax }, seed);
  const { random, flow, time } = world;
  const given: Uint8Array[] = [];
  const team = (id: string) => new Team(world, id, drawShape(random), given);
  const checkBytes = (): void => {
    const { bytes, records } = flow.inFlight;
    assertEquals(bytes, heldBytes(world, given), "the counted bytes");
    assert(bytes <= 2 * bufferBytesMax, `${bytes} bytes are in flight`);
    assert(records <= 2 * bufferRecordsMax, `${records} are in flight`);
  };
  const checkFlows = (healthy: Team): void => {
    for (let n = 0; n < 3; n++) {
      assert(healthy.send(), `${healthy.id} cannot send`);
      time.pass(400);
      healthy.assertDelivered();
    }
  };

  const early = team("early");
  const neighbours: Team[] = [];
  while (neighbours.length < neighbourCount) {
    const together = Array.from(
      { length: pick(random, 1, 1, 4) },
      (_, at) => team(`team${neighbours.length + at}`),
    );
    neighbours.push(...together);
    for (const each of together) each.outage = pick(random, "refuses", "hangs");
    while (together.filter((each) => each.send()).length > 0) {
      time.pass(pick(random, 0, 2));
    }
    checkFlows(early);
    checkBytes();
  }
  time.pass(300_000);
  checkBytes();
  const late = team("late");
  checkFlows(late);
  const starved = flow.crowding.starved.map(({ run }) => run.pipeline.id);
  assertEquals(starved.filter((id) => !id.startsWith("team")), []);

  for (const each of neighbours) each.outage = undefined;
  for (let n = 0; n < 300 && flow.inFlight.bytes > 0; n++) {
    time.pass(1_000);
    checkBytes();
  }
  for (const each of neighbours) each.assertDelivered();
  assertEquals([flow.inFlight.records, flow.inFlight.bytes], [0, 0]);
  assertEquals(flow.usedRuns[0]!.context.budget.expectedBytes, 0);
  assertEquals(world.letters, []);
  void flow.close();
}

for (const seed of testSeeds(Number(Deno.args[0] ?? 4))) {
  Deno.test(`a healthy source flows beside drawn stuck neighbours, SEED ${seed}`, () =>
    run(seed));
}
