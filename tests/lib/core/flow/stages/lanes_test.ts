import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import type { Stage } from "../../../../../proto/messages/router.ts";
import { WriteStatus } from "../../../../../proto/messages/sink.ts";
import {
  batches,
  givesUpAfter,
  straight,
  through,
} from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../../fixtures/flow/pipelines.ts";
import {
  passesOn,
  type SeenRecord,
  writesAll,
} from "../../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../../fixtures/flow/world_source.ts";
import { testSeed, testSeeds } from "../../../../fixtures/test_seed.ts";

const numberOf = ({ id }: SeenRecord): number => Number(id.sequenceNumber);
const auto = { autoParallelism: true, ...batches(10, 0) };

/** The time that three replicas take for 300 records, in calls of 100 ms. */
function callsTaken(kind: "transform" | "sink", keys: number): number {
  const world = new FlowWorld(), name = kind === "sink" ? "archive" : "enrich";
  const answer = kind === "sink" ? writesAll : passesOn;
  for (let n = 0; n < 3; n++) {
    world.serve(name, (all) => ({ ...answer(all), afterMs: 100 }));
  }
  if (kind !== "sink") world.serve("archive", writesAll);
  world.flow.setPipeline(
    kind === "sink" ? straight(auto) : through(kind, auto),
  );
  const source = world.source(), startMs = world.time.monotonicMs();
  source.push(
    orders(1, 300).map((each, at) =>
      keys ? { ...each, key: Uint8Array.of(at % keys) } : each
    ),
  );
  while (source.acks.length < 300) world.time.pass(1);
  return Math.floor((world.time.monotonicMs() - startMs) / 100);
}

Deno.test("parallelism auto uses all replicas, unless a sink needs the order of a partition", () => {
  assertEquals([callsTaken("transform", 0), callsTaken("sink", 0)], [10, 30]);
  for (const kind of ["transform", "sink"] as const) {
    assert(callsTaken(kind, 250) <= 12);
  }
});

Deno.test("parallelism auto keeps the order of each key, and of records without one, while replicas come, go and fail", () => {
  for (let seed = testSeed, last = seed + 40; seed < last; seed++) {
    const world = new FlowWorld({}, seed),
      below = (n: number) => Math.floor(world.random() * n);
    const busyUntil = new Map<number, number>(),
      isBad = (n: number) => n % 97 === 0,
      isFiltered = (n: number) => n % 13 === 0;
    const enrich = (records: readonly SeenRecord[]) => {
      const afterMs = 1 + below(40), nowMs = world.time.monotonicMs();
      const keys = new Set(records.flatMap(({ key }) => [...key]));
      for (const key of keys) {
        assert(
          (busyUntil.get(key) ?? 0) <= nowMs,
          `SEED=${seed}: key ${key} is in two calls`,
        );
        busyUntil.set(key, nowMs + afterMs);
      }
      if (below(12) === 0) {
        return {
          afterMs,
          error: Code.Unavailable,
          noAnswer: "unsent" as const,
        };
      }
      if (records.some((each) => isBad(numberOf(each)))) {
        return { afterMs, error: Code.Internal };
      }
      const results = passesOn(records).results!.map((each, at) =>
        isFiltered(numberOf(records[at]!))
          ? { originalId: each.originalId, status: 2 }
          : each
      );
      return { afterMs, results };
    };
    world.serve("archive", writesAll);
    world.flow.setPipeline(
      through("transform", {
        autoParallelism: true,
        ...seed % 4 > 0 && batches(1 + below(20), below(2)),
        ...givesUpAfter(3, 10),
      }),
    );
    const source = world.source(), keyed = [0, 0.5, 1][seed % 3]!;
    let count = 0;
    for (let step = 0; step < 20; step++) {
      world.stop("enrich");
      for (let n = below(5) + Number(step === 19); n > 0; n--) {
        world.serve("enrich", enrich, { firstRecords: 1 });
      }
      world.flow.servicesChanged();
      source.push(
        Array.from({ length: 1 + below(60) }, () =>
          order(
            ++count,
            world.random() < keyed ? { key: Uint8Array.of(below(9)) } : {},
          )),
      );
      world.time.pass(below(80));
    }
    assert(
      world.time.runUntil(() => source.acks.length === count),
      `SEED=${seed}: standstill`,
    );
    const arrived = world.callsOf("archive").flatMap(({ records }) => records),
      dead = new Set(world.deadSequences);
    const all = Array.from({ length: count }, (_, at) => at + 1),
      byNumber = (a: number, b: number) => a - b;
    assertEquals([...dead].sort(byNumber), all.filter(isBad), `SEED=${seed}`);
    assertEquals(
      arrived.map(numberOf).sort(byNumber),
      all.filter((n) => !isBad(n) && !isFiltered(n)),
      `SEED=${seed}`,
    );
    for (const same of Map.groupBy(arrived, ({ key }) => key[0]).values()) {
      assertEquals(
        same.map(numberOf),
        same.map(numberOf).sort(byNumber),
        `SEED=${seed}`,
      );
    }
  }
});

