import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { StageRate } from "../../../../lib/core/rate/stage_rate.ts";
import { LookupMissPolicy } from "../../../../proto/messages/router.ts";
import {
  duration,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  assertUsesQuota,
  assertWithinQuota,
} from "../../../fixtures/flow/quota.ts";
import {
  passesOn,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

const findsAll: Service = (records) => ({
  results: records.map(({ id }) => ({ originalId: id, status: 1 })),
});

/** Serves `name`, and returns the time at which each record arrives. */
function timed(
  world: FlowWorld,
  name: string,
  service: Service,
  afterMs = 1,
): readonly number[] {
  const times: number[] = [];
  world.serve(name, (records) => {
    times.push(...records.map(() => world.time.monotonicMs()));
    return { ...service(records), afterMs };
  });
  return times;
}

Deno.test("a stage uses its rate and keeps it, with quick and slow calls, and has no trouble", () => {
  for (
    const [kind, service] of [
      ["transform", passesOn],
      ["lookup", findsAll],
    ] as const
  ) {
    for (const [parallelism, callMs] of [[1, 1], [1, 300], [8, 300]] as const) {
      const world = new FlowWorld();
      world.serve("archive", writesAll);
      const times = timed(world, "enrich", service, callMs);
      world.flow.setPipeline(through(kind, { rate: 20, parallelism }));
      const source = world.source();
      source.push(orders(1, 600));
      assert(world.time.runUntil(() => {
        assertEquals(world.flow.troubledIds, []);
        return source.acks.length === 600;
      }));
      assertWithinQuota(times, 20);
      assertUsesQuota(times, 20);
      assertEquals(
        world.sequencesOf("archive").flat(),
        times.map((_, n) => n + 1),
      );
    }
  }
});

Deno.test("retries count against the rate", () => {
  const world = new FlowWorld();
  let calls = 0;
  const times = timed(
    world,
    "archive",
    (records) => ++calls % 2 ? { error: Code.Unavailable } : writesAll(records),
  );
  world.flow.setPipeline(straight({ rate: 5, ...retries(5, 1) }));
  const source = world.source();
  source.push(orders(1, 20));
  assert(world.time.runUntil(() => source.acks.length === 20));
  assert(times.length >= 40);
  assertWithinQuota(times, 5);
});

Deno.test("cached answers neither use the rate nor wait for it", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const times = timed(world, "enrich", findsAll);
  const lookup = {
    keyFields: ["city"],
    outputPrefix: "",
    onMiss: LookupMissPolicy.PassThrough,
    cacheTtl: duration(60_000),
    cacheEntries: 10,
  };
  world.flow.setPipeline(through("lookup", { rate: 0.1, lookup }));
  const source = world.source();
  source.push(orders(1, 200, { metadata: { city: "ulm" } }));
  assert(world.time.runUntil(() => source.acks.length === 200, 500));
  source.push([order(201, { metadata: { city: "bern" } })]);
  assert(world.time.runUntil(() => source.acks.length === 201, 11_000));
  assertEquals(times.length, 2);
  assertWithinQuota(times, 0.1);
});

Deno.test("an update of the pipeline gives a stage no new quota", () => {
  const world = new FlowWorld(), source = world.source();
  const times = timed(world, "archive", writesAll);
  for (let n = 1; n <= 10; n++) {
    world.flow.setPipeline(straight({ rate: 2 }));
    source.push([order(n)]);
    assert(world.time.runUntil(() => source.acks.length === n));
  }
  assertWithinQuota(times, 2);
});

Deno.test("a raised or removed rate holds for the records that wait", () => {
  for (const rate of [100, 0]) {
    const world = new FlowWorld(), source = world.source();
    const times = timed(world, "archive", writesAll);
    world.flow.setPipeline(straight({ rate: 0.001 }));
    source.push(orders(1, 20));
    world.time.pass(60_000);
    assertEquals([times.length, world.flow.troubledIds], [1, []]);
    world.flow.setPipeline(straight({ rate }));
    assert(world.time.runUntil(() => source.acks.length === 20, 2_000));
    assertEquals(times.length, 20);
  }
});

Deno.test("StageRate counts a first call from its end, as it may have opened a connection", () => {
  const rate = new StageRate(1);
  rate.spend(1, 0);
  rate.beginCall(0)(400);
  assertEquals([rate.allowed(1_400), rate.allowed(1_450)], [0, 1]);
  rate.spend(1, 1_450);
  rate.beginCall(1_450)(1_850);
  assertEquals(rate.allowed(2_500), 1);
});

Deno.test("StageRate sends no second window while its first calls may wait for a connection", () => {
  const rate = new StageRate(1);
  rate.spend(1, 0);
  rate.beginCall(0);
  assertEquals([rate.allowed(1_900), rate.allowed(3_050)], [0, 1]);
  rate.spend(1, 3_050);
  rate.beginCall(3_050);
  assertEquals(rate.allowed(4_100), 1);
});

Deno.test("StageRate limits only while records wait for it", () => {
  const rate = new StageRate(1);
  rate.spend(1, 0);
  assertEquals(rate.isLimiting(1), false);
  rate.waitMs(1, 1);
  assertEquals([rate.isLimiting(1_000), rate.isLimiting(5_000)], [true, false]);
});
