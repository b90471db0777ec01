/**
 * Goal: a running flow names its limit without flicker, and the advice helps. Method: services in simulated time, and a
 * report several times a second.
 */
import { assert, assertEquals } from "@std/assert";
import type { Stage } from "../../../../../proto/messages/router.ts";
import {
  batches,
  straight,
  through,
} from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  writesAll,
} from "../../../../fixtures/flow/world_services.ts";
import { orders } from "../../../../fixtures/flow/world_source.ts";

interface Worker {
  readonly stage?: Partial<Stage>;
  readonly replicas?: number;
  readonly callMs?: number;
  readonly recordMs?: number;
}

interface Trial {
  readonly enrich?: Worker;
  readonly archive?: Worker;
  readonly keys?: number;
  /** Records that arrive in each step. */
  readonly arrivals?: number;
}

const stepMs = 330, steps = 240;

/** Each limit that the reports have shown after the start, and the records that were written. */
function run({ enrich = {}, archive = {}, keys = 0, arrivals = 30 }: Trial) {
  const world = new FlowWorld();
  for (const [name, worker] of Object.entries({ enrich, archive })) {
    const { replicas = 1, callMs = 1, recordMs = 0 } = worker;
    const answer = name === "enrich" ? passesOn : writesAll;
    for (let n = 0; n < replicas; n++) {
      world.serve(name, (all) => ({
        ...answer(all),
        afterMs: (callMs + recordMs * all.length) *
          (0.8 + 0.4 * world.random()),
      }));
    }
  }
  world.flow.setPipeline(through("transform", enrich.stage, archive.stage));
  const source = world.source(), shown = new Set<string>();
  for (let step = 0; step < steps; step++) {
    const first = step * arrivals + 1;
    source.push(
      orders(first, first + arrivals - 1).map((each, at) =>
        keys ? { ...each, key: Uint8Array.of((first + at) % keys) } : each
      ),
    );
    world.time.pass(stepMs);
    const limits = [...world.flow.report("orders")!.stages].flatMap((
      [id, { limit }],
    ) => limit ? `${id} ${limit.kind}` : []);
    if (step > steps / 2) shown.add(limits.join());
  }
  const written = world.sequencesOf("archive").flat().length;
  return { shown: [...shown], written };
}

function assertHelps(limit: string, before: Trial, change: Trial): void {
  const slow = run(before), fast = run({ ...before, ...change });
  assertEquals(slow.shown, [limit]);
  assert(
    fast.written > 1.5 * slow.written,
    `${slow.written}, then ${fast.written}`,
  );
}

/** About 25 records a second in each call. */
function model(stage: Partial<Stage> = {}, replicas = 1): Worker {
  return { stage: { ...batches(101, 0), ...stage }, recordMs: 40, replicas };
}

Deno.test("a pipeline that keeps up has no limit, however long its calls take", () => {
  for (const callMs of [200, 7_000]) {
    for (const parallelism of [1, 8]) {
      const slow = { callMs, stage: { parallelism } };
      const trial = { enrich: slow, archive: slow, keys: 50, arrivals: 2 };
      assertEquals(
        run(trial).shown,
        [""],
        `${callMs} ms, ${parallelism} calls`,
      );
    }
  }
});

Deno.test("a higher parallelism helps a stage whose calls are all open", () => {
  assertHelps(
    "enrich calls",
    { enrich: model() },
    { enrich: model({ parallelism: 4 }) },
  );
});

Deno.test("parallelism auto helps a stage with idle replicas", () => {
  assertHelps(
    "enrich idle_replicas",
    { enrich: model({}, 3) },
    { enrich: model({ autoParallelism: true }, 3) },
  );
});

Deno.test("more keys help a sink, and the stage that waits for it is not the limit", () => {
  const archive = model({ parallelism: 4, queueRecords: 400 });
  for (const keys of [0, 1]) {
    assertHelps("archive order", { archive, keys }, { keys: 200 });
  }
});

Deno.test("a larger max_records helps a stage with small batches", () => {
  const sized = (records: number) => ({
    enrich: { callMs: 200, stage: batches(records, 0) },
  });
  assertHelps("enrich small_batches", sized(2), sized(50));
});

Deno.test("a larger queue helps the stage before it, if that has no room for its results", () => {
  const queued = (queueRecords: number) => ({
    archive: { stage: { ...batches(101, 0), queueRecords } },
  });
  assertHelps("enrich room", {
    enrich: model({ parallelism: 4 }),
    keys: 200,
    arrivals: 60,
    ...queued(101),
  }, queued(1_000));
});

Deno.test("a higher rate helps a stage that keeps to its rate", () => {
  const at = (rate: number) => ({ enrich: { stage: { rate } } });
  assertHelps("enrich rate", at(5), at(20));
});

Deno.test("a sink that takes its whole queue is the limit only if its batches follow without a pause", () => {
  for (const [inFlight, isNamed] of [[2, true], [1, false]] as const) {
    const world = new FlowWorld(), size = 2_000;
    world.serve("archive", (all) => ({ ...writesAll(all), afterMs: 1_000 }));
    world.flow.setPipeline(straight(batches(size, 0)));
    const source = world.source();
    for (let ms = 0, sent = 0; ms < 9_000; ms += 100) {
      if (sent - source.acks.length <= (inFlight - 1) * size) {
        source.push(orders(sent + 1, sent += size));
      }
      world.time.pass(100);
      const { limit } = world.flow.report("orders")!.stages.get("archive")!;
      if (ms > 6_000) assertEquals(limit !== undefined, isNamed, `at ${ms} ms`);
    }
  }
});
