import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { codeName } from "../../../../lib/records/flow/failure.ts";
import {
  batches,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { liveThrough } from "../../../fixtures/flow/ordinary_days.ts";
import {
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";
import {
  drawTrouble,
  runTrouble,
  type Trouble,
} from "../../../fixtures/flow/troubled_model.ts";

const encoder = new TextEncoder();
const seeds = Number(Deno.env.get("SEEDS") ?? 60);
/** A bound for each run cannot show that a rare mistake has become common. So the runs with one are counted too. */
const unluckyMax = Math.ceil(seeds / 20);

/** True if one of the records has this sequence number. */
function has(records: readonly SeenRecord[], sequence: number): boolean {
  return records.some(({ id }) => id.sequenceNumber === BigInt(sequence));
}

function keyedOrders(count: number, keys: number) {
  return Array.from(
    { length: count },
    (_, at) => order(at + 1, { key: encoder.encode(`${at % keys}`) }),
  );
}

/** The good records that a test can overtake at the end of an outage, as the manual states it. */
function overtakenMax(outageMs: number): number {
  return Math.max(8, 2 + Math.floor(Math.sqrt(outageMs / 150)));
}

Deno.test("Flow makes dead letters only of bad records, and never stops, while a service fails at random", () => {
  const unlucky: number[] = [];
  for (const seed of testSeeds(seeds)) {
    const days = liveThrough(seed);
    const about = `SEED ${seed}: ${days.about}`;
    assertEquals(days.stuck, [], about);
    // If all records have the same key, the last record that failed in an outage cannot be tried again without
    // breaking the order.
    const recoveries = days.keys <= 1 ? days.recoveries : 0;
    const overtaken = days.keys === 0
      ? 0
      : Math.max(0, ...days.endedInCall.map(overtakenMax));
    const innocentMax = recoveries + overtaken + (days.wereFew ? 3 : 0);
    assert(days.innocent.length <= innocentMax, `${days.innocent}, ${about}`);
    assertEquals(days.late, [], about);
    assert(days.largest[0] <= days.largest[1], `${days.largest}, ${about}`);
    if (days.innocent.length > 0 && !days.wereFew) unlucky.push(seed);
  }
  assert(
    unlucky.length <= unluckyMax,
    `good dead letters with the seeds ${unlucky}`,
  );
});

Deno.test("Flow blames exactly the bad records under drawn quotas, wordings and crashes", () => {
  const unlucky: number[] = [];
  for (const seed of testSeeds(seeds)) {
    const trouble = drawTrouble(seed);
    const { faults } = runTrouble(trouble, seed);
    // If a token takes over a minute, a test can take the first one from an earlier record of its key.
    const mayBlame = trouble.quota === "rare" && [1, 3].includes(trouble.keys);
    assertEquals(
      faults.filter((fault) => !(mayBlame && fault.endsWith("is blamed"))),
      [],
      `SEED=${seed}: ${JSON.stringify(trouble)}`,
    );
    if (faults.length > 0) unlucky.push(seed);
  }
  assert(
    unlucky.length <= unluckyMax,
    `good dead letters with the seeds ${unlucky}`,
  );
});

const refusedRows: Trouble = {
  kind: "transform",
  parallelism: 1,
  rows: 22,
  keys: 0,
  replicas: 1,
  bad: [],
  refusal: { error: Code.ResourceExhausted, message: "Rate limit reached" },
};

for (
  const [message, waits] of [["out of memory", 1], [
    "Rate limit reached",
    3,
  ]] as const
) {
  Deno.test(`Ten records that always get "${message}" share their waits for a quota`, () => {
    const refusal = { error: Code.ResourceExhausted, message };
    for (const kind of ["transform", "sink"] as const) {
      for (
        const [parallelism, step] of [[1, 1], [1, 2], [8, 1], [8, 2]] as const
      ) {
        const bad = Array.from({ length: 10 }, (_, n) => 2 + step * n);
        const trouble = { ...refusedRows, kind, parallelism, bad, refusal };
        const { faults, ms } = runTrouble(trouble, 1);
        assertEquals(faults, []);
        assert(
          Math.floor(ms / 60_000) <= waits,
          `${ms} ms for ${JSON.stringify(trouble)}`,
        );
      }
    }
  });
}

Deno.test("A costly record passes although bad ones have got the same refusal", () => {
  for (const message of ["Rate limit reached", "no", ""]) {
    const { faults } = runTrouble({
      ...refusedRows,
      rows: 80,
      bad: [3, 8, 13],
      quota: "uneven",
      refusal: { error: Code.ResourceExhausted, message },
    }, 1);
    assertEquals(faults, [], message);
  }
});

Deno.test("Refused records with keys settle within minutes, although few good ones follow", () => {
  const twenty = Array.from({ length: 20 }, (_, n) => 3 + n);
  const files = [
    { rows: 7, keys: 3, bad: [1, 2, 3, 4, 5] },
    { rows: 7, keys: 3, bad: [2, 3, 4, 5, 6] },
    { rows: 7, keys: 3, bad: [1, 2, 4, 5, 6] },
    ...[1, 3, 40].map((keys) => ({ rows: 40, keys, bad: twenty })),
  ];
  for (const file of files) {
    for (const kind of ["transform", "sink"] as const) {
      for (const parallelism of [1, 8]) {
        const trouble = { ...refusedRows, ...file, kind, parallelism };
        const { faults, ms } = runTrouble(trouble, 1);
        assertEquals(faults, [], JSON.stringify(trouble));
        assert(ms < 20 * 60_000, `${ms} ms for ${JSON.stringify(trouble)}`);
      }
    }
  }
});

Deno.test("No test takes a rare token from an earlier record with its key", () => {
  for (const [seed, keys] of [[34, 3], [105, 1], [195, 1]] as const) {
    const trouble = { ...drawTrouble(seed), keys };
    assertEquals(trouble.quota, "rare");
    assertEquals(runTrouble(trouble, seed).faults, []);
  }
});

Deno.test("A costly record behind a bad one with its key is tested while the quota is full", () => {
  const trouble = { ...drawTrouble(204), keys: 3 };
  assertEquals([trouble.quota, trouble.bad], ["uneven", [3, 4, 5]]);
  assertEquals(runTrouble(trouble, 204).faults, []);
});

Deno.test("The refusals of a bad record do not slow down its tests", () => {
  const { faults, ms } = runTrouble({ ...refusedRows, rows: 40, bad: [5] }, 1);
  assertEquals(faults, []);
  assert(ms < 90_000, `${ms} ms`);
});

Deno.test("Bad records at the end of a file do not hold the result of another key", () => {
  const { faults } = runTrouble({
    ...refusedRows,
    rows: 9,
    keys: 9,
    bad: [1, 2, 3, 4, 5, 6, 7, 8],
    refusal: { error: Code.Unknown, message: "no such user" },
  }, 1);
  assertEquals(faults, []);
});

Deno.test("A bad record is found although its tests are refused as busy", () => {
  for (const seed of [685, 775, 5395]) {
    assertEquals(liveThrough(seed).stuck, []);
  }
});

Deno.test("A quota that is used up for a quarter of an hour at a time blames no record", () => {
  const windowMs = 900_000;
  for (
    const [keys, parallelism] of [[1, 1], [3, 8], [12, 1], [12, 8]] as const
  ) {
    const world = new FlowWorld();
    let used = 0;
    world.serve("archive", (records) => {
      // The first window ends early.
      const windows = Math.ceil(world.time.monotonicMs() / windowMs + 0.85);
      if (used + records.length > 3 * windows) {
        return { error: Code.ResourceExhausted };
      }
      used += records.length;
      return writesAll(records);
    }, { firstRecords: 1 });
    world.flow.setPipeline(straight({ parallelism }));
    const source = world.source();
    source.push(keyedOrders(10, keys));
    assert(world.time.runUntil(() => source.acks.length === 10, 4 * windowMs));
    assertEquals(world.deadSequences, [], `${keys} keys`);
    assertEquals(used, 10);
    world.flow.close();
  }
});

Deno.test("At no moment of an outage does a test overtake more records than the manual states", () => {
  const world = new FlowWorld();
  const startMs = world.time.monotonicMs();
  const tooDeep: number[] = [];
  let deepest = 0;
  world.serve("archive", (records) => {
    const depth = Number(records[0]!.id.sequenceNumber) - 1;
    if (depth > overtakenMax(world.time.monotonicMs() - startMs)) {
      tooDeep.push(depth);
    }
    deepest = Math.max(deepest, depth);
    return { error: Code.Unknown };
  });
  world.flow.setPipeline(straight());
  world.source().push(keyedOrders(300, 1));
  world.time.pass(600_000);
  assertEquals(tooDeep, []);
  assert(deepest > 40, `${deepest}`);
  world.flow.close();
});

Deno.test("Two refused records do not hold the one good record behind them for ever", () => {
  const { faults } = runTrouble({
    ...refusedRows,
    rows: 4,
    keys: 4,
    bad: [2, 3],
  }, 1);
  assertEquals(faults, []);
});

Deno.test("A key keeps its order if an outage ends during a long round of tests", () => {
  const world = new FlowWorld();
  const written: number[] = [];
  let isDown = true;
  world.serve("archive", (records) => {
    if (records.length === 1 && has(records, 4)) isDown = false;
    if (isDown) return { error: Code.Unknown };
    written.push(...records.map(({ id }) => Number(id.sequenceNumber)));
    return writesAll(records);
  });
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(
    [1, 2, 3, 4, 5, 6].map((n) => order(n, { key: encoder.encode("a") })),
  );
  world.time.runUntil(() => source.acks.length === 6, 600_000);
  assertEquals(written, [4, 5, 6]);
  assertEquals(world.deadSequences, [1, 2, 3]);
});

Deno.test("A record that crashes its replica, and is alone in its lane, lets the other lanes go first", () => {
  for (const row of [1, 2, 3, 4, 5, 6]) {
    const trouble: Trouble = {
      kind: "transform",
      parallelism: 16,
      rows: 8,
      keys: 8,
      replicas: 1,
      bad: [row],
      refusal: { message: "" },
      restartMs: 30_000,
    };
    const { faults } = runTrouble(trouble, 1);
    assertEquals(faults, [], `row ${row}`);
  }
});

/** A service that needs `msPerRecord` for each record, with a timeout of `attemptMs`. */
function slow(
  service: Service,
  msPerRecord: number,
  attemptMs: number,
): Service {
  return (records) => {
    const afterMs = records.length * msPerRecord;
    return afterMs >= attemptMs
      ? { error: Code.DeadlineExceeded, afterMs: attemptMs }
      : { ...service(records), afterMs };
  };
}

for (const kind of ["sink", "transform", "lookup"] as const) {
  Deno.test(`Flow adapts the size of calls to a slow ${kind}`, () => {
    const world = new FlowWorld();
    const finds: Service = (records) => ({
      results: records.map(({ id }) => ({ originalId: id, status: 1 })),
    });
    const service =
      { sink: writesAll, transform: passesOn, lookup: finds }[kind];
    const name = kind === "sink" ? "archive" : "enrich";
    world.serve(name, slow(service, 20, 30_000), { firstRecords: 1 });
    if (kind !== "sink") world.serve("archive", writesAll);
    world.flow.setPipeline(kind === "sink" ? straight() : through(kind));
    const source = world.source();
    source.push(orders(1, 4_000));
    assert(world.time.runUntil(() => source.acks.length === 4_000, 150_000));
    assertEquals(world.letters, []);
    const sizes = world.callsOf(name).map(({ records }) => records.length);
    assertEquals([sizes[0], Math.max(...sizes)], [1, 50]);
    world.flow.close();
  });
}

for (
  const error of [Code.NotFound, Code.FailedPrecondition, Code.PermissionDenied]
) {
  Deno.test(`Flow makes a dead letter of the one record for which a sink ends its calls with ${Code[error]}`, () => {
    const world = new FlowWorld();
    world.serve(
      "archive",
      (records) => has(records, 2) ? { error } : writesAll(records),
    );
    world.flow.setPipeline(straight(retries(2, 100)));
    const source = world.source();
    source.push(orders(1, 4));
    assert(world.time.runUntil(() => source.acks.length === 4, 1_000));
    assertEquals(world.deadSequences, [2]);
    const [letter] = world.letters;
    assertEquals([letter!.errorCode, letter!.attempts], [codeName(error), 2]);
    world.flow.close();
  });
}

Deno.test("Flow makes a dead letter of the one record that crashes a sink with other clients", () => {
  const world = new FlowWorld();
  let isDown = false;
  world.serve("archive", (records) => {
    if (isDown) return { error: Code.Unavailable, noAnswer: "unsent" };
    if (!has(records, 40)) return { ...writesAll(records), afterMs: 5 };
    isDown = true;
    world.time.after(300, () => isDown = false);
    return { error: Code.Unavailable, noAnswer: "lost" };
  });
  world.flow.setPipeline(
    straight({ ...retries(3, 100), ...batches(10), parallelism: 4 }),
  );
  const source = world.source();
  for (let n = 1; n <= 400; n++) {
    source.push([order(n, { key: encoder.encode(`key-${n % 20}`) })]);
  }
  assert(world.time.runUntil(() => source.acks.length === 400, 60_000));
  assertEquals(world.deadSequences, [40]);
  world.flow.close();
});

Deno.test("Flow waits while a proxy answers instead of the service", () => {
  for (const count of [1, 500]) {
    const world = new FlowWorld();
    let isAway = true;
    world.serve(
      "archive",
      (records) =>
        isAway
          ? { error: Code.Unavailable, noAnswer: "proxy" }
          : writesAll(records),
    );
    world.flow.setPipeline(straight());
    const source = world.source();
    source.push(orders(1, count));
    world.time.pass(300_000);
    const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
    assertEquals(trouble?.code, "UNAVAILABLE");
    isAway = false;
    assert(world.time.runUntil(() => source.acks.length === count, 30_000));
    assertEquals(world.letters, []);
    world.flow.close();
  }
});

Deno.test("Flow treats a service that tried no record as unavailable, and retries records that were not tried", () => {
  const world = new FlowWorld();
  let calls = 0;
  // This sink keeps the order of a key, so it does not try records behind a failed one.
  world.serve("archive", (records) => {
    calls++;
    if (calls === 3) {
      return {
        results: records.map(({ id }) => ({ recordId: id, notTried: true })),
      };
    }
    const failing = calls < 5
      ? records.findIndex((record) => has([record], 2))
      : -1;
    return {
      results: records.map(({ id }, i) => {
        if (failing < 0 || i < failing) return { recordId: id, success: true };
        return i > failing
          ? { recordId: id, notTried: true }
          : { recordId: id, success: false, retryable: true };
      }),
    };
  });
  world.flow.setPipeline(straight(retries(4, 100)));
  const source = world.source();
  source.push(orders(1, 4));
  assert(world.time.runUntil(() => source.acks.length === 4, 10_000));
  assertEquals(world.letters, []);
  assertEquals(world.sequencesOf("archive"), [
    [1, 2, 3, 4],
    [2, 3, 4],
    [2],
    [2],
    [2],
    [3, 4],
  ]);
  assertEquals(world.callsOf("archive")[0]!.request.options, {
    ...(world.callsOf("archive")[0]!.request.options as object),
    acceptsNotTried: true,
  });
  world.flow.close();
});

Deno.test("Flow continues if every batch has a bad record and the next stage has little room", () => {
  const world = new FlowWorld();
  world.serve("enrich", (records) => ({
    results: records.map((record) =>
      record.id.sequenceNumber % 1_000n === 0n
        ? { originalId: record.id, status: 3, errorMessage: "no" }
        : { originalId: record.id, status: 1, outputRecords: [record] }
    ),
  }));
  world.serve("archive", writesAll);
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  const keyed = (sequence: number) =>
    order(sequence, { key: encoder.encode(`${sequence}`) });
  for (let first = 1; first < 20_000; first += 500) {
    source.push(Array.from({ length: 500 }, (_, at) => keyed(first + at)));
  }
  assert(world.time.runUntil(() => source.acks.length === 20_000, 120_000));
  assertEquals(
    world.deadSequences,
    Array.from({ length: 20 }, (_, at) => 1_000 * (at + 1)),
  );
  world.flow.close();
});

for (const lanes of [1, 3]) {
  Deno.test(`Flow settles the last refused records of a source, though calls in between fail, with parallelism ${lanes}`, () => {
    const isBad = (sequence: number) => sequence % 11 === 0;
    for (const seed of testSeeds(8)) {
      const random = seededRandom(seed);
      const world = new FlowWorld();
      world.serve(
        "archive",
        (records) =>
          random() < 0.2 ? { error: Code.Internal } : {
            results: records.map(({ id }) => ({
              recordId: id,
              success: !isBad(Number(id.sequenceNumber)),
              retryable: true,
            })),
          },
      );
      world.flow.setPipeline(
        straight({ ...retries(3, 100), parallelism: lanes }),
      );
      const source = world.source();
      const sequences = Array.from({ length: 300 }, (_, at) => at + 1);
      source.push(
        sequences.map((n) =>
          order(n, lanes > 1 ? { key: encoder.encode(`${n}`) } : {})
        ),
      );
      assert(
        world.time.runUntil(() => source.acks.length === 300, 60_000),
        `SEED ${seed}`,
      );
      assertEquals(
        new Set(world.deadSequences.filter(isBad)),
        new Set(sequences.filter(isBad)),
      );
      world.flow.close();
    }
  });
}

Deno.test("Flow keeps refused records through an outage that follows", () => {
  const world = new FlowWorld();
  let calls = 0, isBack = false;
  world.serve("archive", (records) => {
    if (isBack) return writesAll(records);
    return ++calls > 1 ? { error: Code.Internal } : {
      results: records.map(({ id }) => ({
        recordId: id,
        success: id.sequenceNumber > 8n,
        retryable: true,
      })),
    };
  });
  world.flow.setPipeline(straight(retries(3, 100)));
  const source = world.source();
  source.push(orders(1, 10));
  world.time.pass(10_000);
  isBack = true;
  assert(world.time.runUntil(() => source.acks.length === 10, 60_000));
  assertEquals(world.letters, []);
  world.flow.close();
});

Deno.test("Flow tells a quota from a bad record although only one record follows it", () => {
  for (const [refusedMs, dead] of [[60_000, []], [Infinity, [9]]] as const) {
    const world = new FlowWorld(),
      untilMs = world.time.monotonicMs() + refusedMs;
    world.serve(
      "archive",
      (records) =>
        has(records, 9) && world.time.monotonicMs() < untilMs
          ? { error: Code.ResourceExhausted }
          : writesAll(records),
    );
    world.flow.setPipeline(straight());
    const source = world.source();
    source.push(orders(1, 10));
    assert(world.time.runUntil(() => source.acks.length === 10, 600_000));
    assertEquals(world.deadSequences, dead);
  }
});