Deno.test("replicas of a sink store each key in order, also while their number grows", () => {
  for (const settings of [auto, batches(10, 0)]) {
    const world = new FlowWorld(), stored: SeenRecord[] = [];
    const addReplica = () => {
      world.serve("archive", (records) => {
        world.time.after(10, () => stored.push(...records));
        return { status: WriteStatus.Success, afterMs: 10 };
      });
      world.flow.servicesChanged();
    };
    world.flow.setPipeline(straight(settings));
    const source = world.source();
    for (let step = 0; step < 30; step++) {
      if (step % 10 === 0) addReplica();
      source.push(
        Array.from(
          { length: 20 },
          (_, at) => order(20 * step + at + 1, { key: Uint8Array.of(at) }),
        ),
      );
      world.time.pass(35);
    }
    assert(world.time.runUntil(() => source.acks.length === 600));
    assertEquals(stored.length, 600);
    for (const same of Map.groupBy(stored, ({ key }) => key[0]).values()) {
      const numbers = same.map(numberOf);
      assertEquals(numbers, numbers.toSorted((a, b) => a - b));
    }
    const used = new Set(world.callsOf("archive").map((each) => each.instance));
    if (settings === auto) assertEquals(used.size, 3);
  }
});

Deno.test("a lane has several batches in flight only if its service and its stage allow it", () => {
  const callsAtOnce = (
    batchesMax: number,
    stage: Partial<Stage>,
    more = {},
  ) => {
    const world = new FlowWorld();
    world.serve("enrich", (all) => ({ ...passesOn(all), afterMs: 100 }), {
      batchesMax,
    });
    world.serve("archive", writesAll);
    const pipeline = through("transform", { ...batches(10, 0), ...stage });
    const stages = pipeline.stages.map((each) => ({
      ...each,
      ...each.id === "enrich" && more,
    }));
    world.flow.setPipeline({ ...pipeline, stages });
    world.source().push(orders(1, 300));
    world.time.pass(150);
    // The first call goes alone.
    return world.callsOf("enrich").length - 1;
  };
  assertEquals([1, 2, 99].map((stated) => callsAtOnce(stated, {})), [1, 2, 4]);
  assertEquals(callsAtOnce(99, auto), 4);
  assertEquals(callsAtOnce(99, { parallelism: 1 }), 1);
  assertEquals(callsAtOnce(99, {}, { stopsAtFailure: true }), 1);
  assertEquals(
    callsAtOnce(99, {}, { targetKey: { parts: ["key"], from: "stage" } }),
    1,
  );
});

Deno.test("batches in flight give the order and the dead letters of single batches, through faults and updates", () => {
  let overlaps = 0;
  for (let seed = testSeed, last = seed + 40; seed < last; seed++) {
    const world = new FlowWorld({}, seed),
      count = 300,
      below = (n: number) => Math.floor(world.random() * n);
    const firstBad = 20 + below(200), lastBad = firstBad + below(15);
    const isBad = (n: number) => n >= firstBad && n <= lastBad;
    const hasOutages = seed % 3 === 0, replicas = 1 + seed % 2;
    let busyUntil = 0;
    const enrich = (records: readonly SeenRecord[]) => {
      const afterMs = 1 + below(40), nowMs = world.time.monotonicMs();
      if (nowMs < busyUntil) overlaps++;
      busyUntil = nowMs + afterMs;
      if (hasOutages && below(12) === 0) {
        return {
          afterMs,
          error: Code.Unavailable,
          noAnswer: "unsent" as const,
        };
      }
      return records.some((each) => isBad(numberOf(each)))
        ? { afterMs, error: Code.Internal }
        : { afterMs, ...passesOn(records) };
    };
    for (let n = 0; n < replicas; n++) {
      world.serve("enrich", enrich, { batchesMax: 4 });
    }
    world.serve("archive", writesAll);
    const update = () =>
      world.flow.setPipeline(
        through("transform", {
          ...batches(5 + below(30), below(2)),
          ...givesUpAfter(3, 10),
        }),
      );
    update();
    const source = world.source();
    for (let from = 0; from < count; from += 50) {
      source.push(
        Array.from(
          { length: 50 },
          (_, at) => order(from + at + 1, { key: Uint8Array.of(at) }),
        ),
      );
    }
    world.time.pass(below(300));
    const isUpdated = seed % 5 === 0;
    if (isUpdated) update();
    assert(
      world.time.runUntil(() => source.acks.length === count),
      `SEED=${seed}: standstill`,
    );
    const all = Array.from({ length: count }, (_, at) => at + 1);
    assertEquals(
      world.deadSequences.toSorted((a, b) => a - b),
      all.filter(isBad),
      `SEED=${seed}`,
    );
    assertEquals(
      world.sequencesOf("archive").flat(),
      all.filter((n) => !isBad(n)),
      `SEED=${seed}`,
    );
    assertEquals(world.flow.inFlight.bytes, 0, `SEED=${seed}`);
  }
  assert(overlaps > 100);
});

Deno.test("results that wait in one stage leave room for another stage before the same sink", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("clean", passesOn);
  world.serve(
    "enrich",
    (all) => numberOf(all[0]!) === 1 ? { silent: true } : passesOn(all),
  );
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("enrich", "transform", { ...batches(10, 0), parallelism: 2 }),
      stage("clean", "transform", batches(10, 0)),
      stage("archive", "sink", { ...batches(10, 0), queueRecords: 100 }),
    ],
    edges: [
      edge("orders", "enrich", { recordType: "a" }),
      edge("orders", "clean", { recordType: "b" }),
      edge("enrich", "archive"),
      edge("clean", "archive"),
    ],
  }));
  const source = world.source();
  for (const [from, recordType] of [[1, "a"], [201, "b"]] as const) {
    source.push(orders(from, from + 199).map((it) => ({ ...it, recordType })));
    world.time.pass(1_000);
  }
  assertEquals(world.sequencesOf("archive").flat().length, 200);
});

Deno.test("slow stages keep each key in order while they divide their lanes, and get an update", () => {
  for (let seed = testSeed, last = seed + 6; seed < last; seed++) {
    const world = new FlowWorld({}, seed), stored: SeenRecord[] = [];
    const below = (n: number) => Math.floor(world.random() * n);
    const timed = { firstRecords: 1 }, count = 300;
    for (let n = 0; n < 3; n++) {
      const recordMs = 200 + below(900);
      world.serve("enrich", (all) => {
        // With `ended`, the stage can cancel an overdue call.
        const afterMs = below(40) === 0 ? 25_000 : all.length * recordMs / 4;
        return { ...passesOn(all), afterMs, ended: () => {} };
      }, timed);
      world.serve("archive", (all) => {
        if (below(12) === 0) {
          return { error: Code.Unavailable, noAnswer: "unsent" };
        }
        const afterMs = all.length * recordMs;
        world.time.after(afterMs, () => stored.push(...all));
        return { status: WriteStatus.Success, afterMs };
      }, timed);
    }
    const lanes = () =>
      below(2) ? { autoParallelism: true } : { parallelism: 2 + below(3) };
    const update = () =>
      world.flow.setPipeline(through("transform", lanes(), lanes()));
    update();
    const source = world.source(), keyed = [0, 0.5, 1][seed % 3]!;
    source.push(
      orders(1, count).map((each) =>
        world.random() < keyed
          ? { ...each, key: Uint8Array.of(below(40)) }
          : each
      ),
    );
    world.time.pass(below(40_000));
    update();
    world.time.runUntil(() => source.acks.length === count, 3_600_000);
    assertEquals(
      [stored.length, world.flow.inFlight.bytes],
      [count, 0],
      `SEED=${seed}`,
    );
    for (const same of Map.groupBy(stored, ({ key }) => key[0]).values()) {
      const numbers = same.map(numberOf);
      assertEquals(numbers, numbers.toSorted((a, b) => a - b), `SEED=${seed}`);
    }
  }
});

Deno.test("a stage joins its lanes again after each slow period, and keeps each key in order", () => {
  for (const seed of testSeeds(3)) {
    const world = new FlowWorld({}, seed), stored: SeenRecord[] = [];
    const keys = 60, parallelism = 2 + seed % 2;
    let recordMs = 0, count = 0, open = 0;
    world.serve("archive", (all) => {
      const afterMs = 1 + Math.floor(world.random() * 9) +
        all.length * recordMs;
      assert(++open <= parallelism, `SEED=${seed}`);
      world.time.after(afterMs, () => {
        open--;
        stored.push(...all);
      });
      return { ...writesAll(all), afterMs };
    }, { firstRecords: 1 });
    world.flow.setPipeline(straight({ parallelism }));
    const source = world.source();
    const callsFor = (pushes: number): number => {
      const before = world.callsOf("archive").length;
      for (let n = 0; n < pushes; n++) {
        source.push(
          Array.from(
            { length: keys },
            (_, at) => order(++count, { key: Uint8Array.of(at) }),
          ),
        );
        world.time.pass(5);
      }
      assert(
        world.time.runUntil(() => source.acks.length === count, 3_600_000),
      );
      return world.callsOf("archive").length - before;
    };
    for (let period = 0; period < 2; period++) {
      recordMs = 200;
      callsFor(15);
      recordMs = 0;
      assert(callsFor(1) >= 3 * parallelism, `SEED=${seed}: not divided`);
      callsFor(20);
      assertEquals(callsFor(1), parallelism, `SEED=${seed}`);
    }
    assertEquals(stored.length, count);
    for (const same of Map.groupBy(stored, ({ key }) => key[0]).values()) {
      const numbers = same.map(numberOf);
      assertEquals(numbers, numbers.toSorted((a, b) => a - b), `SEED=${seed}`);
    }
  }
});
